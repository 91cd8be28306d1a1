# shellcheck shell=sh disable=SC2016,SC2154
# Finds the Java of an app server, and its version.

# Uses the package's own path, which doesn't change if other versions are installed: /usr/bin/java is
# always the newest one.
java_of() { # java_of PACKAGE: prints nothing if it contains no Java
    dpkg -L "$1" 2>/dev/null | while read -r path; do
        case "$path" in
        /usr/lib/jvm/*) [ ! -x "$path/bin/java" ] || { readlink -f "$path/bin/java" && break; } ;;
        esac
    done
}

# The app's user may not exist yet. And a Java may belong to app_user, whom root must not trust.
as_nobody() { setpriv --reuid=nobody --regid=nogroup --clear-groups -- "$@"; }

# The sandbox of the app's unit hides some folders from it.
app_may_run() { # app_may_run COMMAND
    leads_to=$(readlink -f "$1")
    for folder in $hidden_folders; do
        case "$leads_to" in
        "$folder"/*) return 1 ;;
        esac
    done
    as_nobody sh -c '[ -f "$1" ] && [ -x "$1" ]' sh "$1" 2>/dev/null
}

desired_java() { # desired_java COMMAND PACKAGE: prints nothing if it is not installed
    if [ -n "$1" ]; then
        ! app_may_run "$1" || echo "$1"
    elif [ -n "$2" ]; then
        java_of "$2"
    fi
}

version_of_java() { # version_of_java COMMAND: prints the major version, such as 17
    # Every JDK has a file with its version. If there is none, for example for a wrapper script, run the
    # command.
    leads_to=$(readlink -f "$1")
    said=$(as_nobody timeout 10 sed -n 's/^JAVA_VERSION="\(.*\)"$/\1/p' "${leads_to%/*}/../release" 2>/dev/null)
    [ -n "$said" ] || said=$(as_nobody timeout 10 "$1" -version 2>&1 | sed -n 's/.* version "\(.*\)".*/\1/p')
    said=${said#1.}
    echo "${said%%[!0-9]*}"
}

# A JDK uses only class archives that it made itself, and silently ignores others, for example after a
# security update. So an archive gets the modification time of its JDK.
java_library() { # java_library COMMAND
    leads_to=$(readlink -f "$1")
    echo "${leads_to%/bin/java}/lib/server/libjvm.so"
}

wants_archive() { # wants_archive COMMAND RELEASE_FOLDER: succeeds if there is none yet, or another JDK's
    [ -e "$2/java.options" ] || return 1
    [ -s "$2/java.options" ] || return 0
    library=$(java_library "$1")
    [ -e "$library" ] && [ -e "$2/app.jsa" ] &&
        [ "$(stat -c %Y "$library")" != "$(stat -c %Y "$2/app.jsa")" ]
}
