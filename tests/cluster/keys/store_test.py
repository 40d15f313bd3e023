"""The key-value store, as its clients see it: any member, leaders that die, and Consul's own client."""
import base64
import http.client
import signal
import subprocess
import threading

from case import ClusterTest, SharedClusterTest
from harness.curl import curl, curl_command
from harness.waiting import until

PYTHON = "/usr/bin/python3"  # Debian's, which finds Debian's modules


def call(node, method, path, body=None):
    """The status and the body of one request on a connection of its own."""
    connection = http.client.HTTPConnection("127.0.0.1", node.port, timeout=30)
    try:
        connection.request(method, path, body)
        answer = connection.getresponse()
        return answer.status, answer.read().decode()
    finally:
        connection.close()


class StoreOfThree(SharedClusterTest):
    def test_every_member_reads_at_once_what_any_of_them_wrote(self):
        for turn, node in enumerate(self.cluster.nodes * 3):
            self.assertEqual((200, "true"), call(node, "PUT", "/v1/kv/turn", str(turn)))
            for reader in self.cluster.nodes:
                self.assertEqual((200, str(turn)), call(reader, "GET", "/v1/kv/turn?raw"))

    def test_a_stale_read_shows_what_its_member_has_answered(self):
        """A follower answered a put 2 ms before it had run it, so most stale reads missed the own write."""
        for turn in range(50):
            self.assertEqual((200, "true"), call(self.followers[0], "PUT", "/v1/kv/own", str(turn)))
            self.assertEqual((200, str(turn)), call(self.followers[0], "GET", "/v1/kv/own?raw&stale"))

    def test_bellwetherctl_reads_and_writes_it(self):
        ctl = self.cluster.ctl
        self.assertEqual(0, ctl("put", "ctl/a b", "1").returncode)
        self.assertEqual(0, ctl("put", "ctl/c", "-", stdin=b"two\nlines\0").returncode)
        self.assertEqual(b"two\nlines\0", ctl("get", "ctl/c").stdout)
        self.assertEqual(b"ctl/a b\nctl/c\n", ctl("keys", "ctl/").stdout)
        self.assertEqual(0, ctl("delete", "--recurse", "ctl/").returncode)
        gone = ctl("get", "ctl/c")
        self.assertEqual((1, b"bellwetherctl: there is no key ctl/c\n"), (gone.returncode, gone.stderr))

    def test_bellwetherctl_follows_a_key(self):
        self.cluster.ctl("put", "watched", "one")
        command = [self.cluster.program("bellwetherctl"), "watch", "watched", "--clusterip", self.followers[0].address]
        watching = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.addCleanup(watching.communicate)
        self.addCleanup(watching.kill)
        self.assertEqual("one\n", watching.stdout.readline())
        self.cluster.ctl("put", "other", "1")
        self.cluster.ctl("put", "watched", "two")
        self.assertEqual("two\n", watching.stdout.readline())
        self.cluster.ctl("delete", "watched")
        self.assertIn("there is no key watched", watching.stderr.readline())

    def watch(self, *arguments):
        command = [self.cluster.program("bellwetherctl"), "watch", "--clusterip", self.followers[0].address, *arguments]
        watching = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.addCleanup(watching.communicate)
        self.addCleanup(watching.kill)
        return watching.stdout

    def test_bellwetherctl_follows_the_keys_below_a_prefix(self):
        self.cluster.ctl("put", "below/a", "1")
        changes = self.watch("below/", "--recurse")
        self.assertEqual('{"key":"below/a","value":"1"}\n', changes.readline())
        self.cluster.ctl("put", "beside", "1")
        self.cluster.ctl("put", "below/b", "2")
        self.assertEqual('{"key":"below/b","value":"2"}\n', changes.readline())
        self.cluster.ctl("delete", "below/a")
        self.assertEqual('{"key":"below/a","deleted":true}\n', changes.readline())

    def test_bellwetherctl_follows_a_key_as_json(self):
        records = self.watch("as-json", "--json")
        self.assertEqual("null\n", records.readline())
        self.cluster.ctl("put", "as-json", "1")
        self.assertIn('"Key":"as-json"', records.readline())

    def test_bellwetherctl_runs_a_command_at_each_change_of_a_key(self):
        self.cluster.ctl("put", "handed-on", "one")
        said = self.watch("handed-on", "--", "sh", "-c", 'echo "got $(cat)"; exit 1')
        self.assertEqual("got one\n", said.readline())
        self.cluster.ctl("put", "handed-on", "two")
        self.assertEqual("got two\n", said.readline())

    def test_a_query_waits_over_a_change_of_the_leader(self):
        reader, writer = self.followers
        call(writer, "PUT", "/v1/kv/waited-for", "1")
        index = curl(reader, "/v1/kv/waited-for").headers["x-consul-index"]
        answers = []

        def wait():
            answers.append(call(reader, "GET", f"/v1/kv/waited-for?raw&wait=60s&index={index}"))
        waiting = threading.Thread(target=wait)
        waiting.start()
        until(lambda: "bellwether_store_watches 1" in curl(reader, "/metrics").body.decode(), "the query waits")
        self.leader.kill()
        until(lambda: call(writer, "PUT", "/v1/kv/waited-for", "2") == (200, "true"), "another one leads")
        waiting.join(30)
        self.assertEqual([(200, "2")], answers)
        self.leader.start()

    def test_a_member_that_stops_answers_what_waits(self):
        node = self.followers[0]
        call(node, "PUT", "/v1/kv/waits", "1")
        index = curl(node, "/v1/kv/waits").headers["x-consul-index"]
        query = curl_command(node, f"/v1/kv/waits?raw&wait=60s&index={index}")
        waiting = subprocess.Popen(query, stdout=subprocess.PIPE)
        self.addCleanup(waiting.communicate)
        until(lambda: "bellwether_store_watches 1" in curl(node, "/metrics").body.decode(), "the query waits")
        node.signal(signal.SIGTERM)
        self.assertIn(b"200 OK", waiting.stdout.read())
        self.assertEqual(0, waiting.wait(60))
        node.wait_for_exit()
        node.start()

    def test_consuls_own_client_finds_what_it_expects(self):
        program = (
            "import sys, consul\n"
            "kv = consul.Consul(port=int(sys.argv[1])).kv\n"
            "assert kv.get('python/none') == (kv.get('python/none')[0], None)\n"
            "assert kv.put('python/a', 'one', flags=7) and kv.put('python/b', 'two')\n"
            "index, entry = kv.get('python/a')\n"
            "assert (entry['Value'], entry['Flags']) == (b'one', 7), entry\n"
            "assert not kv.put('python/a', 'x', cas=1) and kv.put('python/a', 'x', cas=entry['ModifyIndex'])\n"
            "assert kv.get('python/a', index=index, wait='10s')[1]['Value'] == b'x'\n"
            "assert kv.get('python/', keys=True)[1] == ['python/a', 'python/b']\n"
            "assert len(kv.get('python/', recurse=True)[1]) == 2\n"
            "assert kv.delete('python/', recurse=True) and kv.get('python/a')[1] is None\n"
            "client = consul.Consul(port=int(sys.argv[1]))\n"
            "assert client.status.leader()\n"
            "own = client.session.create(name='x', ttl=10, lock_delay=0)\n"
            "assert kv.put('python/lock', 'me', acquire=own)\n"
            "assert kv.get('python/lock')[1]['Session'] == own\n"
            "assert client.session.renew(own)['TTL'] == '10s'\n"
            "assert not kv.put('python/lock', 'you', acquire=client.session.create())\n"
            "assert kv.put('python/lock', '', release=own) and client.session.destroy(own)\n"
            "assert client.session.info(own)[1] is None and kv.delete('python/lock')\n")
        if subprocess.run([PYTHON, "-c", "import consul"], stderr=subprocess.DEVNULL).returncode != 0:
            self.skipTest("Debian's python3-consul is not installed; tools/setup --all brings it")
        for node in self.cluster.nodes:
            done = subprocess.run([PYTHON, "-c", program, str(node.port)], capture_output=True, timeout=60, text=True)
            self.assertEqual((0, ""), (done.returncode, done.stderr))


class StoreAndDeath(ClusterTest):
    def test_each_change_is_made_once_whoever_dies(self):
        """Each key is created once. A change that were made twice would find its key there and say `false`."""
        self.cluster.start(3)
        self.cluster.wait_until_whole()
        created, doubled, stopped = [set() for _ in range(4)], [], threading.Event()

        def write(writer):
            number = 0
            while not stopped.is_set():
                number += 1
                node = self.cluster.nodes[(writer + number) % 3]
                try:
                    status, body = call(node, "PUT", f"/v1/kv/{writer}/{number}?cas=0", f"{writer}-{number}")
                except OSError:  # this member itself was killed: nobody says what became of the change
                    continue
                if (status, body) == (200, "true"):
                    created[writer].add(number)
                elif status == 200:
                    doubled.append((writer, number))
        writers = [threading.Thread(target=write, args=(writer,)) for writer in range(len(created))]
        for writer in writers:
            writer.start()
        for _ in range(3):
            before = sum(map(len, created))
            until(lambda: sum(map(len, created)) > before + 100, "changes go on")
            leader = self.cluster.wait_for_leader()
            leader.kill()
            until(lambda: self.cluster.wait_for_leader() is not leader, "another one leads")
            leader.start()
        stopped.set()
        for writer in writers:
            writer.join()
        self.cluster.wait_until_whole()
        self.assertEqual([], doubled)
        for node in self.cluster.nodes:
            for writer, numbers in enumerate(created):
                entries = curl(node, f"/v1/kv/{writer}/?recurse").json()
                found = {int(entry["Key"].split("/")[1]): base64.b64decode(entry["Value"]).decode()
                         for entry in entries}
                self.assertEqual(set(), numbers - set(found), f"{node.name} lacks changes that were answered")
                self.assertEqual({f"{writer}-{number}" for number in found}, set(found.values()))

    def test_outlives_a_restart_of_all(self):
        self.cluster.start(3)
        self.cluster.wait_until_whole()
        for number in range(50):
            node = self.cluster.nodes[number % 3]
            self.assertEqual((200, "true"), call(node, "PUT", f"/v1/kv/{number}", str(number)))
        self.assertEqual(0, self.cluster.ctl("snapshot").returncode)  # one of them begins at a checkpoint
        for node in self.cluster.nodes:
            node.kill()
        for node in self.cluster.nodes:
            node.start()
        self.cluster.wait_until_whole()
        for node in self.cluster.nodes:
            entries = curl(node, "/v1/kv/?recurse").json()
            self.assertEqual({str(number): str(number) for number in range(50)},
                             {entry["Key"]: base64.b64decode(entry["Value"]).decode() for entry in entries})
            self.assertEqual("51", curl(node, "/v1/kv/49").headers["x-consul-index"])


class KeyWithoutALeader(ClusterTest):
    def test_is_read_by_the_flag_that_the_refusal_names(self):
        self.cluster.start(2)
        self.cluster.wait_until_whole(2)
        self.assertEqual(0, self.cluster.ctl("put", "limit", "5").returncode)
        self.assertEqual(b"5", self.cluster.ctl("get", "limit").stdout)
        self.cluster.nodes[1].kill()
        until(lambda: b"a stale read by --stale" in self.cluster.ctl("get", "limit").stderr, "the flag is named")
        self.assertEqual(b"5", self.cluster.ctl("get", "limit", "--stale").stdout)
