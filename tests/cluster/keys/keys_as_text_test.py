"""bellwetherctl export and import: keys as a text that people read, compare and edit, and every byte comes back."""
import base64
import json
import os
import urllib.parse
from unittest import mock

from case import SharedClusterTest
from closed import Access
from store_test import call

# What JSON, line ends and terminals may spoil.
VALUES = ("", "5", "two\nlines\r\n", "\ufeffmark", "gr\u00fc\u00df \U0001f426 \u2028\u0085", '"\\\t\0\x7f',
          "x" * 500_000)
BYTES = (b"\xff", b"\x00\xfe", bytes(range(256)))


class KeysInASmallStore(SharedClusterTest):
    size = 1
    node_flags = ("--store-bytes", "1M")

    def test_an_import_that_does_not_fit_stores_nothing(self):
        lines = [b'{"key":"%d","value":"%s"}\n' % (number, b"x" * 400_000) for number in range(3)]
        for flags in (["--dry-run"], []):
            done = self.cluster.ctl("import", *flags, stdin=b"".join(lines))
            self.assertEqual((1, True), (done.returncode, b"raise --store-bytes" in done.stderr), done)
        self.assertEqual(b"", self.cluster.ctl("export").stdout)
        for _ in range(2):
            self.assertEqual(0, self.cluster.ctl("import", stdin=b"".join(lines[:2])).returncode)
        self.assertRegex(self.cluster.ctl("import", "--yes", stdin=b"".join(lines)).stderr, rb"at line 3: [^{]+$")


class KeysAsText(SharedClusterTest):
    def setUp(self):
        super().setUp()
        call(self.leader, "DELETE", "/v1/kv/?recurse")

    def put(self, key, value, query=""):
        value = value if isinstance(value, bytes) else value.encode()
        self.assertEqual((200, "true"), call(self.leader, "PUT", f"/v1/kv/{urllib.parse.quote(key)}{query}", value))

    def export(self, *prefix):
        done = self.cluster.ctl("export", *prefix, at=self.followers[0])
        self.assertEqual(0, done.returncode, done.stderr)
        return done.stdout

    def read_in(self, text, status=0):
        done = self.cluster.ctl("import", at=self.followers[1], stdin=text)
        self.assertEqual(status, done.returncode, done.stderr)
        return done.stdout.decode() if status == 0 else done.stderr.decode()

    def put_by_etcd(self, key, value, **more):
        body = {"key": base64.b64encode(key).decode(), "value": base64.b64encode(value).decode(), **more}
        self.assertEqual(200, call(self.leader, "POST", "/v3/kv/put", json.dumps(body).encode())[0])

    def test_the_empty_pipe_of_a_failed_export_is_refused(self):
        self.assertIn("the input is empty", self.read_in(b"", 1))
        self.assertEqual(0, self.cluster.ctl("import", "--yes", stdin=b"").returncode)

    def test_locks_lists_the_oldest_contender_of_an_etcd_lock(self):
        for lease in (0xbb, 0xaa):
            call(self.leader, "POST", "/v3/lease/grant", b'{"TTL":600,"ID":%d}' % lease)
            for key in (b"a", b"b", b"c", b"d", b"e", b"turn/"):
                self.put_by_etcd(b"%s%x" % (key, lease), b"", lease=lease)
        self.assertEqual([{"key": "turn", "holder": "an etcd client, with 1 waiting", "session": "bb"}],
                         json.loads(self.cluster.ctl("locks", "--json").stdout))

    def test_whatever_etcd_has_stored_comes_back_unless_it_has_a_lease(self):
        """An imported lock of etcd's was never released, and a value above Consul's limit made the file useless."""
        sizes = {b"/a//../b/": 1, b"k" * 8192: 0, b"\xff" * 8192: 1, b"\xfe": 600_000, b"z": 1536 * 1024 - 8}
        for key, size in sizes.items():
            self.put_by_etcd(key, b"x" * size)
        lease = json.loads(call(self.leader, "POST", "/v3/lease/grant", b'{"TTL":600}')[1])["ID"]
        self.put_by_etcd(b"lock", b"", lease=lease)
        done = self.cluster.ctl("export")
        self.assertIn(b"left out: 1", done.stderr)
        call(self.leader, "DELETE", "/v1/kv/?recurse")
        self.assertEqual("5 keys are stored\n", self.read_in(done.stdout))
        self.assertTrue(done.stdout == self.export())

    def test_keys_that_expire_do_not_come_back_from_an_export_over_http(self):
        """An instance that had announced itself with such a key was listed for ever."""
        lease = json.loads(call(self.leader, "POST", "/v3/lease/grant", b'{"TTL":600}')[1])["ID"]
        self.put_by_etcd(b"leased", b"", lease=lease)
        for behavior in ("delete", "release"):
            created = call(self.leader, "PUT", "/v1/session/create", json.dumps({"Behavior": behavior}))[1]
            self.put(behavior, "up", f"?acquire={json.loads(created)['ID']}")
        text = call(self.leader, "GET", "/v1/kv/?lines")[1]
        call(self.leader, "DELETE", "/v1/kv/?recurse")
        self.read_in(text.encode())
        self.assertEqual(b'{"key":"release","value":"up"}\n', self.export())

    def test_every_byte_comes_back(self):
        for number, value in enumerate(VALUES + BYTES):
            self.put(f"app/{number:02}", value, f"?flags={2 ** 64 - 1 - number if number % 2 else 0}")
        self.put(b"app/\xff\n", "a key that is not a string")
        self.put("apple", "1")
        text = self.export("app/")
        self.assertEqual(len(VALUES + BYTES) + 1, text.count(b"\n"))
        self.assertEqual(text + b'{"key":"apple","value":"1"}\n', self.export())
        call(self.leader, "DELETE", "/v1/kv/app/?recurse")
        self.assertEqual("11 keys are stored\n", self.read_in(text))
        self.assertEqual(text, self.export("app/"))
        self.assertEqual("11 keys are stored, of which 11 had this value already\n", self.read_in(text))

    def test_a_large_store_is_whole_on_its_way_there_and_back(self):
        value = "." * 200
        lines = "".join(f'{{"key":"many/{number:05}","value":"{value}"}}\n' for number in range(5000)).encode()
        self.assertEqual("5000 keys are stored\n", self.read_in(lines))
        self.assertEqual(lines, self.export("many/"))

    def test_a_text_is_taken_as_people_save_it(self):
        self.assertEqual("2 keys are stored\n", self.read_in(
            b'\xef\xbb\xbf\r\n{ "value": "1", "key": "a" }\r\n  \r\n\r\n{"key":"b","value":"2"}'))
        self.assertEqual(b'{"key":"a","value":"1"}\n{"key":"b","value":"2"}\n', self.export())
        self.read_in('{"key":"c","value":"€"}\r\n'.encode("utf-16"))
        self.assertEqual('{"key":"c","value":"€"}\n'.encode(), self.export("c"))

    def test_a_mistake_is_named_with_its_line_and_nothing_is_stored(self):
        good = b'{"key":"a","value":"1"}\n\n'
        for wrong, words in {b'{"key":"b","value":"2"': "not JSON", b'{"key":"b"}': 'lacks "value"',
                             b'{"key":"b","value":2}': "string in quotes",
                             b'{"key":"b","value":"2","flag":1}': '"flag"',
                             b'{"key":"a","value":"2"}': "of line 1 once more", b'{"key":"","value":""}': "is empty",
                             b'{"key":"b","base64":"?"}': "not base64",
                             b'{"key":"b","value":"","flags":-1}': "whole number",
                             b'{"key":"b","value":"","base64":""}': "both"}.items():
            said = self.read_in(good + wrong, 1)
            self.assertIn("line 3: ", said)
            self.assertIn(words, said)
            self.assertIn("Nothing was stored", said)
        self.assertEqual(b"", self.export())
        self.assertIn(b"there is no key that begins with nosuch/", self.cluster.ctl("export", "nosuch/").stderr)

    def test_the_export_of_consul_is_decoded(self):
        """Through `jq -c '.[]'`, the value 5 was once stored as NQ==."""
        entries = [{"key": "a/", "flags": 0, "value": ""}, {"key": "a/b", "flags": 7, "value": "NQ=="},
                   {"key": "a/c", "flags": 0, "value": "/wD+"}]
        whole = json.dumps(entries, indent="\t")
        for text in (whole, "\ufeff" + whole.replace("\n", "\r\n"), "\n".join(map(json.dumps, entries))):
            call(self.leader, "DELETE", "/v1/kv/?recurse")
            self.assertEqual("3 keys are stored\n", self.read_in(text.encode()))
            self.assertEqual(b'{"key":"a/","value":""}\n{"key":"a/b","value":"5","flags":7}\n'
                             b'{"key":"a/c","base64":"/wD+"}\n', self.export())
        self.assertIn('entry 2: "value" is not base64', self.read_in(whole.replace("NQ==", "6").encode(), 1))
        self.assertIn("line 10: it is not JSON", self.read_in(whole.replace("7,", "7").encode(), 1))

    def test_the_json_of_etcdctl_is_decoded_without_leased_keys(self):
        revisions = {"create_revision": 2, "mod_revision": 2, "version": 1}
        entries = [{"key": "L2EvYg==", **revisions, "value": "NQ=="}, {"key": "L2Uv", **revisions},
                   {"key": "bG9jaw==", **revisions, "value": "NQ==", "lease": 7587848943239472389}]
        whole = json.dumps({"header": {"revision": 2}, "kvs": entries, "count": 3})
        for text in (whole, "\n".join(json.dumps(entry, indent=2) for entry in entries)):
            call(self.leader, "DELETE", "/v1/kv/?recurse")
            self.assertIn(b"left out: 1", self.cluster.ctl("import", stdin=text.encode()).stderr)
            self.assertEqual(b'{"key":"/a/b","value":"5"}\n{"key":"/e/","value":""}\n', self.export())
        self.assertEqual("0 keys are stored\n", self.read_in(b'{"header":{"revision":2}}'))
        self.assertIn("--keys-only", self.read_in(json.dumps(entries[1]).encode(), 1))

    def test_a_value_that_may_be_text_or_base64_needs_a_format(self):
        line = b'{"key":"a","flags":0,"value":"dHdv"}'
        self.assertIn("--format", self.read_in(line, 1))
        for name, value in (("consul", b"two"), ("bellwether", b"dHdv")):
            self.cluster.ctl("import", "--format", name, stdin=line)
            self.assertEqual(value, self.cluster.ctl("get", "a").stdout)
        own = b'{"key":"a","value":"NQ==","flags":7}\n'
        self.read_in(own)
        self.assertEqual(own, self.export())

    def test_a_key_that_is_locked_is_left_to_its_holder(self):
        session = json.loads(call(self.leader, "PUT", "/v1/session/create", '{"TTL":"60s"}')[1])["ID"]
        self.put("leader", "web1", f"?acquire={session}")
        done = self.cluster.ctl("import", stdin=b'{"key":"leader","value":"web2"}\n{"key":"limit","value":"5"}\n')
        self.assertEqual((0, b"1 key is stored\n"), (done.returncode, done.stdout))
        self.assertIn(b"1 key is locked and left as it is: leader", done.stderr)
        self.assertEqual(b'{"key":"leader","value":"web1"}\n{"key":"limit","value":"5"}\n', self.export())


class KeysAsTextOfAClosedCluster(SharedClusterTest):
    size = 1

    @classmethod
    def setUpClass(cls):
        cls.access = Access(cls.addClassCleanup).use(cls.addClassCleanup)
        super().setUpClass()

    def test_a_token_for_a_prefix_is_enough(self):
        token = self.access.token_file("billing", "put=billing/")
        text = b'{"key":"billing/a","value":"1"}\n'
        with mock.patch.dict(os.environ):
            del os.environ["BELLWETHER_SECRET"]
            ctl = self.cluster.ctl
            done = ctl("import", "--token", str(token), stdin=text)
            self.assertEqual((0, b"1 key is stored\n"), (done.returncode, done.stdout), done.stderr)
            self.assertEqual(text, ctl("export", "billing/", "--token", str(token)).stdout)
            self.assertEqual(1, ctl("export", "--token", str(token)).returncode)
            self.assertEqual(1, ctl("import", "--token", str(token), stdin=b'{"key":"web/a","value":"1"}').returncode)
