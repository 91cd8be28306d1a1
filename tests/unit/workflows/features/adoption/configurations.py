"""nginx configurations as people write them, for test_same_answers.py.

The app is at 127.0.0.1:8080, another backend at 127.0.0.1:2368, and nginx at port 80.
"""

from dataclasses import dataclass, field

APP = "proxy_pass http://127.0.0.1:8080;"
OTHER = "proxy_pass http://127.0.0.1:2368;"
USUAL = f"include proxy_params; {APP}"
ROOT = f"location / {{ {USUAL} }}"
TUTORIAL = (
    "proxy_set_header Host $host; proxy_set_header X-Real-IP $remote_addr;"
    " proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;"
    " proxy_set_header X-Forwarded-Proto $scheme;"
)
PROXY_PARAMS = TUTORIAL.replace("$host", "$http_host").replace("; ", ";\n")
INCLUDES = "include /etc/nginx/conf.d/*.conf; include /etc/nginx/sites-enabled/*;"
CERTIFICATE = "ssl_certificate /etc/nginx/shop.pem; ssl_certificate_key /etc/nginx/shop.pem;"


def server(*lines, name="shop.example", listen="80"):
    return "\n".join(["server {", f"listen {listen};", f"server_name {name};", *lines, "}\n"])


@dataclass(frozen=True)
class Configuration:
    """The site's file, nginx.conf's http block, and other files below /etc/nginx.

    `asks` are requests besides the usual ones. `shows` must be in what the old site did, which
    proves that the requests have met the directive in question.
    """

    site: str
    shows: str
    http: str = ""
    files: dict[str, str] = field(default_factory=dict)
    includes: str = INCLUDES
    asks: tuple[str, ...] = ()
    is_app_down: bool = False
    has_tls: bool = False


def at_root(directives, shows, **more):
    return Configuration(server(f"location / {{ {directives} }}"), shows, **more)


def in_http(directives, shows, **more):
    return Configuration(server(ROOT), shows, directives, **more)


def below(location, directives, shows, **more):
    return Configuration(server(f"location {location} {{ {directives} }}"), shows, **more)


HEADERS = {
    "no headers": at_root(APP, "Host: 127.0.0.1:8080"),
    "proxy_params": at_root(USUAL, "Host: shop.example:80"),
    "a tutorial's headers": at_root(TUTORIAL + APP, "Host: shop.example'"),
    "only Host": at_root(f"proxy_set_header Host $host:$server_port; {APP}", "shop.example:80"),
    "a fixed Host": at_root(f"proxy_set_header Host inside.example; {APP}", "inside.example"),
    "the proxy's Host": at_root(
        f"proxy_set_header Host $proxy_host; {APP}", "Host: 127.0.0.1:8080"
    ),
    "an upstream's name as Host": Configuration(
        "upstream spring { server 127.0.0.1:8080; keepalive 8; }"
        + server("location / { proxy_pass http://spring; }"),
        "Host: spring",
    ),
    "another X-Forwarded-Host": at_root(
        f"proxy_set_header X-Forwarded-Host $host; proxy_set_header X-Forwarded-Port 443; {APP}",
        "X-Forwarded-Port: 443",
    ),
    "a stated scheme": at_root(
        f"proxy_set_header X-Forwarded-Proto https; proxy_set_header X-Forwarded-Ssl on; {APP}",
        "X-Forwarded-Ssl: on",
    ),
    "Forwarded": at_root(
        f'proxy_set_header Forwarded "for=$remote_addr;by=\\"_lb\\""; {APP}', 'by="_lb"'
    ),
    "a request ID": at_root(
        f"proxy_set_header X-Request-ID shop-$number; {APP}",
        "shop-7",
        http='map "" $number { default 7; }',
    ),
    "a CDN's address header": at_root(
        f"proxy_set_header X-Real-IP $http_cf_connecting_ip; {APP}", "X-Real-IP: 192.0.2.7"
    ),
    "real_ip in the http block": in_http(
        "set_real_ip_from 127.0.0.1; real_ip_header CF-Connecting-IP;", "X-Real-IP: 192.0.2.7"
    ),
    "a removed header": at_root(f'proxy_set_header Cookie ""; {APP}', "User-Agent"),
    "headers of the server": Configuration(
        server(TUTORIAL, "proxy_set_header X-Tenant north;", f"location / {{ {APP} }}"), "north"
    ),
    "headers of the http block": at_root(
        APP, "north", http=f"{TUTORIAL} proxy_set_header X-Tenant north;"
    ),
    "headers in conf.d": at_root(
        APP, "north", files={"conf.d/proxy.conf": f"{TUTORIAL} proxy_set_header X-Tenant north;"}
    ),
    "more in proxy_params": at_root(
        USUAL,
        "north",
        files={
            "proxy_params": f"{PROXY_PARAMS} proxy_http_version 1.1; proxy_read_timeout 90;"
            " proxy_set_header X-Tenant north; proxy_buffering off; client_max_body_size 5m;"
        },
    ),
    "proxy_params for the server": Configuration(
        server("include proxy_params;", f"location / {{ {APP} }}"), "X-Real-IP"
    ),
    "headers for WebSockets": at_root(
        "proxy_http_version 1.1; proxy_set_header Upgrade $http_upgrade;"
        f' proxy_set_header Connection "upgrade"; {APP}',
        "Upgrade: websocket",
        asks=("GET /socket Upgrade:websocket",),
    ),
    "underscores": in_http("underscores_in_headers on;", "api_key"),
    "the app's own Server header": at_root(f"proxy_pass_header Server; {APP}", "server: the app"),
}

PATHS = {
    "a stripped prefix": below("/api/", "proxy_pass http://127.0.0.1:8080/;", "/api/login"),
    "a prefix without its slash": below(
        "/api", f"{TUTORIAL} proxy_pass http://127.0.0.1:8080/;", "GET //items"
    ),
    "a context path": at_root("proxy_pass http://localhost:8080/shop/;", "GET /shop/api/items"),
    "a rewrite": below("/api/", f"rewrite ^/api/(.*)$ /v2/$1 break; {USUAL}", "GET /v2/items"),
    "a regular expression": below(
        "~ ^/api/(.*)$", "proxy_pass http://127.0.0.1:8080/$1$is_args$args;", "GET /items?"
    ),
    "an exact path": below("= /api/items", "proxy_pass http://127.0.0.1:8080/all;", "GET /all?"),
    "slashes as they come": in_http("merge_slashes off;", "//two//slashes"),
    "a variable in an included file": Configuration(
        server("include live.inc;", "location / { proxy_pass $live; }"),
        "Host: 127.0.0.1:8080",
        files={"live.inc": "set $live http://127.0.0.1:8080;"},
    ),
    "a variable for the port": Configuration(
        server("set $port 8080;", "location / { proxy_pass http://127.0.0.1:$port$request_uri; }"),
        "GET /api/items?",
    ),
    "a named location": Configuration(
        server(
            "location / { root /etc/nginx/www; try_files $uri @app; }",
            f"location @app {{ {USUAL} }}",
        ),
        "a file",
        files={"www/note.txt": "a file"},
        asks=("GET /note.txt",),
    ),
    "a condition": at_root(f"if ($request_method = POST) {{ {APP} }} {APP}", "POST /"),
    "only some methods": at_root(f"limit_except GET {{ deny all; }} {USUAL}", "403"),
    "another backend inside": at_root(
        f"{APP} location /api/ {{ {OTHER} }}", "Host: 127.0.0.1:2368"
    ),
    "the app inside": at_root(
        f"{USUAL} location /api/ {{ proxy_pass http://127.0.0.1:8080/v2/; }}", "GET /v2/items"
    ),
    "proxy_pass in proxy_params": at_root(
        "include proxy_params;", "X-Real-IP", files={"proxy_params": f"{PROXY_PARAMS} {APP}"}
    ),
    "locations in a snippet": Configuration(
        server("include snippets/*.conf;"), "X-Real-IP", files={"snippets/app.conf": ROOT}
    ),
}

RESPONSES = {
    "proxy_redirect off": at_root(f"proxy_redirect off; {APP}", "location: http://127.0.0.1:8080/"),
    "proxy_redirect default": below(
        "/api/", "proxy_pass http://127.0.0.1:8080/; proxy_redirect default;", ":80/api/login"
    ),
    "redirects in the http block": in_http("proxy_redirect / /shop/;", "/shop/login"),
    "cookies in the http block": in_http("proxy_cookie_path / /shop/;", "Path=/shop/"),
    "hidden, except in one place": Configuration(
        server(ROOT, f"location /api/ {{ proxy_hide_header X-Other; {USUAL} }}"),
        "x-powered-by",
        "proxy_hide_header X-Powered-By;",
    ),
    "added in the http block": in_http("add_header X-Frame-Options DENY; expires 1h;", "DENY"),
    "expires, except for the app": at_root(f"expires off; {USUAL}", "200", http="expires 1h;"),
    "sub_filter": in_http("sub_filter page 'page of the shop'; sub_filter_once off;", "the shop"),
    "a charset, except for the app": at_root(
        f"charset off; {USUAL}", "200", http="charset koi8-r;"
    ),
    "compression": in_http("gzip on; gzip_min_length 1;", "content-encoding: gzip"),
    "a cache, except for the API": Configuration(
        server(ROOT, f"location /api/ {{ proxy_cache off; {USUAL} }}"),
        "x-cache: HIT",
        "proxy_cache_path /etc/nginx/cache keys_zone=pages:1m; proxy_cache pages;"
        " proxy_cache_valid 1h; add_header X-Cache $upstream_cache_status;",
        asks=("GET /", "GET /api/twice", "GET /api/twice"),
    ),
    "a download by X-Accel-Redirect": Configuration(
        server(ROOT, "location /files/ { internal; alias /etc/nginx/www/; }"),
        "a file",
        files={"www/note.txt": "a file"},
        asks=("GET /download",),
    ),
    "intercepted errors": Configuration(
        server(ROOT, "location = /sorry { return 200 sorry; }"),
        "sorry",
        "proxy_intercept_errors on; error_page 404 503 /sorry;",
    ),
    "a page for an app that is down": Configuration(
        server(
            ROOT, "error_page 502 /down.html;", "location = /down.html { root /etc/nginx/www; }"
        ),
        "back soon",
        files={"www/down.html": "back soon"},
        is_app_down=True,
    ),
    "a fallback for an app that is down": Configuration(
        server(
            f"location / {{ error_page 502 504 = @spare; {USUAL} }}",
            f"location @spare {{ {OTHER} }}",
        ),
        "Host: 127.0.0.1:2368",
        is_app_down=True,
    ),
    "the app's own 502": Configuration(
        server(ROOT, "error_page 502 /down.html;"), "the app's 502", asks=("GET /status/502",)
    ),
}

LIMITS = {
    "nginx's body limit": at_root(USUAL, "413"),
    "a body limit in the http block": in_http(
        "client_max_body_size 100m;", "15000000 bytes", asks=("POST /upload 15000000",)
    ),
    "no body limit": at_root(
        f"client_max_body_size 0; {USUAL}", "15000000 bytes", asks=("POST /upload 15000000",)
    ),
    "streamed bodies": in_http(
        "proxy_request_buffering off; proxy_http_version 1.1; client_max_body_size 5m;",
        "2000000 bytes",
    ),
    "a rate limit in the http block": in_http(
        "limit_req_zone $binary_remote_addr zone=all:1m rate=1r/m; limit_req zone=all burst=8"
        " nodelay; limit_req_status 429;",
        "429",
    ),
    "one connection at a time": in_http(
        "limit_conn_zone $binary_remote_addr zone=all:1m; limit_conn all 1;", "200"
    ),
    "large proxy buffers": in_http(
        "proxy_buffer_size 128k; proxy_buffers 4 256k; proxy_busy_buffers_size 256k;"
        " proxy_temp_file_write_size 256k;",
        "x-large",
        asks=("GET /large-header/100000",),
    ),
    "small proxy buffers": in_http("proxy_buffers 8 4k; proxy_busy_buffers_size 8k;", "200"),
    "large request headers": in_http(
        "large_client_header_buffers 4 48k;", "X-Large", asks=(f"GET / X-Large:{'a' * 40_000}",)
    ),
    "a larger bucket for maps": Configuration(
        "map_hash_bucket_size 128; map $uri $moved { /old /new; }"
        + server("if ($moved) { return 301 $moved; }", ROOT),
        "/new",
        asks=("GET /old",),
    ),
    "a password, except for the API": Configuration(
        server(ROOT, f"location /api/ {{ auth_basic off; {USUAL} }}"),
        "401",
        "auth_basic shop; auth_basic_user_file /etc/nginx/users;",
        files={"users": "ann:{PLAIN}secret"},
    ),
    "closed, except for the API": Configuration(
        server(ROOT, f"location /api/ {{ allow all; {USUAL} }}"), "403", "satisfy any; deny all;"
    ),
    "the app checks the access": Configuration(
        server(
            f"location / {{ auth_request /status/200; {OTHER} }}",
            f"location /status/ {{ internal; proxy_pass_request_body off;"
            f' proxy_set_header Content-Length ""; {APP} }}',
        ),
        "GET /status/200",
    ),
    "no keepalive": in_http("keepalive_timeout 0;", "200"),
}

OTHER_SITE = server("return 200 'the blog';", name="blog.example")
FILES = {
    "HTTPS": Configuration(
        server(CERTIFICATE, ROOT, listen="80 ssl"), "X-Forwarded-Proto: https", has_tls=True
    ),
    "a certificate in the http block": Configuration(
        server(ROOT, listen="80 ssl"), "X-Forwarded-Proto: https", CERTIFICATE, has_tls=True
    ),
    "in nginx.conf": Configuration(
        "", "north", f"proxy_set_header X-Tenant north; {server(f'location / {{ {APP} }}')}"
    ),
    "in an nginx.conf without includes": Configuration(
        "",
        "Host: spring",
        "upstream spring { server 127.0.0.1:8080; }"
        + server("location / { proxy_pass http://spring; }")
        + OTHER_SITE,
        files={"conf.d/unused.conf": "nonsense;", "sites-enabled/unused": "nonsense;"},
        includes="",
    ),
    "an nginx.conf without conf.d": Configuration(
        server(ROOT), "200", includes="include sites-enabled/*;"
    ),
    "a file that is included by its name": Configuration(
        "",
        "a note",
        files={"shop.conf": "add_header X-Note 'a note';" + server(ROOT)},
        includes="include shop.conf;",
    ),
    "the first site in conf.d": Configuration(
        "",
        "GET /unknown",
        files={"conf.d/shop.conf": server(ROOT), "sites-enabled/blog": OTHER_SITE},
    ),
    "after another site": Configuration(
        server(ROOT), "the blog", files={"sites-enabled/blog": OTHER_SITE}
    ),
}

CONFIGURATIONS = HEADERS | PATHS | RESPONSES | LIMITS | FILES
