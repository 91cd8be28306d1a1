"""The surveys of a run: all hosts at the same time, once per stage."""

import os

from gevent import Greenlet, spawn
from pyinfra.api.state import StateStage

from roles.engine.member import Member
from roles.errors import RefusedError
from roles.redis.sentinel.order import RedisState, find_primary, redis_turns, redis_version
from roles.redis.settings import given_password
from roles.run.inventory import ClusterHosts
from roles.run.surveying import survey_host
from roles.survey import HostSurvey


def redis_state(member: Member, survey: HostSurvey) -> RedisState:
    """Return the facts that decide the order of the Redis hosts."""
    found = survey.redis_replication if survey.redis else None
    return RedisState(
        member.name,
        member.address,
        found.leads if found else None,
        survey.sentinel_primary,
        survey.sessions_in_redis or 0,
        survey.redis_secrets is not None,
        redis_version(survey) or (),
    )


class Readings:
    """The surveys and Redis passwords that a run has read from its hosts."""

    def __init__(self, hosts: ClusterHosts, asked_release: str) -> None:
        self.hosts, self.asked_release = hosts, asked_release
        self._surveys: dict[StateStage, dict[str, Greenlet[..., HostSurvey | RefusedError]]] = {}
        # Each host's first survey in the latest stage, from before the run changed it.
        self.first: dict[Member, HostSurvey] = {}
        self._passwords: dict[StateStage, Greenlet[..., list[str]]] = {}

    def survey(self, member: Member) -> HostSurvey:
        """Return a host's survey; raises RefusedError if it can't be read."""
        found = self.survey_or_error(member)
        if isinstance(found, RefusedError):
            raise found
        return found

    def survey_or_error(self, member: Member) -> HostSurvey | RefusedError:
        """Return a host's survey, or the reason why it can't be read.

        The first call in each stage surveys all hosts at the same time.
        """
        if self.hosts.stage not in self._surveys:
            self.first.clear()
        surveys = self._surveys.setdefault(self.hosts.stage, {})
        if member.name not in surveys:
            for each in self.hosts.cluster.members:
                if each.name not in surveys:
                    surveys[each.name] = spawn(self._try_to_survey, each)
        return surveys[member.name].get()

    def forget_survey(self, member: Member) -> None:
        """Discard a host's survey, because the host has changed."""
        self._surveys.get(self.hosts.stage, {}).pop(member.name, None)

    def refresh(self, member: Member) -> None:
        """Survey a host again, but keep its last survey if that fails."""
        job = spawn(self._try_to_survey, member)
        if isinstance(job.get(), HostSurvey):
            self._surveys.setdefault(self.hosts.stage, {})[member.name] = job

    def _try_to_survey(self, member: Member) -> HostSurvey | RefusedError:
        try:
            survey = survey_host(self.hosts, member, self.asked_release)
        except RefusedError as error:
            return error
        self.first.setdefault(member, survey)
        return survey

    def redis_primary(self) -> Member:
        """Return the Redis primary, or the host that should become it if there is none yet.

        It was the primary when this stage began, so a step that depends on it checks again on the
        host. Raises RefusedError if the hosts contradict each other.
        """
        cluster = self.hosts.cluster
        apps = [self.survey(server) for server in cluster.app]
        alone = {
            app.session_redis[0].rpartition(":")[0].strip("[]")
            for app in apps
            if app.answers and app.sessions == "clustered" and len(app.session_redis) == 1
        }
        states = [redis_state(member, self.survey(member)) for member in cluster.redis]
        return cluster.member(find_primary(states, alone, cluster.redis_majority))

    def redis_turns(self) -> list[str]:
        """Return the names of the Redis hosts in the order of their turns."""
        states = [redis_state(member, self.survey(member)) for member in self.hosts.cluster.redis]
        return redis_turns(states, self.redis_primary().name)

    def forget_redis_password(self) -> None:
        """Discard the password, because it has changed."""
        self._passwords.pop(self.hosts.stage, None)

    def redis_password(self, to_come: bool = False) -> str | None:
        """Return the app's Redis password, read from the Redis host; None if there is none yet.

        `to_come` returns the new one during a password rotation. The password of an external Redis
        comes from this machine's environment, "" if it needs none; raises RefusedError if the
        variable is missing.
        """
        settings = self.hosts.cluster.settings
        if settings.redis_address:
            return given_password(settings.redis_password_from, os.environ)
        if not self.hosts.cluster.redis:
            return None
        stage = self.hosts.stage
        if self._is_unread(stage):
            primary = self.redis_primary()
            # All hosts call this at the same time: another one may have begun to read meanwhile.
            if self._is_unread(stage):
                self._passwords[stage] = spawn(self._read_redis_passwords, primary)
        found = self._passwords[stage].get()
        return found[-1 if to_come else 0] if found else None

    def _is_unread(self, stage: StateStage) -> bool:
        reading = self._passwords.get(stage)
        return reading is None or (reading.ready() and not reading.value)

    def _read_redis_passwords(self, primary: Member) -> list[str]:
        result = self.hosts.ask(primary, "redis_password")
        # After a failure the lines are an error message.
        return result.lines if result.succeeded else []
