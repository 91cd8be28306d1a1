# shellcheck shell=sh
# Restores missing certificates and keys. The variable `paths` lists the paths to check, and `copy` holds the backup as
# a base64-encoded tar. Existing files are kept, because they may be newer than the backup.
. engine/scripts/parts/common.sh

wait_for_other_runs "$state" "$busy_timeout"
printf '%s' "$copy" | base64 -d >"$work/copy"
tar -t -f "$work/copy" >"$work/given"
for path in $paths; do
    if [ ! -e "$path" ] && grep -q "^${path#/}/\{0,1\}$" "$work/given"; then
        printf '%s\n' "${path#/}" >>"$work/lacking"
    fi
done
[ -e "$work/lacking" ] || {
    say "no certificate is missing"
    exit 0
}
[ -d "$nginx_secrets" ] || install -d -m 0700 "$nginx_secrets"
# A missing path may be a dangling symlink. tar's option --backup renames that symlink instead of deleting it.
tar -x -p --backup=numbered -C / -T "$work/lacking" -f "$work/copy"
sed 's|^|restored /|' "$work/lacking"
