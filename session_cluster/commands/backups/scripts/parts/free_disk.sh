# shellcheck shell=sh
# Checks that a snapshot won't fill the disk. Redis needs free space to rewrite its data file, and rejects writes if the
# disk is full.

refuse_full_disk() { # refuse_full_disk FOLDER BYTES: fails if there is too little space for BYTES more
    free=$(($(df -Pk "$1" | awk 'NR == 2 { print $4 }') / 1024))
    needed=$((2 * $2 / 1048576 + 64))
    [ "$free" -ge "$needed" ] || {
        echo "the disk of $1 has $free MB free: expected $needed MB, so that Redis can still write its files"
        exit 1
    }
}
