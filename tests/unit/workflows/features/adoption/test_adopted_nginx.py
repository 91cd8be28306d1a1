"""The app that `init --adopt` finds behind nginx, and the nginx file that it writes."""

from dataclasses import replace

import pytest

from roles.app.artifact import read_artifact
from roles.engine.errors import RefusedError
from roles.lb.syntax import parse
from session_cluster.features.adoption.old_site.converted_settings import carry_over
from session_cluster.features.adoption.old_site.files import seems_secret
from session_cluster.features.adoption.old_site.front import KITS_MARK, OWN_SITE_SUFFIX
from session_cluster.features.adoption.old_site.site_choice import find_site
from session_cluster.features.adoption.old_site.spring_query import SpringAnswer
from tests.unit.doubles.examples import cluster
from tests.unit.doubles.jars import write_app
from tests.unit.workflows.features.adoption.test_init import NGINX, SITE, Host, java


def nginx_site_text(*hosts, domains=(), old_app=""):
    site = find_site(hosts, domains, old_app)
    return site.front.nginx_site_text(site.routes[site.front], "new")


def passing(locations, *processes, top=""):
    nginx = {SITE: f"{top} server {{ server_name shop.example; {locations} }}"}
    return Host(*processes or [java()], nginx=nginx)


def test_nginx_file_keeps_all_but_the_apps_upstream():
    nginx = {
        "/etc/nginx/conf.d/pool.conf": "upstream pool "
        "{ ip_hash; server 10.0.0.2:8080; server localhost:8080; }",
        SITE: """server { server_name shop.example;  # ours
            location /api/ { include snippets/app.conf; }
            location /blog/ { include proxy_params; proxy_pass http://127.0.0.1:2368; } }""",
        "/etc/nginx/snippets/app.conf": "proxy_read_timeout 5m; proxy_pass http://pool/;",
        "/etc/nginx/sites-enabled/redirect": "server { server_name shop.example; return 301 /; }",
        "/etc/nginx/sites-enabled/other": "server { server_name other.example; }",
    }
    hosts = Host(java(), nginx=nginx), Host(java(), nginx={}, name="second", address="10.0.0.2")
    text = nginx_site_text(*hosts)
    for kept in ("# ours", "5m; proxy_pass http://new/;", "proxy_params;", ":2368", "return 301"):
        assert kept in text
    assert "upstream" not in text and "other.example" not in text
    assert [e.endpoint for e in find_site(hosts, ()).instances] == [
        "10.0.0.2:8080",
        "127.0.0.1:8080",
    ]
    with pytest.raises(RefusedError, match=r"also sends visitors to 10\.0\.0\.2:8080"):
        nginx_site_text(hosts[0])


def test_app_in_the_nginx_site_of_another_app_is_refused_with_that_apps_name():
    forum = "server { server_name forum.example; location / { proxy_pass http://localhost:8080; } }"
    file = f"/etc/nginx/sites-enabled/other-app{OWN_SITE_SUFFIX}"
    host = Host(java(), nginx={file: f"{KITS_MARK}\n{forum}"})
    with pytest.raises(RefusedError, match="nginx_site of other-app"):
        nginx_site_text(host)


def test_bytes_that_are_not_utf_8_are_refused_except_in_comments():
    site = "# caf\ufffd\nserver {{\n{}\nlocation / {{ proxy_pass http://localhost:8080; }} }}"
    assert "http://new" in nginx_site_text(Host(java(), nginx={SITE: site.format("")}))
    header = site.format('add_header X-City "K\ufffdln";')
    with pytest.raises(RefusedError, match=f"{SITE} is not valid UTF-8 in line 3"):
        nginx_site_text(Host(java(), nginx={SITE: header}))


def test_one_of_two_apps_is_chosen_by_its_name():
    wiki = "server { server_name wiki.example; location / { proxy_pass http://127.0.0.1:9000; } }"
    host = Host(java(), java("-jar wiki.jar", 9000), nginx={**NGINX, f"{SITE}2": wiki})
    with pytest.raises(RefusedError, match="Choose one with --old-app"):
        nginx_site_text(host)
    assert "shop.example" not in nginx_site_text(host, domains=["wiki.example"])


def test_one_of_two_apps_under_one_name_is_chosen_by_its_port():
    host = passing(
        "location /a/ { proxy_pass http://127.0.0.1:8080; }"
        " location /b/ { proxy_pass http://127.0.0.1:9000; }",
        java(),
        java(port=9000),
    )
    with pytest.raises(RefusedError, match=r"shop.jar at 127.0.0.1:8080 .*, shop.jar at .*:9000"):
        nginx_site_text(host)
    with pytest.raises(RefusedError, match="no app at 9001, but: "):
        nginx_site_text(host, old_app="9001")
    for choice in ("9000", "127.0.0.1:9000"):
        first, second = nginx_site_text(host, old_app=choice).split("location /b/")
        assert "proxy_pass http://127.0.0.1:8080;" in first and "proxy_pass http://new;" in second


def test_actuators_port_is_no_second_instance():
    host = passing(
        "location /actuator/ { proxy_pass http://127.0.0.1:8000; }"
        " location /api/ { proxy_pass http://127.0.0.1:8080; }",
        java(ports=(8000, 8080)),
    )
    site = find_site([host], ())
    assert [each.port for each in site.instances] == [8080]
    assert "`proxy_pass http://127.0.0.1:8000` in" in "".join(site.nginx_to_do())
    assert [each.port for each in find_site([host], (), "8000").instances] == [8000]


def test_variable_for_another_backend_stays_and_that_of_the_app_is_named():
    host = passing(
        "set $live 127.0.0.1:8080; set $cdn cdn.example;"
        " location / { proxy_pass http://$live; } location /a { proxy_pass https://$cdn; }"
    )
    assert "proxy_pass http://new;" in nginx_site_text(host) and "https://$cdn;" in nginx_site_text(
        host
    )
    assert "changes its variable has no effect" in "".join(find_site([host], ()).nginx_notes())


@pytest.mark.parametrize(
    ("host", "error"),
    [
        (Host(), "No Java app that was set up by hand runs on vm"),
        (Host(java(port=9000)), "no nginx on vm has a proxy_pass to it"),
        (
            Host(java(port=0, is_in_container=True)),
            "runs in a container.*docs moving-in from-docker-compose",
        ),
        (Host(java("-cp . Main")), "was not started with `java -jar`"),
        (Host(java(parent="supervisord")), "kept running by supervisord"),
        (
            Host(java(), nginx={"/opt/shop/nginx.conf": NGINX[SITE]}),
            "Move its server and upstream",
        ),
        (
            passing("location / { proxy_pass https://127.0.0.1:8080/a/; }"),
            "`proxy_pass https://127.0.0.1:8080/a/` in .*shop reaches the app over HTTPS.*"
            "write `proxy_pass http://127.0.0.1:8080/a/;`",
        ),
        (
            passing(
                "location / { proxy_pass http://127.0.0.1:8080; }"
                " location /a { proxy_pass http://$to; }",
                top="map $cookie_a $to { default 127.0.0.1:2368; 1 127.0.0.1:8080; }",
            ),
            r"`proxy_pass http://\$to` in .* may lead to the app.*http://127.0.0.1:8080;",
        ),
        (
            passing("location /a/ { set $to 127.0.0.1:8080; proxy_pass http://$to/b/; }"),
            "can't follow its variables",
        ),
        (passing("location / { proxy_pass $by_lua; }"), r"can't tell where `proxy_pass \$by_lua`"),
        (passing("location / { proxy_pass http://unix:/run/a; }"), "write its address and port"),
    ],
)
def test_site_that_cannot_be_adopted_gets_advice(host, error):
    with pytest.raises(RefusedError, match=error):
        nginx_site_text(host)


@pytest.mark.parametrize(
    ("listens", "secure"), [("listen 80; listen 443 ssl;", "false"), ("listen 443 ssl;", None)]
)
def test_visitors_over_plain_http_keep_a_cookie_next_to_https(tmp_path, listens, secure):
    site = find_site([passing(f"{listens} location / {{ proxy_pass http://localhost:8080; }}")], ())
    artifact, settings = read_artifact(write_app(tmp_path / "shop.jar")), cluster().settings
    answer = SpringAnswer(sessions="memory")
    carried = carry_over(
        site.instances[0], answer, artifact, settings, iter([8081]), site.has_both_schemes
    )
    assert carried.properties.get("server.servlet.session.cookie.secure") == secure


@pytest.mark.parametrize(
    ("command", "is_named"),
    [
        ("/usr/local/openresty/nginx/sbin/nginx", True),
        ("/usr/sbin/nginx -c /srv/nginx.conf", True),
        ("/usr/sbin/nginx -g daemon on; -c /etc/nginx/nginx.conf", False),
    ],
)
def test_nginx_outside_the_distributions_paths_is_named(command, is_named):
    host = Host(java(), nginx={})
    host.survey = replace(host.survey, nginx_commands=(command,))
    with pytest.raises(RefusedError, match=command if is_named else "has a proxy_pass"):
        nginx_site_text(host)


@pytest.mark.parametrize(
    ("directive", "is_secret"),
    [
        ("server_tokens off;", False),
        ("location /oauth/token { proxy_pass http://auth/token; }", False),
        ("add_header Access-Control-Allow-Headers 'Authorization, X-Token' always;", False),
        ("proxy_set_header Authorization $http_authorization;", False),
        ("proxy_set_header Authorization '';", False),
        ("ssl_certificate_key /run/secrets/site.key;", False),
        ("location / { proxy_set_header Authorization 'Basic YTpi'; }", True),
        ("proxy_pass https://maps.example/?key=a1b2c3&q=$arg_q;", True),
        ("if ($http_x_api_key != a1b2c3) { return 403; }", True),
        ("map $http_x_token $ok { default 0; a1b2c3 1; }", True),
        ("secure_link_secret a1b2c3;", True),
    ],
)
def test_only_a_literal_secret_makes_the_nginx_file_private(directive, is_secret):
    assert seems_secret(parse(f"server {{ {directive} }}")) == is_secret
