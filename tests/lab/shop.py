"""The settings that deploy tests/apps/shop, which has no code for the kit."""

from tests.lab.stranger import Written, journey

JAR = "tests/apps/shop/target/shop.jar"
JOURNEY: Written = [
    {"get": "/shop/cart"},
    {"post": "/shop/login", "form": {"username": "smoke", "password": "{env:SHOP_PASSWORD}"}},
    {"post": "/shop/cart", "form": {"item": "{unique}"}},
    {"get": "/shop/cart", "shows": "{unique}"},
]
SHOP = (
    "app_name=shop",
    f"app_jar={JAR}",
    "session_namespace=shop",
    'redis_key_prefixes=["prices::"]',
    "app_port=9090",
    "http_port=8090",
    "readiness_path=/shop/actuator/health/readiness",
    'app_secrets=["SHOP_PASSWORD"]',
    journey(JOURNEY),
)
