# shellcheck shell=sh
# Counts the requests in the access log after log_end: those served, those with a server error, and those that the
# visitor gave up. The log may have been rotated since.
inode=${log_end% *} size=${log_end#* }
for file in "$access_log.1" "$access_log"; do
    if [ "$(stat -c %i "$file")" = "$inode" ]; then
        tail -c "+$((size + 1))" "$file"
    elif [ "$file" = "$access_log" ]; then
        cat "$file"
    fi
done 2>/dev/null | awk '/,"status":5/ { failed++ } /,"status":499/ { left++ }
    END { print NR - failed - left, failed + 0, left + 0 }'
