# shellcheck shell=sh disable=SC2154
# Prints the fingerprint of an app server's environment, properties, unit and release, as roles/app/files.py
# computes it.

fingerprint_of() { # fingerprint_of ENVIRONMENT PROPERTIES UNIT RELEASE
    sums=
    # A missing file has no sum; the result then matches no fingerprint.
    for word in $(sha256sum "$1" "$2" "$3" 2>/dev/null); do
        [ "${word#/}" != "$word" ] || sums="$sums$word "
    done
    sum=$(printf '%s' "$sums$4" | sha256sum)
    echo "${sum%% *}"
}

# The revisions of an app server: each is a release with the settings with which it passed the health checks.
# In $state:
#   revisions/NAME/  its environment, properties, unit, release and fingerprint, and its migrations if it has any
#   healthy          a link to the last one that passed the health checks
#   history          their names in the order of their deploys
#   rolled-back      the revisions that were rolled back
#   previous         the revision before the last change
#   before/          copies of these lists from before the last change, to undo it
#   moved            exists until the run that made that change has ended

revisions=$state/revisions
healthy=$state/healthy

healthy_revision() { [ ! -L "$healthy" ] || basename "$(readlink "$healthy")"; }

has_whole() { # has_whole NAME: succeeds if the revision exists and its release is unchanged
    [ -e "$revisions/$1/fingerprint" ] &&
        (cd "$releases/$(cat "$revisions/$1/release")" 2>/dev/null &&
            sha256sum --status -c SHA256SUMS 2>/dev/null)
}
