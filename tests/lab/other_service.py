"""A public service that isn't the kit's, with which "auto" gives a host no general firewall."""

from shlex import join

MAIL_PORT = 25
LISTEN = (
    f"my $socket = IO::Socket::INET->new(LocalPort => {MAIL_PORT}, Listen => 9);"
    " 1 while $socket->accept"
)


def start_mail_server(rig, name):
    rig.run(name, join(["systemd-run", "--unit=mail", "perl", "-MIO::Socket", "-e", LISTEN]))
