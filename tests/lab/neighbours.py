"""Other people's sites on a hand-made VM: a wiki and a forum, which share one nginx file."""

from lab.light import JAVA, STAND_IN, light_jar, write_light_jar
from tests.lab.by_hand import put, put_jar
from tests.lab.rig import wait_until

FILE = "/etc/nginx/sites-available/others"
WIKI = """map $host $text { default "the wiki"; }
server { listen 80; server_name wiki.localhost; return 200 $text; }
"""
FORUM = """server {
    listen 80; server_name forum.localhost;
    location / { proxy_pass http://127.0.0.1:9000; }
}
"""
FORUM_HOME = "/home/admin/forum"
FORUM_UNIT = f"""[Service]
User=admin
WorkingDirectory={FORUM_HOME}
Environment=SERVER_ADDRESS=127.0.0.1 SERVER_PORT=9000
ExecStart={JAVA} -jar {FORUM_HOME}/forum.jar
[Install]
WantedBy=multi-user.target
"""


def start_wiki(rig):
    put(rig, "app1", FILE, WIKI)
    rig.run("app1", f"ln -sf {FILE} /etc/nginx/sites-enabled/ && systemctl restart nginx")


def edit_wiki(rig, text):
    rig.run("app1", f"sed -i 's/the wiki/{text}/' {FILE} && systemctl restart nginx")


def start_forum(rig):
    """Run the light app in a unit, and add its server block to the wiki's file."""
    put(rig, "app1", JAVA, STAND_IN.read_text())
    rig.run("app1", f"chmod 755 {JAVA} && install -d -o admin {FORUM_HOME}")
    write_light_jar(light_jar(rig.topology))
    put_jar(rig, "app1", light_jar(rig.topology), FORUM_HOME, "forum.jar")
    put(rig, "app1", "/etc/systemd/system/forum.service", FORUM_UNIT)
    put(rig, "app1", FILE, WIKI + FORUM)
    rig.run("app1", "systemctl enable -q --now forum && systemctl restart nginx")
    wait_until(lambda: runs_old_forum(rig))


def runs_old_forum(rig):
    return bool(rig.run("app1", "ss -Hltn 'sport = :9000'"))


def page_of(rig, site):
    """Return a page of a site; raises LabError if nginx answers with an error."""
    # Old workers may still answer just after a reload.
    wait_until(lambda: len(set(rig.run("app1", "ps -C nginx -o args=").splitlines())) == 2, 60)
    return rig.run("app1", f"curl -sf -H 'Host: {site}.localhost' http://127.0.0.1/news")
