"""Settings of the load balancers."""

# A file on this machine with your own nginx server blocks, such as "nginx/shop.conf"; "" uses the
# kit's. Locations reach the app with `proxy_pass http://<app_name>;`. The site's ports, its name
# and its certificate are then taken from that file. See docs/own-nginx.md.
nginx_site = ""

# A folder on this machine with files that nginx serves itself, such as "frontend/dist". nginx_site
# uses it as `root $<app_name>_static;`, with _ for -. It belongs to the release: it changes at the
# cutover and with a rollback, and the previous release's hashed assets stay available.
static_folder = ""

# The site's host names, such as ["shop.example", "www.shop.example"]. The verification uses the
# first one; "*.shop.example" matches every subdomain. Requests for other names are refused. Several
# apps can share the ports if they have different names. [] accepts every name.
server_names: list[str] = []

# An unused address in the load balancers' network, such as "192.0.2.10". One load balancer holds
# it, and another takes over within seconds if that one fails (keepalived; docs/nginx.md).
# Point DNS at it. "" is none: for clouds, where addresses can't move like this, and for sites with
# another load balancer in front.
virtual_ip = ""

# The ports for visitors. With TLS, http_port redirects to https_port; without, only http_port is
# used.
http_port = 80
https_port = 443

# HTTPS at the load balancers: "off"; "self_signed", with browser warnings; "files", your own
# certificate and key; "acme", a CA such as Let's Encrypt. docs/https.md explains renewal. All
# but "off" need server_names.
tls = "off"

# For "files": PEM files on this machine, the certificate with its chain; or files that exist on
# every load balancer, as "host:/etc/ssl/…".
tls_certificate = ""
tls_key = ""

# For "acme": the CA's directory URL ("" is Let's Encrypt), and an e-mail address for its
# notices (Let's Encrypt no longer sends any).
acme_directory = ""
acme_email = ""

# How long browsers must use HTTPS for the site (Strict-Transport-Security), in seconds. Start with
# 300. 0 cancels it in browsers that visit the site over HTTPS again.
hsts_seconds = 0

# The networks of proxies, CDNs and load balancers in front of the site, such as ["203.0.113.0/24"].
# Their X-Forwarded-For, -Proto, -Host and -Port headers are trusted; those of everyone else are
# overwritten. proxy_protocol is for TCP proxies: every connection must then start with the PROXY
# protocol header.
trusted_proxies: list[str] = []
proxy_protocol = False

# How "sticky" distributes new visitors: by "address", or evenly ("cookie"), even if they share an
# address. A cookie then keeps each one at the same server.
sticky_by = "address"

# How long the app may pause while it sends a response, in seconds.
read_timeout = 60

# Paths of static files that change with each release, such as ["/assets/"]. While two releases
# run, a file that is missing in one slot is fetched from the others.
asset_paths: list[str] = []

# Endpoints of Actuator that visitors may request, such as ["info"] for JHipster's front end. They
# get 404 for all others, and for the paths below these.
public_endpoints: list[str] = []

# Your own error pages, {"503": "pages/503.html"}: files on this machine, for 413 (upload too
# large), 429 (too many requests at once), 502 (no server available) and 503 (maintenance).
error_pages: dict[str, str] = {}

# How many simultaneous requests one address may have, and how many of them may be uploads (POST,
# PUT, PATCH). Further ones get 429 with Retry-After. 0 is no limit. All visitors in an office may
# share one address.
connections_per_address = 500
uploads_per_address = 500

# Maintenance mode: visitors get a 503 page with Retry-After, except from the networks in
# maintenance_bypass, such as ["203.0.113.0/24"]. The verification must run from one of them.
maintenance = False
maintenance_bypass: list[str] = []
