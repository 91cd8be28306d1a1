# shellcheck shell=sh
# Makes an archive of the classes that a release loads at its start, for a faster start the next time. Runs in
# the background once the release serves visitors.
. engine/scripts/parts/common.sh
. app/scripts/parts/confinement.sh
. app/scripts/parts/java.sh

give_up() { # give_up WHY
    # The JVM skips this line. The next deploy sees that the archive has been tried.
    echo "# no class archive: $1" >"$release_folder/java.options"
    rm -rf "$release_folder/.app.jsa" "$release_folder/app.jsa" "$scratch"
    say "no class archive: $1"
    exit 0
}

# The host is serving visitors, who have priority.
renice -n 19 -p $$ >/dev/null
scratch=${release_folder%/*}/.archiving
jar=app.jar
[ -e "$release_folder/$jar" ] || jar=app.war
# An older app would not exit after its start, and take the site's memory until the time is up.
! grep -aqE 'INF/lib/spring-boot-([12]|3\.[01])\.' "$release_folder/$jar" || give_up "it needs Spring Boot 3.2"
# With less, this JVM could push a draining slot out of memory.
awk '/^MemAvailable:/ { exit $2 < 512 * 1024 }' /proc/meminfo ||
    give_up "the host has less than 512 MB of memory available"
# A class archive also contains classes of the JDK.
most=$((2 * $(du -sb "$release_folder" | cut -f1) + 150 * 1024 * 1024))

# The archive contains the path of each JAR, so it is made where the release runs. Only a regular file counts
# as an archive: links are not followed, and pipes are not waited for.
made=$release_folder/.app.jsa
began=$(cut -d. -f1 /proc/uptime)
if take "$java $confined_java -XX:ArchiveClassesAtExit=$scratch/app.jsa \
    -Dspring.context.exit=onRefresh -jar $release_folder/$jar >/dev/null &&
    dd if=$scratch/app.jsa iflag=nofollow,nonblock bs=1M status=none" >"$made" &&
    took_all && [ -s "$made" ]; then
    chmod 0644 "$made"
    sync "$made"
    library=$(java_library "$java")
    [ ! -e "$library" ] || touch -r "$library" "$made"
    # Replaced, not overwritten: the running JVM has the previous archive open.
    mv "$made" "$release_folder/app.jsa"
    echo "-XX:SharedArchiveFile=$release_folder/app.jsa" >"$release_folder/java.options"
else
    why="the app does not start without network and settings"
    took=$(($(cut -d. -f1 /proc/uptime) - began))
    [ "$took" -lt "$longest" ] || why="the host was too busy to start the app within $longest s"
    give_up "$why"
fi
rm -rf "$scratch"
