# shellcheck shell=sh disable=SC2154
# Records a cutover in the server's lists of revisions; parts/revisions.sh describes the files.

note() { # note LIST NAME: moves or adds it to the end
    strike "$1" "$2"
    printf '%s\n' "$2" >>"$1"
}

strike() { # strike LIST NAME
    { grep -vxF "$2" "$1" 2>/dev/null || true; } >"$1.new"
    mv "$1.new" "$1"
}

copy_lists() { # copy_lists FROM TO: also deletes lists that FROM lacks
    mkdir -p "$2"
    for list in history rolled-back previous; do
        rm -f "$2/$list"
        [ ! -e "$1/$list" ] || cp -p "$1/$list" "$2/$list"
    done
}

after() { # after NAME LIST: prints the lines after it
    awk -v name="$1" 'found; $0 == name { found = 1 }' "$2" 2>/dev/null || true
}

change_lists() { # change_lists FROM: records that $revision has replaced FROM
    if [ "$how" = restore ]; then
        copy_lists "$state/before" "$state"
        rm -f "$state/moved"
        return
    fi
    copy_lists "$state" "$state/before"
    : >"$state/moved"
    printf '%s' "$1" >"$state/previous"
    if [ "$how" = rollback ]; then
        after "$revision" "$state/history" >"$work/left"
        while read -r name; do
            note "$state/rolled-back" "$name"
        done <"$work/left"
        # A revision from another server was never deployed here.
        grep -qsxF "$revision" "$state/history" || note "$state/history" "$revision"
    else
        note "$state/history" "$revision"
        strike "$state/rolled-back" "$revision"
    fi
}

keep_as_healthy() { # keep_as_healthy FOLDER: stores the revision that has just passed
    was=$(healthy_revision)
    (
        umask 077
        mkdir -p "$revisions"
        rm -rf "$revisions/.new"
        cp -rp "$1" "$revisions/.new"
        rm "$revisions/.new/record"
        fingerprint_of "$1/environment" "$1/properties" "$1/unit" "$(cat "$1/release")" \
            >"$revisions/.new/fingerprint"
        rm -rf "$revisions/.old"
        [ ! -e "$revisions/$revision" ] || mv "$revisions/$revision" "$revisions/.old"
        mv "$revisions/.new" "$revisions/$revision"
        rm -rf "$revisions/.old"
    )
    [ "$was" = "$revision" ] || change_lists "$was"
    place_link "$healthy" "revisions/$revision"
}

# Keeps the revisions of the newest releases, `most_revisions` of them at most, and always the running
# revision and the previous one.
remove_old() { # remove_old RELEASES: how many to keep
    {
        tac "$state/history" | awk -v releases="$1" -v most="$most_revisions" '{
            release = $0
            sub(/\.[^.]*$/, "", release)
            if (!(release in seen) && ++found > releases || NR > most) exit
            seen[release]
            print
        }'
        healthy_revision
        cat "$state/previous" 2>/dev/null || true
    } >"$work/kept"
    for folder in "$revisions"/*/; do
        grep -qxF "$(basename "$folder")" "$work/kept" || rm -rf "$folder"
    done
    cat "$revisions"/*/release "$slots"/*/*/release >"$work/kept"
    for folder in "$releases"/*/; do
        grep -qxF "$(basename "$folder")" "$work/kept" || rm -rf "$folder"
    done
}
