"""The settings of the `retire` command, which cleans up hosts that have left the inventory."""

from collections.abc import Iterable

from pydantic import ConfigDict, ValidationError

from roles.engine.errors import RefusedError
from roles.engine.member import InventoryHost
from roles.engine.setting_types import RoleSettings
from session_cluster.shared.cluster.cluster import GROUPS
from session_cluster.shared.cluster.setting_errors import setting_sentence
from session_cluster.shared.cluster.validation import check_login, cluster_data, refuse_other_keys


class RetireSettings(RoleSettings):
    """The only setting that applies to hosts outside a cluster: app_name."""

    model_config = ConfigDict(extra="ignore")


def build_retirement(hosts: Iterable[InventoryHost]) -> RetireSettings:
    """Validate the hosts to retire, which must not be in the groups lb, app or redis.

    Raises RefusedError for the first error.
    """
    hosts = list(hosts)
    for host in hosts:
        for group in filter(host.groups.__contains__, GROUPS):
            raise RefusedError(
                f"{host.name} is in this inventory's group {group}: `session-cluster retire` is "
                "for hosts that have left the inventory. Remove it and deploy, then run "
                "session-cluster retire -y HOST --data app_name=NAME."
            )
    data = {host.name: host.data for host in hosts}
    settings = cluster_data(data)
    refuse_other_keys(settings)
    try:
        retirement = RetireSettings.model_validate(settings)
    except ValidationError as error:
        raise RefusedError(setting_sentence(error.errors()[0])) from None
    check_login(data, retirement.app_name)
    return retirement
