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

# With more, JVMs take so long to start on two processors that deploys time out.
WORKERS_WITH_JVMS = 2


class Queue(LoadScopeScheduling):
    """A worker takes the next batch; only the first workers take those with JVMs."""

    def __init__(self, config: pytest.Config, log: Producer, plan: Path) -> None:
        super().__init__(config, log)
        self._plan = plan

    @cached_property
    def _batch_of(self) -> dict[str, str]:
        return json.loads(self._plan.read_text(encoding="utf-8"))

    def _split_scope(self, nodeid: str) -> str:
        return self._batch_of[nodeid]

    def _assign_work_unit(self, node: WorkerController) -> None:
        takes_jvms = node in self.nodes[:WORKERS_WITH_JVMS]
        for batch in self.workqueue:
            if takes_jvms or not batch.endswith(JVM):
                self.workqueue.move_to_end(batch, last=False)
                super()._assign_work_unit(node)
                return
        node.shutdown()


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
