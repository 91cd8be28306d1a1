"""Which server blocks belong to other sites, and what `retire` and the way back keep of them."""

import pytest

from roles.lb.editing import edited
from roles.lb.other_sites import default_sockets, explicit_default_edits, other_sites, servers_in
from roles.lb.paths import LbPaths
from roles.lb.remaining_sites import InstalledSite

PATHS = LbPaths("my-shop")
OLD = "server { listen 443; server_name shop.example; location / { proxy_pass http://old; } }"
SHOP = OLD.replace("old", "${my_shop_inner}")
WIKI = "server { listen 443; server_name wiki.example; root /srv/wiki; }"
MAIN = (PATHS.nginx_conf, "http { include sites-enabled/*; }")


def installed(text, *others, main=MAIN):
    own = (PATHS.own_site_link, f"# Made by the deploy.\n{text}")
    files = ((f"/etc/nginx/sites-enabled/{n}", each) for n, each in enumerate(others))
    return InstalledSite(PATHS, (main, own, *files))


@pytest.mark.parametrize(
    ("block", "alone", "next_to_wiki"),
    [
        ("server_name shop.example 192.0.2.1; return 301 https://$host;", False, False),
        ("server_name www.shop.example; root /acme; return 301 https://$host;", False, False),
        ("server_name old.example; return 301 https://shop.example$uri;", False, False),
        ("server_name shop.example wiki.example; return 301 https://$host;", False, True),
        ("server_name _; return 444;", False, True),
        ("server_name www.shop.example; root /srv/brochure;", True, True),
        ("server_name go.example; return 302 https://elsewhere.example;", True, True),
        ("listen 8443; location / { fastcgi_pass php; }", True, True),
    ],
)
def test_block_is_another_sites_unless_it_only_serves_the_app(block, alone, next_to_wiki):
    for more, is_other in (("", alone), (WIKI, next_to_wiki)):
        servers = servers_in(f"{OLD} server {{ {block} }} {more}")
        assert (servers[1] in other_sites(servers, servers[:1], ())) == is_other


def test_retire_keeps_other_sites_and_what_other_files_use():
    assert installed(f"map $a $b {{ }} {SHOP}").kept_text == ""
    assert "map $a" in installed(f"map $a $b {{ }} {SHOP}", "server { return 200 $b; }").kept_text
    kept = installed(SHOP + WIKI).kept_text
    assert WIKI in kept and "shop.example" not in kept and "Made by" not in kept


def test_retire_names_a_location_that_ends_and_refuses_to_break_a_site():
    blog = SHOP.replace("location /", "location /blog { root /srv; } location /")
    assert list(installed(blog).retiring_sentences()) == ["shop.example also stops serving /blog."]
    assert installed(SHOP + WIKI).obstacle_to_retiring() is None
    secure = WIKI.replace("root", f"ssl_certificate {PATHS.certificate_file}; root")
    assert "use the app's certificate" in installed(SHOP + secure).obstacle_to_retiring()
    without_folders = installed(SHOP + WIKI, main=(PATHS.nginx_conf, "http { }"))
    assert "no folder" in without_folders.obstacle_to_retiring()


@pytest.mark.parametrize(
    ("site", "current", "restored"),
    [
        (installed(SHOP + WIKI), "", None),
        (installed(SHOP, WIKI), WIKI, None),
        (installed(SHOP, WIKI), "", [OLD]),
        (installed(SHOP + WIKI.replace("srv", "new")), "", [OLD, WIKI.replace("srv", "new")]),
        (installed(SHOP), WIKI.replace("srv", "new"), [WIKI.replace("srv", "new"), OLD]),
    ],
    ids=["taken along", "left", "moved away", "edited in nginx_site", "edited in place"],
)
def test_way_back_restores_the_original_unless_another_site_has_changed(site, current, restored):
    text = site.revised_originals({"file": (OLD + WIKI, current)}).get("file")
    assert (text and [each.written for each in servers_in(text)]) == restored


@pytest.mark.parametrize("own", ["", "listen 80;", "listen *;", "listen 0.0.0.0:80;"])
@pytest.mark.parametrize("other", ["", "listen 80;", "listen 0.0.0.0;"])
def test_first_block_stays_the_default_server_however_its_port_is_written(own, other):
    old, wiki = OLD.replace("listen 443;", own), WIKI.replace("listen 443;", other)

    def adopted(file):
        files = (MAIN, ("/etc/nginx/sites-enabled/all", file))
        return edited(old, explicit_default_edits(servers_in(old), files))[0]

    assert adopted(wiki + old) == old
    assert default_sockets(servers_in(adopted(old + wiki))) == {"80"}
    site = installed(adopted(old + wiki).replace("old", "${my_shop_inner}"), wiki)
    assert site.revised_originals({"file": (old + wiki, wiki)}) == {}
