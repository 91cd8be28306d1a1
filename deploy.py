"""Set up every host for its role, then roll out the release to the app servers and nginx.

pyinfra -y INVENTORY deploy.py [--data session_profile=sticky]
"""

from roles.app import steps as app
from roles.engine.member import Member
from roles.lb import needrestart
from roles.redis import steps as redis
from roles.redis.sentinel_steps import follow_redis
from roles.system import steps as system
from session_cluster.commands.deploy import hosts, network, rollout, session_check, site_check
from session_cluster.features.adoption import steps as adoption
from session_cluster.features.baseline import steps as baseline
from session_cluster.features.certificates import steps as certificates
from session_cluster.features.firewall import steps as firewall
from session_cluster.features.monitoring import steps as monitoring
from session_cluster.features.virtual_ip import steps as virtual_ip
from session_cluster.rollout import load_balancers, slots
from session_cluster.runs import begin
from session_cluster.shared.catalog import DEPLOY
from session_cluster.shared.cluster.peers import unit_patterns
from session_cluster.shared.comparison.steps import record_site
from session_cluster.shared.hooks import steps as hooks
from session_cluster.shared.run.run import Run


def deploy(run: Run, member: Member) -> None:
    """pyinfra runs this once for each host, the `member`. The settings are in group_data/."""
    roles = run.cluster.roles(member)
    lock_and_check(run, member)
    system.exclude_from_needrestart(run, member, unit_patterns(run.cluster, member))
    close_ports(run, member)
    install_packages(run, member)
    network.check_connections(run, member)
    if "lb" in roles:
        prepare_nginx(run, member)
    set_up_redis(run, member)
    if "app" in roles:
        install_app(run, member)
    roll_out_app_and_nginx(run, member)
    clean_up(run, member)
    secure_and_monitor(run, member)
    prove_sessions_and_unlock(run, member)


def lock_and_check(run: Run, member: Member) -> None:
    run.lock.take(member)
    rollout.print_new_plan(run, member)
    hosts.check(run, member)


def close_ports(run: Run, member: Member) -> None:
    """Only the site's own hosts may reach the app and Redis, from before either listens."""
    firewall.install_nftables(run, member)
    firewall.prepare_ports(run, member)


def install_packages(run: Run, member: Member) -> None:
    """Install nginx, Redis or Java, whichever the host's roles need."""
    hosts.install_packages(run, member)


def prepare_nginx(run: Run, member: Member) -> None:
    """nginx gets its certificate and static files. Its upstream follows in the rollout."""
    certificates.stop_renewing(run, member)
    certificates.make_self_signed(run, member)
    load_balancers.prepare(run, member)
    needrestart.install_hook(run, member)


def set_up_redis(run: Run, member: Member) -> None:
    """Redis gets its configuration and the app's user. A test session shows what that costs."""
    session_check.begin_before_redis(run, member)
    if "redis" in run.cluster.roles(member):
        redis.apply(run.redis, member)


def install_app(run: Run, member: Member) -> None:
    """The app gets its user, its folders and the JAR. Visitors stay on the running release."""
    app.apply(run, member, run.decision.new_artifact)
    follow_redis(run.redis, member)


def roll_out_app_and_nginx(run: Run, member: Member) -> None:
    """Apply the release and the session profile, which roles/profile.py explains.

    1. `slots` starts the app with the profile's environment.
    2. `load_balancers` reloads nginx with the profile's upstream: ip_hash or round robin.
    3. `slots` moves the sessions that no request has moved yet, and stops the old JVM.
    """
    hooks.run_command_before_roll(run, member)
    slots.prepare(run, member)
    rollout.apply(run, member)


def clean_up(run: Run, member: Member) -> None:
    """Record the new state, and remove what only the previous release needed."""
    roles = run.cluster.roles(member)
    if "lb" in roles or "app" in roles:
        record_site(run, member)
    adoption.end_old_app(run, member)
    if "app" in roles:
        if len(run.cluster.every_app) == 1:
            app.mark_only_server(run, member, is_only_server=True)
        app.restore_tcp_timeout(run, member)
        app.archive_classes(run, member, run.decision.new_artifact)
    if "redis" in roles:
        redis.leave(run.redis, member)


def secure_and_monitor(run: Run, member: Member) -> None:
    """Apply the optional features that need a running site."""
    is_lb = "lb" in run.cluster.roles(member)
    if is_lb:
        virtual_ip.apply(run, member)
    firewall.block_other_hosts(run, member)
    if is_lb:
        certificates.request_from_ca(run, member)
    baseline.apply(run, member)
    monitoring.apply(run, member)


def prove_sessions_and_unlock(run: Run, member: Member) -> None:
    """Check the test sessions, and that the site answers. `verify` can check more afterwards."""
    session_check.finish(run, member)
    site_check.finish(run, member)
    run.lock.release(member)
    if member == run.members[0]:
        network.show_site_at_end(run)


deploy(*begin(DEPLOY))
