# shellcheck shell=sh disable=SC2154
roles="adoption $roles"

has_adoption() { [ -e "$guard_unit_file" ]; }
print_adoption() { say "delete $guard_unit; the old site's files are kept, and a running old app is not stopped"; }
remove_adoption() {
    systemctl disable --quiet --now "$guard_unit"
    rm "$guard_unit_file"
}
