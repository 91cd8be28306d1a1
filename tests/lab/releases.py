"""Make releases for tests: the sample app with one change in its JAR."""

import subprocess
from collections.abc import Callable
from pathlib import Path
from zipfile import ZipFile, ZipInfo

from lab.light import ALONE, BROKEN, write_light_jar
from lab.topology import PROJECT
from tests.lab.rig import JAR_BOOT4

Change = Callable[[bytes], bytes]
MANIFEST = "META-INF/MANIFEST.MF"
PRODUCTION = "BOOT-INF/classes/application-prod.yml"
PAGE = "BOOT-INF/classes/templates/upload.html"
MAIN_CLASS = "BOOT-INF/classes/kit/sample/ImageStudio.class"
INDEXES = ("BOOT-INF/classpath.idx", "BOOT-INF/layers.idx")


def release(file: Path, entry: str = PRODUCTION, change: Change = lambda text: text) -> str:
    """Write the sample app with one changed entry to a file; return the setting that deploys it.

    The release contains the file's name, so a new name makes a new release even without a change.
    The same name makes the same release, which a lab unpacks only once.
    """
    with ZipFile(PROJECT / JAR_BOOT4) as old, ZipFile(file, "w") as new:
        for item in old.infolist():
            content = old.read(item)
            new.writestr(item, change(content) if item.filename == entry else content)
        # ZipInfo has a fixed date. The current date would make a new release each time.
        new.writestr(ZipInfo("BOOT-INF/classes/release.txt"), file.name)
    return f"app_jar={file}"


def light(file: Path) -> str:
    """Write a release for light app servers; each file name makes a different one."""
    write_light_jar(file, file.name)
    return f"app_jar={file}"


def light_that_answers_500(file: Path) -> str:
    """Write a release for light app servers that gets ready, but whose page answers 500."""
    write_light_jar(file, f"{file.name} {BROKEN}")
    return f"app_jar={file}"


def light_that_runs_once_per_host(file: Path) -> str:
    """Write a release for light app servers that needs a port of its own."""
    write_light_jar(file, f"{file.name} {ALONE}")
    return f"app_jar={file}"


def light_with_fault(file: Path, fault: str) -> str:
    """Write a release for light app servers with a fault of Faulty.java, `unready` or `cookie`."""
    write_light_jar(file, f"{file.name} has the fault {fault} ")
    return f"app_jar={file}"


def as_war(file: Path, page: str = "", properties: str = "", jar: str | Path = JAR_BOOT4) -> str:
    """Write an app as a WAR, with a page next to its classes and further properties."""
    with ZipFile(PROJECT / jar) as old, ZipFile(file, "w") as new:
        for item in old.infolist():
            content = old.read(item)
            if item.filename in (MANIFEST, *INDEXES):
                content = content.replace(b"BOOT-INF", b"WEB-INF")
                content = content.replace(b"JarLauncher", b"WarLauncher")
            elif item.filename == PRODUCTION:
                content += properties.encode()
            item.filename = item.filename.replace("BOOT-INF", "WEB-INF")
            new.writestr(item, content)
        new.writestr(ZipInfo("page.txt"), page)
    return f"app_jar={file}"


def for_java(file: Path, java: int) -> str:
    """Write a release whose main class is compiled for another version of Java."""
    version = (44 + java).to_bytes(2, "big")
    return release(file, MAIN_CLASS, lambda code: code[:6] + version + code[8:])


def that_does_not_start(file: Path) -> str:
    """Write a release whose main class is missing."""
    return release(file, MANIFEST, lambda text: text.replace(b"kit.sample.ImageStudio", b"No.Such"))


def that_answers_500(file: Path) -> str:
    """Write a release that gets ready, but whose page answers 500."""
    return release(file, PAGE, lambda text: text + b'<p th:text="${nothing.at.all}"></p>')


def with_renamed_class(file: Path, jar: str, name: str, new_name: str) -> str:
    """Write a release in which a class, such as shop/Cart, has another name of the same length."""
    renamed = f"{name.rpartition('/')[0]}/{new_name}"
    with ZipFile(PROJECT / jar) as old, ZipFile(file, "w") as new:
        for item in old.infolist():
            content = old.read(item)
            if item.filename.endswith(".class"):
                item.filename = item.filename.replace(name, renamed)
                content = content.replace(name.encode(), renamed.encode())
            new.writestr(item, content)
        assert f"BOOT-INF/classes/kit/{renamed}.class" in new.namelist()
    return f"app_jar={file}"


def with_classes(file: Path, *sources: Path) -> str:
    """Write a release with further classes, which may use Tomcat and Spring."""
    setting, folder = release(file), file.with_suffix("")
    with ZipFile(file, "a") as jar:
        libraries = [
            n for n in jar.namelist() if "/tomcat-embed-core" in n or "/spring-context-" in n
        ]
        path = ":".join(jar.extract(name, folder) for name in libraries)
        options = ["--release", "17", "-encoding", "UTF-8", "-cp", path, "-d", folder]
        subprocess.run(["javac", *options, *sources], check=True)
        for each in sorted(folder.rglob("*.class")):
            jar.writestr(ZipInfo(f"BOOT-INF/classes/{each.relative_to(folder)}"), each.read_bytes())
    return setting


def with_fault(file: Path, fault: str) -> tuple[str, str]:
    """Write a release that passes its health checks, but has a fault of Faulty.java."""
    setting = with_classes(file, Path(__file__).with_name("Faulty.java"))
    return setting, f'app_environment={{"FAULT": "{fault}"}}'


def with_properties(file: Path, jar: Path, properties: str) -> str:
    """Write an app that has no properties of its own, with these in its JAR."""
    file.write_bytes(jar.read_bytes())
    with ZipFile(file, "a") as new:
        new.writestr(ZipInfo("BOOT-INF/classes/application.properties"), properties)
    return f"app_jar={file}"
