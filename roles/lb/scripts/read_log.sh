# shellcheck shell=sh disable=SC2016
# Sums up the access log after `position` (an inode and an offset), or with `back` that many bytes before it. It
# never reads more, so the size of the log doesn't matter. roles/lb/access_log.py describes the output.
. lb/scripts/parts/access_log.sh

# shellcheck disable=SC2086
perl -e "$parse_request"'
    use POSIX "strftime";
    my ($log, $inode, $offset, $back, $since) = @ARGV;
    $since = strftime("%Y-%m-%dT%H:%M:%S", localtime $since);
    my ($position, %count, %longest, %example, %paths) = "$inode $offset";
    for my $name ("$log.1", $log) {
        open(my $file, "<", $name) or next;
        my ($its_inode, $size) = (stat $file)[1, 7];
        # After a rotation, all of the new file is new.
        my $at = $its_inode == $inode && $offset <= $size ? $offset : 0;
        next if $its_inode != $inode && ($back || $name ne $log);
        my $end = $back ? $at : $size;
        $at = $at > $back ? $at - $back : 0 if $back;
        seek($file, $at, 0);
        while ($at < $end and my $line = <$file>) {
            last if $line !~ /\n$/;
            $at += length $line;
            my $r = parse_request($line) or next;
            next if substr($r->{time}, 0, 19) le $since;
            my $failed = $r->{status} >= 499;
            # Scanners ask for thousands of paths.
            my $path = $failed || $paths{$r->{group}} || keys %paths < 500 ? $r->{group} : "*";
            $paths{$path} = 1;
            my $key = join " ", $r->{time}, $r->{upstream}, $failed ? @$r{"status", "client"} : (200, "-"), $r->{method}, $path;
            $count{$key}++;
            $example{$key} = $failed ? $r->{path} : "-";
            $longest{$key} = $r->{seconds} if $r->{seconds} > $longest{$key};
        }
        $position = "$its_inode $at";
    }
    printf "requests %s %s %d %.3f\n", $_, $example{$_}, $count{$_}, $longest{$_} for keys %count;
    print "position $position\nnow ", time, "\n";
' "$access_log" $position "$back" "$since"
