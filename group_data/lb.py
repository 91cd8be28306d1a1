"""Settings of the load balancers."""

# A file on this machine with your own nginx server blocks, such as "nginx/shop.conf". The site's
# ports, name and certificate are taken from this file. Locations reach the app with `proxy_pass
# http://<app_name>;`. With "", the kit generates the server blocks. See docs/nginx.md.
nginx_site = ""

# A folder on this machine with static files for nginx to serve, such as "frontend/dist". Each
# release gets its own copy of the folder on the load balancers. An nginx variable, named after the
# app, holds the path of the active release's copy. For an app named my-shop, write
# `root $my_shop_static;` in your nginx_site file. The previous version's scripts, styles and media
# stay available, so that pages already open in a browser keep working.
static_folder = ""

# The site's host names, such as ["shop.example", "www.shop.example"]. `session-cluster verify` uses
# the first name. "*.shop.example" matches every subdomain. Requests for other names are refused.
# Several apps can share the ports if they have different names. [] accepts every name.
server_names: list[str] = []

# An unused address in the load balancers' network, such as "192.0.2.10", to point DNS at. One load
# balancer has the address, and keepalived fails over to another within seconds (docs/nginx.md).
# Use "" behind another load balancer. Also use "" in clouds, where keepalived can't move addresses.
virtual_ip = ""

# The ports for visitors. With TLS, http_port redirects to https_port; without, only http_port is
# used.
http_port = 80
https_port = 443

# How the load balancers get their HTTPS certificate. "off" disables HTTPS. "self_signed" generates
# a certificate that browsers warn about. "files" uses your own certificate and key. "acme" gets a
# certificate from a CA such as Let's Encrypt. Every value except "off" needs server_names.
# docs/growing.md explains renewal.
tls = "off"

# For tls = "files": the certificate with its chain, and the key, as PEM files on this machine. For
# files that already exist on every load balancer, write "host:/etc/ssl/…".
tls_certificate = ""
tls_key = ""

# For tls = "acme": the CA's directory URL ("" is Let's Encrypt), and an e-mail address for its
# notices (Let's Encrypt no longer sends any).
acme_directory = ""
acme_email = ""

# How long browsers must at least use HTTPS for the site (Strict-Transport-Security), in seconds.
# Try a short time such as 300 first. If the app sends the header itself, a longer time and its
# includeSubDomains stay. With 0, nginx leaves the header to the app.
hsts_seconds = 0

# The networks of proxies, CDNs and load balancers in front of the site, such as ["203.0.113.0/24"].
# nginx trusts X-Forwarded-For, -Proto, -Host and -Port in requests from these networks, and
# overwrites these headers in all other requests. Turn proxy_protocol on behind a TCP proxy that
# sends the PROXY protocol header. nginx then requires that header on every connection.
trusted_proxies: list[str] = []
proxy_protocol = False

# How session_profile "sticky" chooses a new visitor's server. "address": by a hash of the IP
# address. "cookie": evenly, even if visitors share an address. A cookie then keeps each visitor on
# the chosen server.
sticky_by = "address"

# How many seconds nginx waits for the app to start or continue a response (proxy_read_timeout).
read_timeout = 60

# Paths of static files that change with each release, such as ["/assets/"]. While two releases run,
# nginx fetches a file that one JVM lacks from the other JVMs.
asset_paths: list[str] = []

# Actuator endpoints that visitors may request, such as ["info"] for JHipster's front end. All other
# endpoints, and subpaths of the listed endpoints, return 404.
public_endpoints: list[str] = []

# Your own error pages, {"503": "pages/503.html"}: files on this machine, for 413 (upload too
# large), 429 (too many requests at once), 502 (no server available) and 503 (maintenance).
error_pages: dict[str, str] = {}

# How many simultaneous requests one address may have, and how many of them may be uploads (POST,
# PUT, PATCH). Further ones get 429 with Retry-After. 0 is no limit. Leave a margin, because all
# visitors in an office may share one address.
connections_per_address = 500
uploads_per_address = 500

# Maintenance mode: visitors get a 503 page with Retry-After, except from the networks in
# maintenance_bypass, such as ["203.0.113.0/24"]. `session-cluster verify` must then run from one of
# those networks.
maintenance = False
maintenance_bypass: list[str] = []
