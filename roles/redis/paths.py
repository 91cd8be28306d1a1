"""Paths on a Redis host."""

from roles.agent.redis.layout import RedisApp, RedisLayout
from roles.engine.paths import AppPath
from roles.site import SitePaths


class RedisPaths(SitePaths):
    """The paths and names of Redis and Sentinel. Only the AppPath values differ between apps."""

    # Debian's names for Redis's packages, service, programs and system user.
    redis_server = "redis-server"
    redis_cli = "redis-cli"
    # The package that provides redis-cli without the server.
    redis_tools = "redis-tools"
    redis_check = "redis-check-rdb"
    redis_account = "redis"

    redis_password_file = AppPath("/etc/redis/{app}.password")

    # Redis rewrites redis.conf, for example in a failover, so the kit keeps its settings in a
    # separate file.
    redis_conf = "/etc/redis/redis.conf"
    redis_settings = "/etc/redis/session-cluster.conf"
    redis_users = "/etc/redis/users.acl"
    redis_admin_password_file = "/etc/redis/admin.password"
    redis_unit_options = "/etc/systemd/system/redis-server.service.d/session-cluster.conf"
    sysctl_of_redis = "/etc/sysctl.d/60-session-cluster.conf"
    redis_data_folder = "/var/lib/redis"
    redis_log = "/var/log/redis/redis-server.log"
    redis_pid_file = "/run/redis/redis-server.pid"
    redis_state = "/var/lib/session-cluster/redis"
    # This file holds the checksum of the settings and the ACL file as Redis last loaded them.
    redis_loaded = "/var/lib/session-cluster/redis/loaded"
    # The repair script truncates an append-only file whose end is corrupt. It first saves a copy as
    # damaged.aof. The script is kept outside /etc/redis so that the Redis process can't modify it.
    redis_repair_script = "/var/lib/session-cluster/redis/repair.sh"
    redis_damaged_file = "/var/lib/redis/damaged.aof"
    # This file holds Redis's eviction count at the last health check. The file is in /run, which is
    # writable even if the disk is full.
    redis_evictions_file = "/run/session-cluster-redis-evictions"
    # The key in which keep-room.lua counts the sessions that it has evicted.
    redis_evictions_key = "session-cluster-evictions"

    # The service that deletes leftover session copies after an interrupted rehearsal (the test of a
    # release on copies of live sessions).
    rehearsal_unit = AppPath("session-cluster-{app}-rehearsal")

    # The kit's service, which deletes cache entries before Redis runs out of memory, and acts on
    # Sentinel's events. Its program also has the planned failover.
    redis_service_unit = "session-cluster-redis-room.service"
    redis_service_unit_file = f"/etc/systemd/system/{redis_service_unit}"
    redis_program = "/var/lib/session-cluster/redis/agent.py"
    redis_room_command = "/etc/redis/keep-room.lua"
    # The files of the fact `redis_service`, in the order of `service_files` in files.py.
    redis_service_files = " ".join(
        (redis_program, redis_room_command, redis_repair_script, redis_service_unit_file)
    )
    # Files that only previous kit versions installed.
    earlier_redis_paths = "/etc/redis/keep-room.sh"
    # The folder in /run with the named pipes through which Sentinel's scripts call the service.
    redis_pipes = "session-cluster-redis"
    failover_pipe = f"/run/{redis_pipes}/failovers"
    sighting_pipe = f"/run/{redis_pipes}/sightings"

    # Debian's name for Sentinel's package and service.
    sentinel_service = "redis-sentinel"
    # The Redis user with which the Redis hosts and Sentinels log in to each other.
    sentinel_user = "redis-sentinel"
    # The master name under which Sentinel monitors the Redis hosts.
    redis_group = "sessions"
    sentinel_log = "/var/log/redis/redis-sentinel.log"
    sentinel_conf = "/etc/redis/sentinel.conf"
    sentinel_users_file = "/etc/redis/sentinel.acl"
    sentinel_password_file = "/etc/redis/sentinel.password"
    sentinel_unit_options_file = "/etc/systemd/system/redis-sentinel.service.d/session-cluster.conf"
    # Sentinel runs the first script after a failover, and the second when it loses or regains sight
    # of a host. Their names are in sentinel.conf, where a change would restart Sentinel.
    sentinel_script_file = "/etc/redis/demoted.sh"
    alone_script_file = "/etc/redis/alone.sh"
    # systemd runs this script before stopping the primary, to make another host the primary.
    handover_script_file = "/etc/redis/hand-over.sh"

    # The folder of the TLS settings and certificates, owned by root.
    redis_tls = "/var/lib/session-cluster/redis/tls"
    # The TLS settings. Redis reads this file after its main settings, so this file takes
    # precedence.
    redis_tls_settings = "/var/lib/session-cluster/redis/tls/redis.conf"
    # This file closes Redis's plain TCP port. It exists only while Redis accepts nothing but TLS.
    redis_only_tls = "/var/lib/session-cluster/redis/tls/only-tls.conf"
    # The certificates of Redis and of its CA. Each file also contains the matching private key.
    redis_certificate = "/var/lib/session-cluster/redis/tls/redis.pem"
    redis_ca = "/var/lib/session-cluster/redis/tls/authority.pem"
    redis_renewal = "session-cluster-redis-certificate"
    redis_renewal_script = "/var/lib/session-cluster/redis/tls/renew-certificate.sh"
    redis_renewal_service = "/etc/systemd/system/session-cluster-redis-certificate.service"
    redis_renewal_timer = "/etc/systemd/system/session-cluster-redis-certificate.timer"
    # The files from which the host computes a checksum of its TLS setup. tls_steps.py computes the
    # expected checksum, and must use the same order.
    redis_tls_files = " ".join(
        (redis_tls_settings, redis_renewal_script, redis_renewal_service, redis_renewal_timer)
    )

    @property
    def redis_layout(self) -> RedisLayout:
        """The paths that the agent needs on a Redis host."""
        return RedisLayout(*(getattr(self, name) for name in RedisLayout._fields))

    @property
    def redis_app(self) -> RedisApp:
        return RedisApp(self.app_name, self.redis_password_file)
