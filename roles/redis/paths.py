"""Paths on a Redis host."""

from roles.engine.paths import AppPath, EnginePaths


class RedisPaths(EnginePaths):
    """Redis's files, which all apps share, and the app's password."""

    # Debian's names: the package and the service, the programs and the user.
    redis_server = "redis-server"
    redis_cli = "redis-cli"
    redis_check = "redis-check-rdb"
    redis_account = "redis"

    redis_password_file = AppPath("/etc/redis/{app}.password")

    # Redis and Sentinel rewrite redis.conf; the kit's settings are in the second file.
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
    # The checksum of the files that Redis last loaded.
    redis_loaded = "/var/lib/session-cluster/redis/loaded"

    # The service that deletes the copies of a rehearsal that was interrupted.
    rehearsal_unit = AppPath("session-cluster-{app}-rehearsal")

    # The service that deletes cache entries before Redis runs out of memory.
    redis_room_unit = "session-cluster-redis-room.service"
    redis_room_script = "/etc/redis/keep-room.sh"
    redis_room_command = "/etc/redis/keep-room.lua"
    redis_room_unit_file = "/etc/systemd/system/session-cluster-redis-room.service"
    redis_room_files = f"{redis_room_script} {redis_room_command} {redis_room_unit_file}"
