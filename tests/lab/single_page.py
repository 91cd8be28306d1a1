"""A single-page app with the operator's own nginx file, and files that belong to a release."""

import json

from tests.lab.rig import APP

SINGLE_PAGE = """server {
    listen 80;
    location /api/ {
        proxy_read_timeout 1s;
        proxy_pass http://image-studio/;
    }
    location / {
        root $image_studio_static;
        add_header Cache-Control no-cache;
        try_files $uri /index.html;
    }
    location /assets/ { root $image_studio_static; }
}
"""
# The page loads its script only when it is needed, as a route of a single-page app does.
INDEX = """<title>%(version)s</title><output></output>
<button id=save>Save</button><button id=show>Show</button>
<script>
say = text => document.querySelector('output').textContent = text
save.onclick = () => fetch('/api/note', {method: 'POST', body: 'a cart'}).then(() => say('saved'))
show.onclick = () => import('/assets/%(version)s.js').then(cart => cart.show())
</script>
"""
CART = (
    "export const show = async () => say('%(version)s: ' + await (await fetch('/api/note')).text())"
)


def write_release(folder, version):
    """Write a front end, a key and a .env file; return the settings that deploy them."""
    folder = folder / version
    files = {
        "dist/index.html": INDEX,
        f"dist/assets/{version}.js": CART,
        f"dist/assets/price-list-version-{version}.pdf": "a document",
        "dist/.env": "for the build",
        "key.pem": "secret key %(version)s",
        "app.env": 'PAYMENT_KEY="secret first line\nsecret line %(version)s"',
        "site.conf": SINGLE_PAGE,
    }
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text % {"version": version})
    return (
        f"nginx_site={folder}/site.conf",
        f"static_folder={folder}/dist",
        f"app_env_file={folder}/app.env",
        f"app_files={json.dumps({'keys/key.pem': f'{folder}/key.pem'})}",
    )


def seen_by_app(rig, state="active"):
    """Return the key and the variable as the process of a slot on app1 sees them."""
    process = rig.slots()[state]["process"]
    key = f"nsenter -t {process} -m runuser -u {APP} cat /etc/{APP}/files/keys/key.pem"
    return rig.run(
        "app1", f"{key}; echo; grep -z ^PAYMENT_KEY= /proc/{process}/environ | tr -d '\\0'"
    )


def click(page, button, expected):
    """Click a button, and wait until the page shows the expected text."""
    page.click(button)
    page.wait_for_function(
        "text => document.querySelector('output').textContent == text", arg=expected
    )
