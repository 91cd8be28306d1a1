"""Hands the batches of tests to pytest-xdist's workers, from one queue."""

import json
from functools import cached_property
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest
from xdist.remote import Producer
from xdist.scheduler import LoadScopeScheduling
from xdist.workermanage import WorkerController

from tests.batches import JVM

# Two labs with JVMs keep two processors busy. More work next to them only makes them time out.
WORKERS_WITH_JVMS = 2


class Queue(LoadScopeScheduling):
    """A worker takes the next batch; the third one starts when those with JVMs have ended."""

    def __init__(self, config: pytest.Config, log: Producer, plan: Path) -> None:
        super().__init__(config, log)
        self._plan = plan

    @cached_property
    def _batch_of(self) -> dict[str, str]:
        return json.loads(self._plan.read_text(encoding="utf-8"))

    def _split_scope(self, nodeid: str) -> str:
        return self._batch_of[nodeid]

    def _jvms_are_left(self) -> bool:
        return any(
            batch.endswith(JVM) and not all(ended.values())
            for work in (self.workqueue, *self.assigned_work.values())
            for batch, ended in work.items()
        )

    def _assign_work_unit(self, node: WorkerController) -> None:
        if node in self.nodes[:WORKERS_WITH_JVMS] or not self._jvms_are_left():
            super()._assign_work_unit(node)

    def mark_test_complete(
        self, node: WorkerController, item_index: int, duration: float = 0
    ) -> None:
        """Also offer work to the workers that are waiting."""
        super().mark_test_complete(node, item_index, duration)
        for waiting in self.nodes[WORKERS_WITH_JVMS:]:
            self._reschedule(waiting)


class Queueing:
    """A plugin for the main process, which collects no tests: a worker writes down the batches."""

    def __init__(self, config: pytest.Config) -> None:
        folder = TemporaryDirectory()
        config.add_cleanup(folder.cleanup)
        # pytest-xdist would put the batches with the most tests first.
        config.option.loadscopereorder = False
        self._plan = Path(folder.name, "plan.json")

    def pytest_configure_node(self, node: WorkerController) -> None:
        if node.gateway.id == "gw0":
            node.workerinput["plan"] = str(self._plan)

    @pytest.hookimpl(tryfirst=True)
    def pytest_xdist_make_scheduler(self, config: pytest.Config, log: Producer) -> Queue:
        return Queue(config, log, self._plan)
