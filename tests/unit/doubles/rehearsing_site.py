"""Run a rehearsal's scripts on this machine, with the real Redis and curl, and fake releases."""

import os
import subprocess
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Thread
from uuid import uuid4

from roles.engine.member import Member
from roles.engine.scripts import ScriptResult, script_text
from roles.engine.steps import changes
from roles.engine.steps import run as engine_run
from roles.redis.access import RedisAccess
from session_cluster.features.rehearsal import copies
from session_cluster.features.rehearsal.comparison import Rehearsal
from session_cluster.features.rehearsal.pages import PageRequester
from session_cluster.features.rehearsal.plan import AppAddress
from session_cluster.features.rehearsal.steps import rehearse_with_copies
from tests.unit.doubles.held_lock import hold_lock

SESSIONS, CART = "spring:session:sessions:", "sessionAttr:cart"


class RehearsingSite:
    """`printed` is all that has left the hosts, `later` the script for the background."""

    def __init__(self, hosts, redis, folder, patch, stack):
        self.hosts, self.redis, self.folder, self.stack = hosts, redis, folder, stack
        self.printed, self.later, self.user = "", "", "default"
        self.methods = set()
        self.log = folder / "journal"
        self.log.touch()
        for name, text in {
            "systemctl": "",
            "journalctl": f"[ $1 = --sync ] || cat {self.log}",
        }.items():
            (folder / name).write_text(f"#!/bin/sh\n{text}\n")
            (folder / name).chmod(0o755)
        for module in (changes, engine_run):
            patch.setattr(module, "run_script", self._run_script)
        patch.setattr(copies, "redis_listing_access", self._login)

    def _login(self, group):
        client = ("redis-cli", "--user", self.user, "-p", str(self.redis.port))
        password = self.redis.admin_password if self.user == "default" else self.redis.password
        return RedisAccess(group.clients[0], client, f"echo {password}")

    def _run_script(self, host, script, variables, timeout=None):
        if script.name == "background":
            self.later = variables["text"]
            return ScriptResult(True, [])
        return self.shell(script_text(script, {**variables, **hold_lock(self.folder / "state")}))

    def shell(self, text):
        environment = {"PATH": f"{self.folder}:{os.environ['PATH']}"}
        ended = subprocess.run(
            ["sh"], input=text, env=environment, capture_output=True, text=True, check=False
        )
        self.printed += ended.stdout + ended.stderr
        return ScriptResult(not ended.returncode, (ended.stdout + ended.stderr).splitlines())

    def add(self, count, cart="", seconds=1800, field=CART):
        """Store sessions; return their IDs."""
        ids = [str(uuid4()) for _ in range(count)]
        store = """for _, key in ipairs(KEYS) do
            redis.call('HSET', key, 'lastAccessedTime', 1, ARGV[1], ARGV[2])
            redis.call('EXPIRE', key, ARGV[3]) end"""
        keys = (SESSIONS + each for each in ids)
        self.redis.ask("eval", store, str(count), *keys, field, cart, str(seconds))
        return ids

    def content(self):
        """Return all keys with their expiry time and a checksum."""
        read = """local keys = redis.call('KEYS', '*') for n, key in ipairs(keys) do keys[n] = key
            .. redis.call('PEXPIRETIME', key) .. redis.sha1hex(redis.call('DUMP', key)) end
            return keys"""
        return set(self.redis.ask("eval", read, "0").split())

    def release(self, page, loads=True):
        """Serve `page`, which gets a session's key and cart, and returns a status and cookies."""
        redis, methods = self.redis, self.methods

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self):
                methods.add(self.command)
                key = SESSIONS + self.headers["Cookie"].removeprefix("SESSION=")
                if loads and redis.ask("exists", key) == "1":
                    redis.ask("hincrby", key, "lastAccessedTime", "1")
                cart = redis.ask("hget", key, CART)
                status, *cookies = page(key, cart)
                self.send_response(status)
                for cookie in cookies:
                    self.send_header("Set-Cookie", cookie)
                self.end_headers()
                self.wfile.write(cart.encode())

            def do_OPTIONS(self):
                self.do_GET()

        server = self.stack.enter_context(ThreadingHTTPServer(("127.0.0.1", 0), Handler))
        Thread(target=server.serve_forever, args=[0.01], daemon=True).start()
        self.stack.callback(server.shutdown)
        return AppAddress(Member("app1", "127.0.0.1"), server.server_port)

    def rehearse(self, new, old, **data):
        self.pages = PageRequester(
            self.hosts.run(**data), "/cart?a[0]=1", "SESSION", is_encoded=False
        )
        return rehearse_with_copies(Rehearsal(self.pages, new, old), "own")
