"""The kit reads a command line as Java does; the last test asks Java itself."""

import os
import subprocess
from zipfile import ZipFile

import pytest

from session_cluster.features.adoption.old_site.java_command import JavaCommand, parse_command

FILES = {"all": "-Da=1 -jar\nshop.jar --b=2", "some": "-Da=1 # -Dc=3\n--add-opens\na/b=c"}
OPENS = "--add-opens=a/b=c"


@pytest.mark.parametrize(
    ("command", "options", "arguments"),
    [
        ("-Da=1 -jar shop.jar --b=2", ["-Da=1"], ["--b=2"]),
        ("-jar -Da=1 -Xmx1g shop.jar -Db=2 -jar b", ["-Da=1", "-Xmx1g"], ["-Db=2", "-jar", "b"]),
        ("-jar --add-opens a/b=c -p mods shop.jar", [OPENS, "--module-path=mods"], []),
        ("-cp lib.jar --class-path=b -jar shop.jar", [], []),
        ("-Dtool=/usr/bin/java -jar shop.jar", ["-Dtool=/usr/bin/java"], []),
        ("/opt/light/java -jar shop.jar", [], []),
        ("@all --c=3 @some", ["-Da=1"], ["--b=2", "--c=3", "@some"]),
        ("-jar @some shop.jar", ["-Da=1", OPENS], []),
        ("@gone -jar shop.jar", ["@gone"], []),
    ],
)
def test_jar_is_found_among_the_options(command, options, arguments):
    found = parse_command(["java", *command.split()], {}, FILES.get)
    assert found == JavaCommand(tuple(options), "shop.jar", tuple(arguments))


@pytest.mark.parametrize("command", ["-cp . Main -jar shop.jar", "-m shop/Main -jar a", "-jar", ""])
def test_other_commands_run_no_jar(command):
    assert not parse_command(["java", *command.split()], {}, FILES.get).jar


SHOW = """public class Show { public static void main(String[] arguments) {
    var jvm = java.lang.management.ManagementFactory.getRuntimeMXBean();
    for (String each : jvm.getInputArguments())
        System.out.print(each + "\\0");
    System.out.print(String.join("\\0", arguments));
} }"""
OPTIONS = r"""# A comment
-Da="with a space" '-Db=it"s' -Dc=C:\plain "-Dd=C:\\quoted\tx"
"-De=one \
     two" -Df=1 # another
--add-opens
java.base/java.lang=ALL-UNNAMED "-Dg=open quote
"-Dh=#" -jar
"""


@pytest.mark.thorough
def test_java_agrees(tmp_path):
    (tmp_path / "Show.java").write_text(SHOW)
    (tmp_path / "options").write_text(OPTIONS)
    (tmp_path / "first").write_text("-Dj=1")
    subprocess.run(["javac", "Show.java"], cwd=tmp_path, check=True)
    with ZipFile(tmp_path / "show.jar", "w") as jar:
        jar.writestr("META-INF/MANIFEST.MF", "Main-Class: Show\n")
        jar.write(tmp_path / "Show.class", "Show.class")
    variables = {
        "JAVA_TOOL_OPTIONS": "-Di='a b' -Xss1m",
        "JDK_JAVA_OPTIONS": '@first "-Dk=c d"',
        "_JAVA_OPTIONS": "-Dl=last",
    }
    command = ["java", "@options", "-Dm=1", "show.jar", "--n=1", "@first"]
    ended = subprocess.run(
        command, cwd=tmp_path, env=os.environ | variables, capture_output=True, text=True
    )
    found = parse_command(command, variables, lambda name: (tmp_path / name).read_text())
    assert [*found.options, *found.arguments] == ended.stdout.split("\0")
