#!/usr/bin/perl
# Made by the deploy. Holds requests while their slot restarts. nginx asks with GET /ID, or /ID/failed if it
# could not connect there, and gets the address to use. It sends nothing of the visitor's request.
use strict;
use warnings;
use IO::Select;
use IO::Socket::IP;
use IO::Socket::UNIX;
use List::Util qw(first shuffle);

my ($socket_file, $upstream_file, $lock_file, $silence_seconds, $start_seconds) = @ARGV;
# The time that an app server gets to stop a slot by itself (supervisor.sh).
my $stop_seconds = 6;
my (@backends, %holds, %is_open, %unreachable, %questions);

sub text_of {
    open my $file, '<', $_[0] or return '';
    local $/;
    return <$file>;
}

sub read_backends {
    @backends = map {
        my %backend = (line => $_);
        @backend{qw(id address store state until held_by)} = split;
        \%backend;
    } text_of($upstream_file) =~ /^# Backend: (.*)$/mg;
}

sub is_open {
    my $address = $_[0]{address};
    # All requests wait for this call, so a host that doesn't answer is tried only every other second.
    return 0 if time < ($unreachable{$address} // 0);
    return $is_open{$address} //= do {
        my $connection = IO::Socket::IP->new(PeerAddr => $address, Timeout => 0.3);
        $unreachable{$address} = time + 2 if !$connection && !$!{ECONNREFUSED};
        !!$connection;
    };
}

sub is_alive {
    my ($run) = @_;
    return text_of($lock_file) =~ /"\Q$run\E"/ && time - ((stat $lock_file)[9] // 0) < $silence_seconds;
}

sub is_held {
    my ($backend) = @_;
    my $hold = $holds{ $backend->{line} } //= {};
    if ($backend->{held_by}) {
        # After the run's death, the app server replaces its unchecked candidate.
        %$hold = (since => time) if !%$hold || is_alive($backend->{held_by});
        return 1 if time < $hold->{since} + $stop_seconds;
    }
    elsif ($backend->{state} eq 'draining' && $backend->{until} && time >= $backend->{until}) {
        # A slot that still runs at this time restarts with the active revision.
        my $is_due = time < $backend->{until} + $stop_seconds;
        %$hold = (since => time, is_over => !($is_due && is_open($backend))) if !%$hold;
        return 1 if !$hold->{is_over} && $is_due && !($hold->{has_stopped} ||= !is_open($backend));
    }
    else {
        return 0;
    }
    return !($hold->{is_over} ||= time > $hold->{since} + 2 * $start_seconds || is_open($backend));
}

sub address_for {    # undefined while the request must wait; empty if nginx should choose
    my ($id, $has_failed) = @_;
    my $own = first { $_->{id} eq $id && !($_->{state} eq 'removed' && time > $_->{until}) } @backends;
    return $own->{address} if $own && !$own->{is_held} && (!$has_failed || is_open($own));
    my @with_session = $own // ();
    @with_session = grep { $_->{store} eq 'clustered' } @backends if $own && $own->{store} eq 'clustered';
    for my $choice (\@with_session, [ grep { $_->{state} eq 'active' } @backends ]) {
        my $other = first { !$_->{is_held} && $_->{state} ne 'out' && is_open($_) } shuffle @$choice;
        return $other->{address} if $other;
        return undef if grep { $_->{is_held} } @$choice;
    }
    return '';
}

$SIG{PIPE} = 'IGNORE';
unlink $socket_file;
my $listener = IO::Socket::UNIX->new(Local => $socket_file, Listen => 4096) or die "$socket_file: $!\n";
$listener->blocking(0);
chmod 0666, $socket_file;
my $sockets = IO::Select->new($listener);

sub hang_up {
    delete $questions{ $_[0] };
    $sockets->remove($_[0]);
    close $_[0];
}

while (1) {
    for my $socket ($sockets->can_read(%questions ? 0.05 : 0.5)) {
        if ($socket == $listener) {
            while (my $connection = $listener->accept) { $sockets->add($connection) }
        }
        elsif (!sysread $socket, $questions{$socket}, 4096) {
            hang_up($socket);
        }
    }
    %is_open = ();
    read_backends();
    $_->{is_held} = is_held($_) for @backends;
    my %answers;
    for my $socket (grep { $questions{$_} } $sockets->handles) {
        my ($id, $has_failed) = $questions{$socket} =~ m{^(?:GET /)?(\w*)(/failed|)};
        my $address = ($answers{"$id$has_failed"} //= [ address_for($id, $has_failed) ])->[0] // next;
        syswrite $socket, "HTTP/1.0 204 No Content\r\nX-Backend: $address\r\n\r\n";
        hang_up($socket);
    }
}
