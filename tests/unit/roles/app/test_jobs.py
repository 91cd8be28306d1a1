"""Scheduled methods and cache names, read from classes that javac has compiled."""

import subprocess
from zipfile import ZipFile

import pytest

from roles.app.artifact import read_artifact
from roles.app.bytecode import read_annotations
from roles.app.configuration import Configuration
from roles.app.jobs import unlocked_jobs
from roles.app.settings import AppSettings
from tests.unit.doubles.jars import write_app
from tests.unit.doubles.role import role_settings

pytestmark = pytest.mark.thorough

SCHEDULING, CACHE = (
    "org.springframework.scheduling.annotation",
    "org.springframework.cache.annotation",
)
LOCKS = "net.javacrumbs.shedlock.spring.annotation"
TEXTS = ("cron", "fixedRateString", "fixedDelayString")
ANNOTATIONS = {
    f"{SCHEDULING}.EnableScheduling": "",
    f"{SCHEDULING}.Schedules": "Scheduled[] value();",
    f"{SCHEDULING}.Scheduled": "".join(f'String {name}() default "";' for name in TEXTS)
    + "".join(f"long {name}() default -1;" for name in ("fixedRate", "fixedDelay", "initialDelay"))
    + "java.util.concurrent.TimeUnit timeUnit() "
    + "default java.util.concurrent.TimeUnit.MILLISECONDS;",
    f"{LOCKS}.SchedulerLock": "String name();",
    f"{CACHE}.EnableCaching": "",
    f"{CACHE}.Cacheable": "String[] value(); boolean sync() default false;",
    f"{CACHE}.Caching": "Cacheable[] cacheable();",
}
JOBS = """
    static final double RATE = 1.5;
    @Scheduled(fixedRate = 3_600_000, initialDelay = 5) void hourly() { Runnable r = () -> {}; }
    @Scheduled(fixedDelay = 90, timeUnit = java.util.concurrent.TimeUnit.SECONDS) void delayed() {}
    @Scheduled(initialDelay = 1500) void once() {}
    @Scheduled(cron = "${night}") @Scheduled(fixedRateString = "PT5M") void twice() {}
    @Scheduled(fixedRateString = "${rate:120000}") void byDefault() {}
    @Scheduled(cron = "${unset}") void open() {}
    @Scheduled(cron = "${off:-}") void disabled() {}
    @Scheduled(fixedRate = 1) @SchedulerLock(name = "a") void locked() {}
    @Caching(cacheable = {@Cacheable(sync = true, value = {"a", "b"}), @Cacheable("c")}) void f() {}
"""
SETTINGS = role_settings(AppSettings, app_environment={"NIGHT": "0 0 3 * * *"}, spring_profiles="")


@pytest.fixture(scope="module")
def classes(tmp_path_factory):
    folder = tmp_path_factory.mktemp("classes")
    for full_name, elements in ANNOTATIONS.items():
        package, _, name = full_name.rpartition(".")
        repeats = "@Repeatable(Schedules.class)" * (name == "Scheduled")
        (folder / f"{name}.java").write_text(
            f"package {package}; import java.lang.annotation.*; {repeats} "
            f"@Retention(RetentionPolicy.RUNTIME) public @interface {name} {{ {elements} }}"
        )
    imports = "".join(f"import {package}.*;" for package in (SCHEDULING, CACHE, LOCKS))
    (folder / "Shop.java").write_text(
        f"package shop; {imports} @EnableScheduling @EnableCaching class Shop {{}} "
        f"class Jobs implements Cloneable {{ {JOBS} }}"
    )
    subprocess.run(["javac", "-d", folder, *folder.glob("*.java")], check=True)
    return {file.stem: file.read_bytes() for file in folder.glob("shop/*.class")}


def app(folder, classes):
    with ZipFile(write_app(folder / "shop.jar"), "a") as jar:
        for name, code in classes.items():
            jar.writestr(f"BOOT-INF/classes/shop/{name}.class", code)
    return read_artifact(folder / "shop.jar")


def jobs(artifact):
    found = unlocked_jobs(artifact, Configuration(artifact, SETTINGS, {}))
    return {job.name: job.schedule for job in found}


def test_jobs_without_a_lock_are_named_with_their_schedules(tmp_path, classes):
    assert jobs(app(tmp_path, classes)) == {
        "shop.Jobs.hourly": "every 1 h",
        "shop.Jobs.delayed": "90 s after each run",
        "shop.Jobs.once": "once, 1500 ms after the start",
        "shop.Jobs.twice": "cron 0 0 3 * * * and every PT5M",
        "shop.Jobs.byDefault": "every 2 min",
        "shop.Jobs.open": "cron ${unset}",
    }


def test_nothing_runs_unless_scheduling_is_enabled(tmp_path, classes):
    assert jobs(app(tmp_path, {"Jobs": classes["Jobs"]})) == {}


def test_caches_are_found_inside_other_annotations(tmp_path, classes):
    assert app(tmp_path, classes).redis_code.caches.names == {"a", "b", "c"}


def test_damaged_class_raises_nothing(classes):
    code = classes["Jobs"]
    for place in range(len(code)):
        assert read_annotations(code[:place]) == []
        for byte in (b"\0", b"[", b"\xff"):
            read_annotations(code[:place] + byte + code[place + 1 :])
