# shellcheck shell=sh disable=SC2154
# Lets root change into a folder without following symlinks. The app can replace one of its folders with a symlink at
# any moment, which could make root modify files elsewhere. So root enters the path one component at a time, and
# verifies the physical path each time. Root then operates only on ".", which a later symlink cannot redirect.

enter() { # enter FOLDER: fails if the path contains a symlink
    cd -P "$1" 2>/dev/null && [ "$(pwd -P)" = "$1" ]
}

create_and_enter() { # create_and_enter FOLDER MODE OWNER: creates FOLDER if missing; fails on a symlink in its path
    cd / || exit
    reached='' remaining=${1#/}/
    while [ -n "$remaining" ]; do
        part=${remaining%%/*} remaining=${remaining#*/} is_new=''
        reached=$reached/$part
        [ ! -L "./$part" ] || return 1
        if [ ! -e "./$part" ]; then
            mkdir "./$part" || exit
            is_new=yes
        fi
        enter "$reached" || return 1
    done
    [ -z "$is_new" ] || { chmod "$2" . && chown "$3" .; } || exit
}
