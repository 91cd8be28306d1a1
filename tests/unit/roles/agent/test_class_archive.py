"""A JVM with CDS or AOT options of its own doesn't get the kit's class archive."""

import pytest

from tests.unit.doubles.lone_server import LoneServer

OPTIONS = "/opt/shop/releases/1/java.options"
UNIT = f"[Service]\nExecStart=/usr/bin/java -Da=1 @{OPTIONS} $JAVA_OPTS -jar /opt/1/app.jar\n"


def gets_archive(server, name, environment):
    assert server.start(name, "1", environment=f"{environment}\n", unit_text=UNIT)
    assert server.do("accept", name)
    unit = server.layout.unit_file.replace(".service", f"@{name}.service")
    mounts = server.files.text(f"{unit}.d/10-mounts.conf").splitlines()
    return f"BindReadOnlyPaths=/dev/null:{OPTIONS}" not in mounts


@pytest.mark.parametrize(
    "environment",
    [
        'JAVA_OPTS="-Xmx1g -XX:AOTCache=app.aot"',
        'JAVA_OPTS="-XX:ArchiveClassesAtExit=own.jsa"',
        'JAVA_OPTS="-XX:+RecordDynamicDumpInfo"',
        'JAVA_TOOL_OPTIONS="-XX:AOTMode=off"',
        'JDK_JAVA_OPTIONS="-XX:SharedArchiveFile=own.jsa"',
        '_JAVA_OPTIONS="-Xshare:on"',
        'JAVA_OPTS="@jvm.options"',
        'JDK_JAVA_OPTIONS="-Da=1 @/etc/shop/files/jvm.options"',
        'JAVA_TOOL_OPTIONS="-XX:VMOptionsFile=jvm.options"',
    ],
)
def test_only_the_revision_with_own_options_goes_without_the_archive(environment):
    server = LoneServer()
    assert not gets_archive(server, "blue", environment)
    assert gets_archive(server, "blue", 'JAVA_OPTS="-Xmx1g -Dfrom=a@b.c"\nMAIL="ask @us"')


@pytest.mark.parametrize(
    "line", ["Environment=JAVA_TOOL_OPTIONS=-XX:AOTCache=app.aot", "EnvironmentFile=-/etc/own.env"]
)
def test_options_in_a_drop_in_count_too(line):
    server = LoneServer()
    server.files.write("/etc/own.env", "JAVA_TOOL_OPTIONS=-XX:AOTCache=app.aot\n")
    server.files.write(f"{server.layout.unit_file}.d/override.conf", f"[Service]\n{line}\n")
    assert not gets_archive(server, "blue", "")
