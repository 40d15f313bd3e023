"""Identity providers and buckets behind a company's proxy (docs/internals/logins.md, LI16)."""
import json
import os
import subprocess
import unittest
from unittest import mock

import keycloak
import s3_server
from case import ClusterTest, with_apache_kafka
from closed import Access
from company_network import IP, Company, publish
from harness import browser, processes
from harness.waiting import until
from issuer import Issuer
from logins_page_test import NODE, REALM, TERMINAL, WithKeycloak
from logins_revocation_test import refusal


class ProviderBehindProxy(ClusterTest):
    def test_is_reached_directly_while_that_works_and_otherwise_through_the_proxy(self) -> None:
        company = Company(self)
        Access(self.addCleanup).use(self.addCleanup)
        issuer = Issuer(self.addCleanup, company.tls)
        port, issuer.url = issuer.server.server_port, issuer.url.replace("127.0.0.1", IP)
        publish(self, port)
        issuer.use(self.addCleanup, {"staff": "read"}, ca_file=str(company.certificate))
        jwt = issuer.jwt("ann", "staff")
        with company.variables("wrong"):
            first = self.cluster.add_node()
            until(lambda: not refusal(first, jwt), "a useless proxy does no harm")
            company.block(port)
            second = self.cluster.add_node()
        until(lambda: "of https_proxy, a tunnel is refused with 40" in second.said(), "the log names the proxy")
        self.assertNotIn("node:wrong", second.said())
        with company.variables():
            third = self.cluster.add_node()
        until(lambda: not refusal(third, jwt), "the node has the keys")
        self.assertEqual({f"{IP}:{port}"}, {line.split()[-2] for line in company.log.read_text().splitlines()
                                            if " Request " in line})


@s3_server.needs_s3_server
class BucketBehindProxy(ClusterTest):
    def test_gets_the_backup(self) -> None:
        s3_server.program("garage")
        company = Company(self)
        server = self.enterContext(s3_server.garage())
        publish(self, server.port)
        company.block(server.port)
        flags = ["--bucket", server.url.replace("127.0.0.1", IP), "--bucket-key", Access(self.addCleanup).secret]
        with company.variables(), mock.patch.dict(os.environ, server.environment):
            node = self.cluster.add_node(*flags)
        self.assertEqual(0, self.cluster.ctl("append", "hello").returncode)
        until(lambda: node.status()["bucket"]["current"], "the bucket has every write")
        self.assertIn(f"PUT http://{IP}:{server.port}/acme/", company.log.read_text())


@with_apache_kafka
@unittest.skipUnless(browser.find(), "no Chromium is installed (Debian: chromium)")
class KeycloakBehindProxy(WithKeycloak):
    def agree_in_browser(self, link: str) -> None:
        chromium = browser.Browser(self.cluster.directory)
        self.addCleanup(chromium.close)
        page = chromium.page()
        page.call("Security.setIgnoreCertificateErrors", ignore=True)
        page.open(link)
        page.fill(username="demo", password=self.sh("echo $PASSWORD").strip())
        for button in ("login", "accept"):
            page.use(f"control.name === '{button}'", "control.click()")

    def test_logs_an_operator_in_at_a_terminal_until_the_revocation(self) -> None:
        keycloak.archive()
        company, port = Company(self), processes.free_port()
        self.prepare_realm(f"--https-port={port}", f"--https-certificate-file={company.certificate}",
                           f"--https-certificate-key-file={company.key}")
        publish(self, port)
        company.block(port)
        self.sh(REALM.commands + "kcadm.sh update realms/acme -s accessTokenLifespan=10")
        entry = json.loads(NODE.commands.split("END")[1])["sso"] | {
            "issuer": f"https://{IP}:{port}/realms/acme", "ca_file": str(company.certificate), "leeway": "0s"}
        (logins := self.folder / "logins.json").write_text(json.dumps({"sso": entry}))
        access = Access(self.addCleanup).use(self.addCleanup)
        with company.variables():
            node = self.cluster.add_node("--logins", logins)
        until(lambda: subprocess.run(["curl", "-fsk", "--noproxy", "*", f"https://{node.address}/v1/login"],
                                     capture_output=True).returncode == 0, "the node has discovered Keycloak")
        login, doctor = TERMINAL.commands.splitlines()
        self.sh(f"cp {access.authority} ca.pem; ADDRESS={node.address}; {login} >login.log 2>&1 &")
        self.agree_in_browser(until(lambda: self.attempt("grep -o 'https.*user_code.*' login.log")[1], "it has a link"))
        self.assertIn("logged in as sso:demo", self.sh("wait $!; cat login.log"))
        self.assertIn("problem", self.attempt(doctor)[1])
        self.sh("bellwetherctl lock job --clusterip $ADDRESS -- sleep 12")
        self.sh("sleep 11; bellwetherctl put a 1 --clusterip $ADDRESS")
        self.assertEqual(0, self.cluster.ctl("revoke", "sso:demo").returncode)
        self.assert_refused(doctor, "the login of sso:demo was revoked")
        self.assertIn(f"CONNECT {IP}:{port}", company.log.read_text())
