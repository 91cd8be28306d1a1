"""The loader with unusual JVMs and launchers. tests/apps/test_slot.py runs it with real apps."""

import subprocess
from zipfile import ZipFile

import pytest

from setup.library import COMMITTED

SPRING_BOOT = """package org.springframework.boot;

public class SpringApplication {
    public static void premain(String argument) {}

    public static void main(String[] arguments) {
        System.out.print(ClassLoader.getSystemResource("META-INF/spring.factories"));
    }
}"""
LAUNCHER = """import java.net.URL;
import java.net.URLClassLoader;

public class Launcher extends URLClassLoader {
    Launcher(URL jar) { super(new URL[] {jar}, null); }

    @Override
    public URL findResource(String name) { return null; }

    public static void main(String[] arguments) throws Exception {
        URL jar = Launcher.class.getProtectionDomain().getCodeSource().getLocation();
        new Launcher(jar).loadClass("org.springframework.boot.SpringApplication");
    }
}"""
MAIN = "org.springframework.boot.SpringApplication"
LOADER = f"-javaagent:{COMMITTED}/loader.jar"


@pytest.fixture(scope="module")
def jar(tmp_path_factory):
    folder = tmp_path_factory.mktemp("loader")
    (folder / "SpringApplication.java").write_text(SPRING_BOOT)
    (folder / "Launcher.java").write_text(LAUNCHER)
    subprocess.run(["javac", "-d", folder, *folder.glob("*.java")], check=True, timeout=120)
    with ZipFile(folder / "app.jar", "w") as archive:
        archive.writestr("META-INF/MANIFEST.MF", f"Premain-Class: {MAIN}\n")
        for file in folder.rglob("*.class"):
            archive.write(file, file.relative_to(folder))
    return folder / "app.jar"


def java(*arguments):
    return subprocess.run(["java", *arguments], capture_output=True, text=True, check=True)


def test_library_is_added_if_spring_boot_was_loaded_before_the_loader(jar):
    """An AOT cache does that from Java 24 on. Here, an earlier agent does it."""
    assert "/library.jar!" in java(f"-javaagent:{jar}", LOADER, "-cp", jar, MAIN).stdout


def test_launcher_that_ignores_the_library_is_named(jar):
    logged = java(LOADER, "-cp", jar, "Launcher").stderr
    assert "session-cluster: cannot load library.jar" in logged and "Launcher ignores" in logged
