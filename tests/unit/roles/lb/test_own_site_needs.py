"""A site for each need of hand-written nginx files, in a real nginx in front of the kit's block."""

from threading import Thread

import pytest

from tests.unit.doubles.edge_app import EdgeApp
from tests.unit.doubles.loopback_site import edge, visitor

APP = "proxy_pass http://image-studio;"


def server(*lines):
    return "\n".join(["server {", "listen PORT;", *lines, "}"])


def write(file, text):
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(text)


@pytest.fixture
def other_backend():
    with EdgeApp("other") as app:
        Thread(target=app.serve_forever, args=[0.01], daemon=True).start()
        yield app
        app.shutdown()


def test_static_front_end(tmp_path):
    write(tmp_path / "static/1/files/index.html", "the front end")
    own = server(
        "location / { root $image_studio_static; try_files $uri /index.html; }",
        f"location /api/ {{ {APP} }}",
    )
    with edge(tmp_path, own=own) as site, visitor(site) as client:
        assert client.get("/cart/7").text == "the front end"
        assert {client.get("/api/cart").json()["server"] for _ in range(2)} == {"app1", "app2"}


def test_second_backend(tmp_path, other_backend):
    own = server(
        f"location /blog/ {{ proxy_pass http://127.0.0.1:{other_backend.server_port}; }}",
        f"location / {{ {APP} }}",
    )
    with edge(tmp_path, own=own) as site, visitor(site) as client:
        blog = client.get("/blog/").json()
        assert client.get("/").json()["server"] == "app1"
    assert blog["server"] == "other" and "SessionCluster" not in str(blog)


@pytest.mark.parametrize(
    "directives",
    [
        "proxy_pass http://image-studio/;",
        f"rewrite ^/api/(.*)$ /$1 break; {APP}",
        f"rewrite ^/api(/.*) $1 break; {APP}",
    ],
)
def test_stripped_prefix(tmp_path, directives):
    own = server(f"location /api/ {{ proxy_set_header X-Forwarded-Prefix /api; {directives} }}")
    with edge(tmp_path, own=own) as site, visitor(site) as client:
        seen = client.get(site.settings.public_path("/cart?item=7")).json()
        assert site.begun("GET /cart") == 1
        assert client.get("/api/actuator/health").status_code == 404
    assert seen["X-Forwarded-Prefix"] == ["/api"]


def test_cache_headers(tmp_path):
    own = server(f"location ~* \\.(css|js)$ {{ expires 30d; {APP} }}", f"location / {{ {APP} }}")
    with edge(tmp_path, own=own) as site, visitor(site) as client:
        assert client.get("/a.css").headers["Cache-Control"] == "max-age=2592000"
        assert "Cache-Control" not in client.get("/").headers


def test_folder_from_disk(tmp_path):
    write(tmp_path / "uploads/note.txt", "an upload")
    own = server(f"location /files/ {{ alias {tmp_path}/uploads/; }}", f"location / {{ {APP} }}")
    with edge(tmp_path, own=own) as site, visitor(site) as client:
        assert client.get("/files/note.txt").text == "an upload"
        assert site.begun("GET /files/note.txt") == 0


def test_extra_headers(tmp_path):
    own = server(
        "add_header X-Frame-Options DENY always;",
        "proxy_set_header X-Tenant 'north shop';",
        f"location / {{ {APP} }}",
    )
    with edge(tmp_path, "cookie", own=own) as site, visitor(site) as client:
        answer = client.get("/", headers={"X-Set-Cookie": "JSESSIONID=1"})
    assert answer.headers["X-Frame-Options"] == "DENY"
    assert answer.json()["X-Tenant"] == ["north shop"]
    assert set(answer.cookies) == {"JSESSIONID", "image_studio_server"}


def test_second_server_block(tmp_path):
    own = server(
        "server_name shop.example;", "location /admin { deny all; }", f"location / {{ {APP} }}"
    )
    own += server("server_name admin.shop.example;", f"location / {{ {APP} }}")
    with edge(tmp_path, own=own) as site, visitor(site) as client:
        assert client.get("/admin", headers={"Host": "shop.example"}).status_code == 403
        seen = client.get("/admin", headers={"Host": "admin.shop.example"}).json()
    assert seen["Host"] == ["admin.shop.example"]


def test_rate_limits(tmp_path):
    own = "limit_req_zone $binary_remote_addr zone=logins:1m rate=1r/m;\n" + server(
        f"location = /login {{ limit_req zone=logins; limit_req_status 429; {APP} }}",
        f"location / {{ {APP} }}",
    )
    with edge(tmp_path, own=own) as site, visitor(site) as client:
        statuses = [client.get(path).status_code for path in ("/login", "/login", "/")]
    assert statuses == [200, 429, 200]
