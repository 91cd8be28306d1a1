"""Test a server crash, a Redis failover, a virtual IP move and a restore, using test visitors.

pyinfra -y INVENTORY drill.py [--data drill_confirm=APP_NAME]
"""

from session_cluster.commands.deploy import hosts, site_check
from session_cluster.commands.drill import steps as drill
from session_cluster.runs import begin
from session_cluster.shared.catalog import DRILL

run, member = begin(DRILL)

drill.refuse_unconfirmed(run)
run.lock.take(member)
hosts.check_host(run, member)
hosts.install_python(run, member)
drill.apply(run, member)
site_check.finish(run, member)
run.lock.release(member)
