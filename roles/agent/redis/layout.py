"""The paths and names that the agent needs on a Redis host. roles/redis/paths.py explains them."""

from typing import NamedTuple


class RedisLayout(NamedTuple):
    """What all apps of a Redis host share."""

    redis_server: str
    redis_account: str
    redis_conf: str
    redis_settings: str
    redis_users: str
    redis_admin_password_file: str
    redis_unit_options: str
    sysctl_of_redis: str
    redis_data_folder: str
    redis_log: str
    redis_loaded: str
    redis_evictions_file: str
    redis_evictions_key: str
    redis_service_unit: str
    redis_service_files: str
    redis_room_command: str
    failover_pipe: str
    sighting_pipe: str
    sentinel_service: str
    sentinel_user: str
    redis_group: str
    sentinel_log: str
    sentinel_conf: str
    sentinel_users_file: str
    sentinel_password_file: str
    redis_tls: str
    redis_tls_settings: str
    redis_only_tls: str
    redis_tls_files: str
    redis_certificate: str
    redis_ca: str
    redis_renewal: str


class RedisApp(NamedTuple):
    """An app's user in Redis."""

    app_name: str
    redis_password_file: str
