# shellcheck shell=sh disable=SC2154
# Functions that install the app's site and maintain the nginx files that all apps on a host share.

# Takes the lock that lets only one deploy at a time change nginx's files on this host. All apps on the host share one
# nginx, which tests and loads their files together. Without the lock, an invalid file that one deploy has just written
# would make another app's deploy fail.

lock_nginx() { # lock_nginx SECONDS
    mkdir -p "$nginx_state"
    exec 8>"$nginx_state/step"
    flock -w "$1" 8 || {
        say "another app's run is still changing nginx on this host after $1 s"
        exit 1
    }
}

is_site_enabled() { [ -e "$site_link" ] && { [ -e "$own_site_link" ] || [ ! -e "$own_site_file" ]; }; }

# Prints the site's files that someone has edited since the last deploy. A deploy writes the site's files first, and the
# checksum file `lb` last. So a site file that is newer than `lb` was not written by that deploy.
edited_by_hand() {
    find "$site_file" "$own_site_file" "$upstream_file" -newer "$state/lb" 2>/dev/null || true
}

# Tests whether LINK points to the default site of Debian's nginx package, and nobody uses that site. The site counts as
# used if its configuration file was modified. It also counts as used if nginx is running and the document root contains
# anything besides the package's welcome page.
is_debians_site() { # is_debians_site LINK
    [ -f "$1" ] || return 1
    file=$(readlink -f "$1")
    is_packaged nginx-common "$file" || return 1
    systemctl is-active --quiet nginx || return 0
    folder=$(sed -n 's/^[[:space:]]*root[[:space:]]*\(.*\);$/\1/p' "$file" | head -n 1)
    [ -z "$(find "$folder" -mindepth 1 ! -name index.nginx-debian.html -print -quit 2>/dev/null)" ]
}

# Tests whether to disable Debian's default site. A default site that was modified is never disabled.
drops_debians_site() { [ -z "$keeps_debians_site" ] && is_debians_site "$default_site_link"; }

# Tests whether a file is already up to date, so that install_site can skip it. Switching to a new release changes few
# files, and rewriting the unchanged files would delay the switch.
is_installed() { # is_installed PATH MODE BASE64_TEXT
    [ -f "$1" ] && [ "$(stat -c '0%a %u:%g' "$1")" = "$2 0:0" ] && [ "$(base64 -w 0 "$1")" = "$3" ]
}

# Calls FUNCTION with the words of each line in `file_lines`: MODE PATH [BASE64_TEXT]. `read` would delay each cutover,
# because it takes a system call for every byte.
for_each_file() ( # for_each_file FUNCTION
    set -f
    IFS='
'
    for line in $file_lines; do
        unset IFS
        # shellcheck disable=SC2086
        "$1" $line
    done
)

install_file() { # install_file MODE PATH [BASE64_TEXT]: removes the file if there is no text
    if [ -n "${3:-}" ]; then
        is_installed "$2" "$1" "$3" || place_decoded "$2" "$1" "$3"
    else
        rm -f "$2"
    fi
}

# Writes the files in `file_lines`, enables the site, and adapts the files that all sites share.
install_site() {
    for_each_file install_file
    mkdir -p "${site_link%/*}"
    ln -sfn "$site_file" "$site_link"
    if [ -e "$own_site_file" ]; then ln -sfn "$own_site_file" "$own_site_link"; else rm -f "$own_site_link"; fi
    size_server_name_buckets "$nginx_names_file" "$nginx_conf" "$(dirname "$site_link")"
}

# The next three functions read and set worker_connections and worker_rlimit_nofile. The functions work on nginx.conf
# itself, because nginx doesn't accept these directives in the http block, where the sites are included.

# A regular expression for the text between the start of a line and a directive. It excludes the # character, so that
# commented-out directives don't match.
before_directive='([^#]*[[:space:];{}])?'

directive_value() { # directive_value DIRECTIVE FILE: prints its value, or nothing if it is not set
    sed -E -n "s/^$before_directive$1[[:space:]]+([0-9]+)[[:space:]]*;.*/\2/p; T; q" "$2"
}

# Sets DIRECTIVE to NUMBER in FILE. If FILE lacks the directive, the sed command SED_INSERT is run to insert it.
set_number() { # set_number DIRECTIVE NUMBER FILE SED_INSERT
    if [ -n "$(directive_value "$1" "$3")" ]; then
        sed -E -i "s/^($before_directive$1[[:space:]]+)[0-9]+/\1$2/" "$3"
    else
        sed -E -z -i "$4" "$3"
    fi
}

size_workers() { # size_workers FILE CONNECTIONS OPEN_FILES: sets worker_connections and worker_rlimit_nofile
    sized=$(readlink -f "$1")
    cp -p "$sized" "$sized.new"
    set_number worker_connections "$2" "$sized.new" \
        "s/(^|[;}\n])([[:space:]]*events[[:space:]]*\{)/&\n\tworker_connections $2;/"
    set_number worker_rlimit_nofile "$3" "$sized.new" \
        "s/(^|[;}\n])([[:space:]]*)(events[[:space:]]*\{)/\1\2worker_rlimit_nofile $3;\n\3/"
    if [ "$(directive_value worker_connections "$sized.new")" != "$2" ]; then
        rm "$sized.new"
        say "$1 itself has no events block: add one there."
        exit 1
    fi
    sync "$sized.new"
    mv "$sized.new" "$sized"
}

# Raises server_names_hash_bucket_size, by writing FILE, if a site has a host name of more than 46 characters. With the
# default size (64 bytes, of which 18 are overhead), nginx rejects a name of that length. Deletes FILE if no name is
# that long, or if another file already sets the directive.

size_server_name_buckets() { # size_server_name_buckets FILE NGINX_CONF SITES
    longest=$(cat "$3"/* 2>/dev/null | sed -n 's/^[[:space:]]*server_name[[:space:]]\([^;]*\).*/\1/p' | tr -s ' \t' '\n' |
        awk 'length > longest { longest = length } END { print longest + 0 }')
    others=$(find "$2" "$(dirname "$1")" -name '*.conf' ! -path "$1" 2>/dev/null || true)
    # shellcheck disable=SC2086
    if [ "$longest" -le 46 ] || grep -qsE '^[^#]*server_names_hash_bucket_size' $others "$3"/*; then
        rm -f "$1"
    else
        place "$1" 0644 "# Made by the deploy: a site here has a name of $longest characters.
server_names_hash_bucket_size 512;
"
    fi
}

# Sets worker_shutdown_timeout, which limits how long old workers may keep their connections after a reload. Without a
# limit, old workers would run as long as any WebSocket is open. Each of the kit's sites states the time that it needs
# in a comment such as "Old workers: 300 s". The directive applies to all sites, so the longest time is used. The
# directive is not written if another file already sets it.

limit_shutdown() { # limit_shutdown FILE NGINX_CONF SITES
    longest=$(cat "$3"/* 2>/dev/null | sed -n 's/^# Old workers: \([0-9]*\) s$/\1/p' | sort -n | tail -n 1)
    others=$(find "$2" "$(dirname "$1")" -name '*.conf' ! -path "$1" 2>/dev/null || true)
    # shellcheck disable=SC2086
    if [ -z "$longest" ] || grep -qsE '^[^#]*worker_shutdown_timeout' $others; then
        rm -f "$1"
    else
        place "$1" 0644 "# Made by the deploy: the longest that an app here asks for.
worker_shutdown_timeout ${longest}s;
"
    fi
}
