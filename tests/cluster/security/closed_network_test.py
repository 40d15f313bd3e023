"""A secured cluster of three machines, as docs/security.md starts it, and the clients of docs/secure-clients.md."""
import os
import shutil
import subprocess
import unittest

from case import ClusterTest, programs
from closed import Access
from harness import network, packets
from harness.waiting import until

import metrics_test
import store_test


class ClosedNetwork(ClusterTest):
    def setUp(self):
        reason = network.why_not()
        if reason:
            raise unittest.SkipTest(reason)
        self.access = Access(self.addCleanup).use(self.addCleanup)
        self.cluster = network.NetworkCluster(programs())
        self.addCleanup(self.cluster.close)
        self.first, *_ = self.cluster.start(3)
        self.cluster.wait_until_whole(3)

    def typed(self, line):
        """At a shell, in the folder of the secret, by somebody who has set nothing before."""
        environment = {"PATH": f"{programs().resolve()}:{os.environ['PATH']}", "HOME": str(self.access.folder)}
        done = subprocess.run(["bash", "-c", line], cwd=self.access.folder, env=environment, capture_output=True,
                              text=True, timeout=60)
        self.assertEqual(0, done.returncode, done.stderr)
        return done.stdout

    def test_serves_each_program_as_the_page_says(self):
        at = self.first.address
        self.typed("bellwetherctl token billing append put=billing/ --secret cluster.secret > billing.token")
        self.typed("bellwetherctl token prometheus --secret cluster.secret > prometheus.token")
        self.typed("bellwetherctl authority --secret cluster.secret > ca.pem")
        self.typed(f"echo one | bellwether-producer --stdin --clusterip {at} --token billing.token")
        self.typed(f"curl --fail -sS --cacert ca.pem -K- -d two https://{at}/v1/messages "
                   '<<<"oauth2-bearer=$(cat billing.token)"')
        self.assertEqual([b"one", b"two"], packets.tail(at))
        query = metrics_test.start_prometheus(self, {
            "scheme": "https", "tls_config": {"ca_file": str(self.access.authority)},
            "authorization": {"credentials_file": str(self.access.folder / "prometheus.token")},
            "static_configs": [{"targets": [at]}]})
        until(lambda: query("up") == {at: 1}, "Prometheus scrapes it")

    @unittest.skipUnless(shutil.which("etcdctl"), "etcdctl is not installed (Debian: etcd-client)")
    def test_serves_etcdctl(self):
        token = self.access.token("billing", "put=billing/")

        def ask(*arguments):
            command = ["env", "ETCDCTL_API=3", "etcdctl", "--endpoints", f"https://{self.first.address}",
                       "--cacert", self.access.authority, *arguments]
            done = subprocess.run(command, capture_output=True, text=True, timeout=60)
            return done.stdout + done.stderr
        self.assertEqual("OK\n", ask("--user", f"any:{token}", "put", "billing/limit", "5"))
        self.assertIn("etcdserver: permission denied", ask("--user", f"any:{token}", "put", "other", "5"))
        self.assertIn("authentication failed", ask("--user", "any:wrong", "get", "billing/limit"))
        self.assertIn("etcdserver: user name is empty", ask("put", "billing/limit", "5"))

    def test_serves_consul_s_client_for_python(self):
        if subprocess.run([store_test.PYTHON, "-c", "import consul"], stderr=subprocess.DEVNULL).returncode != 0:
            self.skipTest("python3-consul is not installed")
        host, port = self.first.address.split(":")
        token = self.access.token("billing", "put=billing/")
        program = ("import consul\n"
                   f"kv = consul.Consul('{host}', {port}, scheme='https', verify='{self.access.authority}',\n"
                   f"                   token='{token}').kv\n"
                   "assert kv.put('billing/limit', '5')\n"
                   "print(kv.get('billing/limit')[1]['Value'])\n"
                   "try:\n    kv.put('other', '5')\nexcept consul.ACLPermissionDenied:\n    print('denied')\n")
        done = subprocess.run([store_test.PYTHON, "-c", program], capture_output=True, text=True, timeout=60)
        self.assertEqual(["b'5'", "denied"], done.stdout.split(), done.stderr)
