"""`init --adopt` lists each option of the old unit whose value the kit's unit doesn't match."""

import pytest

from roles.agent.queries.old_units import options_in
from session_cluster.features.adoption.old_site.unit_options import has_dynamic_user, not_carried

USUAL = """\
# /etc/systemd/system/shop.service
[Unit]
Description=Shop
After=syslog.target network.target
[Service]
User=ubuntu
Environment=DB_PASSWORD=hunter2
ExecStart=/usr/bin/java -Dkey=hunter2 \\
# -Xmx1g \\
    Mode=hunter2 -jar shop.jar
SuccessExitStatus=143
Restart=on-failure
RestartSec=10
StandardOutput=journal
LimitNOFILE=4096:65536
TimeoutStopSec=1min 30s
KillSignal=SIGTERM
DynamicUser=no
[Install]
WantedBy=multi-user.target
"""


def listed(more):
    return not_carried(list(options_in(USUAL + more)), stop_seconds=90)


def test_usual_unit_loses_nothing_and_shows_no_secret():
    options = list(options_in(USUAL))
    assert listed("") == [] and not has_dynamic_user(options) and "hunter2" not in str(options)


@pytest.mark.parametrize(
    "line",
    [
        "After=postgresql.service",
        "Wants=tunnel.service mysql.service",
        "StandardOutput=append:/var/log/shop.log",
        "LimitNOFILE=500000",
        "LimitNOFILE=infinity",
        "TimeoutStopSec=10min",
        "TimeoutSec=0",
        "KillSignal=SIGINT",
        "KillMode=process",
        "Restart=no",
        "RestartSec=5min",
        "SyslogIdentifier=webshop",
        "ExecStart=/opt/shop/start.sh",
    ],
)
def test_option_is_listed_with_the_value_that_differs(line):
    assert listed(line) == [line]


def test_drop_in_overrides_the_unit():
    assert listed("KillMode=process\nKillMode=mixed\nRestart=no\nRestart=") == []


def test_other_option_is_listed_without_its_value():
    assert listed("ExecStartPre=/bin/login hunter2") == ["ExecStartPre"]
