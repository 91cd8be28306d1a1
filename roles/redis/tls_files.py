"""The files that Redis needs for TLS."""

from roles.engine.member import Member
from roles.engine.templates import render
from roles.redis.group import RedisGroup


def render_redis_tls(group: RedisGroup) -> str:
    variables = group.settings.paths.variables
    return render("redis/tls.conf.j2", **variables, port=group.settings.redis_tls_port)


def render_renewal(group: RedisGroup, member: Member) -> dict[str, str]:
    """Return the files that create and renew Redis's certificate, by path.

    The operator's own certificate has none: the operator renews it.
    """
    if not group.settings.renews_redis_tls:
        return {}
    paths = group.settings.paths
    service = render(
        "redis/systemd/system/certificate.service.j2",
        **paths.variables,
        address=member.address,
        port=group.settings.redis_tls_port,
    )
    return {
        paths.redis_renewal_script: render("redis/renew-certificate.sh", **paths.variables),
        paths.redis_renewal_service: service,
        paths.redis_renewal_timer: render("redis/systemd/system/certificate.timer.j2"),
    }
