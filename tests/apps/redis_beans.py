"""Variants of the counter app with further classes, by default from RedisBeans.java."""

import shutil
import subprocess
from pathlib import Path
from zipfile import ZipFile

from lab.counting import counter_jar

SOURCE = Path(__file__).with_name("RedisBeans.java")
UNUSED = ("Template", "FactoryInField", "OptionalSessionList", "BehindProfile", "BehindProperty")


class Variants:
    def __init__(self, folder, boot, source=SOURCE):
        self.folder, self.boot = folder, boot
        with ZipFile(counter_jar(boot)) as jar:
            jar.extractall(folder, [name for name in jar.namelist() if name.endswith(".jar")])
        options = ["--release", "17", "-proc:none", "-cp", f"{folder}/BOOT-INF/lib/*"]
        subprocess.run(["javac", *options, "-d", folder / "BOOT-INF/classes", source], check=True)

    def having(self, *classes):
        """Write the app with these classes, and return its path."""
        path = self.folder / f"{'-'.join(classes)}.jar"
        shutil.copy(counter_jar(self.boot), path)
        with ZipFile(path, "a") as jar:
            for file in self.folder.rglob("*.class"):
                if file.stem.partition("$")[0] in classes:
                    jar.write(file, file.relative_to(self.folder))
        return path
