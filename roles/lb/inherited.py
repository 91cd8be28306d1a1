"""Keeps the directives of nginx's http block from acting twice on a request.

The operator's server block inherits them, as it always did. The kit's block behind it would too.
"""

from roles.lb.own_site import OwnSite

# The values in the kit's block. It always has these, so nginx.conf can change between deploys.
NEUTRAL_VALUES = {
    "allow": "all",
    "auth_basic": "off",
    "auth_request": "off",
    "charset": "off",
    "expires": "off",
    "limit_rate": "0",
    "mirror": "off",
    "proxy_cache": "off",
    "proxy_cookie_domain": "off",
    "proxy_cookie_path": "off",
    "proxy_hide_header": "SessionCluster",
    "proxy_intercept_errors": "off",
    "proxy_limit_rate": "0",
    "proxy_redirect": "off",
    "proxy_request_buffering": "on",
    "proxy_store": "off",
    "satisfy": "all",
    "ssi": "off",
}
# It has these only if the http block does: nginx may not know them, or they have a cost.
IF_IN_USE = {
    "add_after_body": '""',
    "add_before_body": '""',
    "add_trailer": 'SessionCluster ""',
    "brotli": "off",
    "gunzip": "off",
    "modsecurity": "off",
    "proxy_cookie_flags": "off",
    "slice": "0",
    "ssl": "off",
    # It can't be switched off, but one that changes nothing replaces all others.
    "sub_filter": '"<session-cluster>" "<session-cluster>"',
    "sub_filter_types": "text/html",
    "userid": "off",
}
# nginx refuses these after the first `map`, and the kit's files come first.
BEFORE_ALL_MAPS = ("map_hash_bucket_size", "map_hash_max_size")


def resets(own: OwnSite) -> list[str]:
    """Return the directives with which the kit's block undoes what it would inherit."""
    in_use = {name: value for name, value in IF_IN_USE.items() if own.tree.named(name)}
    return [f"{name} {value};" for name, value in (NEUTRAL_VALUES | in_use).items()]


def map_sizes(own: OwnSite | None) -> list[str]:
    """Return the operator's directives that move to the beginning of the kit's first file."""
    found = own.tree.named(*BEFORE_ALL_MAPS) if own else []
    return [each.written for each in found if not each.file]
