# shellcheck shell=sh disable=SC2154
# The app may place a link anywhere in its folders, at any moment. So root enters a path step by step, checks
# where it has arrived, and then works on ".".

enter() { # enter FOLDER: fails if a link leads there
    cd -P "$1" 2>/dev/null && [ "$(pwd -P)" = "$1" ]
}

create_and_enter() { # create_and_enter FOLDER MODE OWNER: makes a missing one; fails behind a link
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
