# shellcheck shell=sh disable=SC2016,SC2034
# A Perl function that parses a line of the access log; it returns nothing for the kit's own health checks.
# nginx escapes quotes, so visitors can't forge a field. The path loses its query and its parameters, and is
# percent-encoded; its `group` has a * for each ID.
parse_request='
    sub parse_request {
        my %r = $_[0] =~ /"(time|visitor_request_id|client|method|uri|status|seconds|upstream)":("(?:[^"\\]|\\.)*"|[0-9.]+)/g;
        return if $_[0] !~ /^\{"time":"\d{4}-/ || !$r{status} || $r{visitor_request_id} eq q("session-cluster-health");
        s/^"|"$//g, s/\\u00(..)|\\(.)/$1 ? chr hex $1 : $2/ge for values %r;
        $r{uri} =~ s/[?;].*//s;
        # Only the last upstream has answered.
        $r{was_retried} = $r{upstream} =~ s/.* //;
        ($r{group} = $r{path} = $r{uri}) =~ s{(?<=/)(\d+|(?=[^/]*\d)[\w.=+-]{16,})(?=/|$)}{*}ga;
        $_ = substr($_, 0, 200) || "-", s/([^!-\$&-~])/sprintf "%%%02X", ord $1/ge for @r{qw(path group client method upstream)};
        # A WebSocket has not waited.
        $r{seconds} = 0 if $r{status} == 101;
        return \%r;
    }
'
