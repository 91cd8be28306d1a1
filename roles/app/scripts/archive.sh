# shellcheck shell=sh
# Creates a class data sharing (CDS) archive of the classes that a release loads at start-up, so that later starts are
# faster. To record the classes, the script starts the app once in an extra, sandboxed JVM. The script runs in the
# background once the release serves visitors.
. engine/scripts/parts/common.sh
. app/scripts/parts/confinement.sh
. app/scripts/parts/java.sh

give_up() { # give_up WHY
    # Record the reason in java.options, as a comment that the JVM ignores. A deploy tries to create the archive only if
    # that file is empty, so the comment also prevents another attempt.
    echo "# no class archive: $1" >"$release_folder/java.options"
    rm -rf "$release_folder/.app.jsa" "$release_folder/app.jsa" "$scratch"
    say "no class archive: $1"
    exit 0
}

# Run at the lowest CPU priority, because the host is serving visitors.
renice -n 19 -p $$ >/dev/null
scratch=${release_folder%/*}/.archiving
jar=app.jar
[ -e "$release_folder/$jar" ] || jar=app.war
# Skip apps older than Spring Boot 3.2. They ignore spring.context.exit, the property that stops the extra JVM after
# start-up. The JVM would keep running until the timeout, and take memory from the live site.
! grep -aqE 'INF/lib/spring-boot-([12]|3\.[01])\.' "$release_folder/$jar" || give_up "it needs Spring Boot 3.2"
# With less than 512 MB available, the extra JVM could leave too little memory for an old JVM that is still draining.
awk '/^MemAvailable:/ { exit $2 < 512 * 1024 }' /proc/meminfo ||
    give_up "the host has less than 512 MB of memory available"
# The archive's maximum size in bytes: twice the size of the release, plus 150 MB for the JDK's classes.
# The function `confined_output`, called below, reads this variable.
most=$((2 * $(du -sb "$release_folder" | cut -f1) + 150 * 1024 * 1024))

# Create the archive. `confined_output` (parts/confinement.sh) runs three commands in the sandbox:
# 1. java starts the app, and writes the archive on exit. The archive records JAR paths, so use the JAR's final path.
# 2. java starts with the archive. That fails if java_command is a script that adds CDS or AOT options of its own. For
#    such options in the app's environment, see roles/agent/slots/class_archive.py.
# 3. dd prints the archive to standard output, which this script saves outside the sandbox.
# The app could replace the archive with a symlink or a named pipe. dd's flags nofollow and nonblock guard against that.
made=$release_folder/.app.jsa
began=$(cut -d. -f1 /proc/uptime)
if confined_output "$java $confined_java -XX:ArchiveClassesAtExit=$scratch/app.jsa \
    -Dspring.context.exit=onRefresh -jar $release_folder/$jar >/dev/null &&
    $java $confined_java -XX:SharedArchiveFile=$scratch/app.jsa -cp $release_folder/$jar -version >/dev/null &&
    dd if=$scratch/app.jsa iflag=nofollow,nonblock bs=1M status=none" >"$made" &&
    confined_command_succeeded && [ -s "$made" ]; then
    chmod 0644 "$made"
    sync "$made"
    library=$(libjvm_path "$java")
    [ ! -e "$library" ] || touch -r "$library" "$made"
    # Rename instead of overwriting, because the running JVM has the previous archive open.
    mv "$made" "$release_folder/app.jsa"
    echo "-XX:SharedArchiveFile=$release_folder/app.jsa" >"$release_folder/java.options"
else
    why="the app does not start without network and settings"
    took=$(($(cut -d. -f1 /proc/uptime) - began))
    [ "$took" -lt "$longest" ] || why="the host was too busy to start the app within $longest s"
    give_up "$why"
fi
rm -rf "$scratch"
