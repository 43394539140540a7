"""Servers with ports for the tenants red and blue."""

import shells
from harness import tenants, testbed
from harness.ensembles import Ensemble
from harness.etcd.key_clients import keys_of, open_port
from harness.tenants import Ports


class WithTenants(testbed.TestCase):
    def serve(self, count=1, **settings):
        settings = {"4lw.commands.whitelist": "*", **settings}
        self.ensemble = Ensemble(self, settings) if count > 1 else None
        self.nodes = self.ensemble.nodes if count > 1 else [self.node(settings)]
        open_port(*self.nodes)
        tenants.open_ports(self.nodes, "red", "blue")
        (self.ensemble or self.nodes[0]).start()
        self.first = self.nodes[0]

    def ports(self, name, node=None):
        node = node or self.first
        return node if name == "default" else Ports(node.settings, name)

    def clients(self, name, node=None, **options):
        return self.session(self.ports(name, node), **options), keys_of(self, self.ports(name, node))

    def ask(self, method, target, body=None, **options):
        return tenants.ask(self.first.settings, method, target, body, **options)

    def shell(self, *words, at="default", expect=0):
        done = shells.run(self.ports(at), *words)
        self.assertEqual(done.code, expect, done)
        return done.output + done.errors

    def fill(self, name, node=None):
        """The same paths and keys in each tenant, with its mark in names and values."""
        session, keys = self.clients(name, node)
        mark = f"mark-of-{name}"
        for path, flags in (("/same", 0), (f"/{mark}", 0), ("/lock", 0), ("/lock/lock-", 3), (f"/{mark}-ephemeral", 1)):
            session.must("create", path=path, data=mark.encode(), flags=flags)
        session.must("getData", path=f"/{mark}", watch=True)
        lease = keys.call("lease/grant", TTL=600)["ID"]
        keys.put(b"same", mark.encode())
        keys.put(f"/{mark}/key".encode(), mark.encode(), lease=lease)
        return session, keys

    def check_filled(self, name, node):
        session, keys = self.clients(name, node)
        mark = f"mark-of-{name}".encode()
        session.must("sync", path="/")
        self.assertEqual(session.must("getData", path="/same")["data"], mark)
        self.assertEqual(keys.values(), {b"same": mark, b"/" + mark + b"/key": mark})
        return keys
