"""Keeps the directives of nginx's http block from acting twice on a request.

If the operator supplies an nginx file (the setting `nginx_site`), a request passes through the
operator's server block and then through the kit's server block. Both inherit from the http block,
so the kit's block resets the inherited directives.
"""

from roles.lb.own_site import OwnSite

# For each directive, a neutral value that overrides the inherited value. The kit's block always
# sets all of these directives, because the operator may add any of them to the http block after the
# deploy.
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
# More neutral values, which are set only if the operator's configuration uses the directive.
# Setting them everywhere would do harm. Some need an optional module that nginx may lack, and the
# rest add work to each request.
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
    # sub_filter has no "off" value, but a filter that changes nothing overrides inherited filters.
    "sub_filter": '"<session-cluster>" "<session-cluster>"',
    "sub_filter_types": "text/html",
    "userid": "off",
}
# nginx rejects these directives once it has read a `map` block. The kit's upstream file has `map`
# blocks and is read before the operator's file. So if the operator's file has these directives, the
# kit moves them to the top of the upstream file.
BEFORE_ALL_MAPS = ("map_hash_bucket_size", "map_hash_max_size")


def resets(own: OwnSite) -> list[str]:
    """Return the directives with which the kit's block undoes what it would inherit."""
    in_use = {name: value for name, value in IF_IN_USE.items() if own.tree.named(name)}
    return [f"{name} {value};" for name, value in (NEUTRAL_VALUES | in_use).items()]


def map_sizes(own: OwnSite | None) -> list[str]:
    """Return the map hash sizes in nginx_site, which move to the top of the upstream file."""
    found = own.tree.named(*BEFORE_ALL_MAPS) if own else []
    return [each.written for each in found if not each.file]
