"""An adoption doesn't silently drop the forwarded headers that the old site passes on."""

import pytest

from session_cluster.features.adoption.steps import proxy_harms
from tests.unit.doubles.role import FRESH_HOST

SITE = """server {{ listen 80; location / {{
    proxy_set_header X-Forwarded-Proto {}; proxy_pass http://image-studio;
}} }}"""


@pytest.mark.parametrize(
    ("scheme", "adoption", "proxies", "is_harm"),
    [
        ("$http_x_forwarded_proto", "trial 1", [], True),
        ("$http_x_forwarded_proto", "trial 1", ["192.0.2.99"], False),
        ("$http_x_forwarded_proto", "done", [], False),
        ("$scheme", "trial 1", [], False),
    ],
)
def test_site_behind_a_proxy_must_name_it(hosts, tmp_path, scheme, adoption, proxies, is_harm):
    (own := tmp_path / "own.conf").write_text(SITE.format(scheme))
    hosts.all_facts["192.0.2.1"] = [f"adoption {adoption}", *FRESH_HOST.splitlines()]
    old_file = "/etc/nginx/sites-enabled/shop"
    run = hosts.run(nginx_site=str(own), adopt_nginx=[old_file], trusted_proxies=proxies)
    assert bool(list(proxy_harms(run))) == is_harm
