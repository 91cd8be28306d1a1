# shellcheck shell=sh disable=SC2016,SC2154
# Finds the Java of an app server, and its version.

# Prints the path of a package's Java executable. /usr/bin/java is not used, because it switches to the newest version
# when another Java is installed.
java_of() { # java_of PACKAGE: prints nothing if the package contains no Java
    dpkg -L "$1" 2>/dev/null | while read -r path; do
        case "$path" in
        /usr/lib/jvm/*) [ ! -x "$path/bin/java" ] || { readlink -f "$path/bin/java" && break; } ;;
        esac
    done
}

# Runs a command as the user `nobody`. Running Java as root would be unsafe, because an ordinary account may be able to
# modify the Java executable. The app's account can't be used either, because it may not exist yet.
as_nobody() { setpriv --reuid=nobody --regid=nogroup --clear-groups -- "$@"; }

# Succeeds if COMMAND is executable, and is not in a folder that the systemd sandbox hides from the app.
app_may_run() { # app_may_run COMMAND
    leads_to=$(readlink -f "$1")
    for folder in $hidden_folders; do
        case "$leads_to" in
        "$folder"/*) return 1 ;;
        esac
    done
    as_nobody sh -c '[ -f "$1" ] && [ -x "$1" ]' sh "$1" 2>/dev/null
}

desired_java() { # desired_java COMMAND PACKAGE: prints the path of the configured Java, if it is installed
    if [ -n "$1" ]; then
        ! app_may_run "$1" || echo "$1"
    elif [ -n "$2" ]; then
        java_of "$2"
    fi
}

version_of_java() { # version_of_java COMMAND: prints the major version, such as 17
    # Read the version from the JDK's `release` file. If that file isn't found, for example because COMMAND is a wrapper
    # script, fall back to `COMMAND -version`.
    leads_to=$(readlink -f "$1")
    said=$(as_nobody timeout 10 sed -n 's/^JAVA_VERSION="\(.*\)"$/\1/p' "${leads_to%/*}/../release" 2>/dev/null)
    [ -n "$said" ] || said=$(as_nobody timeout 10 "$1" -version 2>&1 | sed -n 's/.* version "\(.*\)".*/\1/p')
    said=${said#1.}
    echo "${said%%[!0-9]*}"
}

# Prints the path of a JDK's libjvm.so. The kit uses the modification time of that file to identify the JDK build.
#
# A class data sharing archive (app.jsa) works only with the build that created it. After a JDK update, the JVM silently
# ignores the archive. So archive.sh copies the modification time of libjvm.so to each new archive, and wants_archive
# reports an archive with a different time as stale.
libjvm_path() { # libjvm_path COMMAND
    leads_to=$(readlink -f "$1")
    echo "${leads_to%/bin/java}/lib/server/libjvm.so"
}

wants_archive() { # wants_archive COMMAND RELEASE_FOLDER: succeeds if the class archive is yet to be made, or stale
    # Every installed release has a java.options file.
    [ -e "$2/java.options" ] || return 1
    # The file is empty until archive.sh has tried to create the archive.
    [ -s "$2/java.options" ] || return 0
    library=$(libjvm_path "$1")
    [ -e "$library" ] && [ -e "$2/app.jsa" ] &&
        [ "$(stat -c %Y "$library")" != "$(stat -c %Y "$2/app.jsa")" ]
}
