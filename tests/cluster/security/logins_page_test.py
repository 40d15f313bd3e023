"""Runs the commands and files of docs/logins.md with Keycloak, Kubernetes, Chromium and Kafka's clients."""
import json
import pathlib
import re
import shlex
import shutil
import unittest

import apache_kafka
import conda_forge
import keycloak
from case import with_apache_kafka
from closed import Access
from harness import browser, processes
from harness.waiting import until
from kube_apiserver import ApiServer
from manual_test import TOP, normalized, steps_of
from outgrowing_test import PageTest, needs

PAGE = "docs/logins.md"
TEXT = (TOP / PAGE).read_text()
REALM, NODE, TERMINAL, JAVA, LIBRDKAFKA, PROGRAMS, REVOKE = steps_of(PAGE)
POD_VOLUME = "/var/run/secrets/bellwether"
NODE_VOLUME = "/var/run/secrets/kubernetes.io/serviceaccount"
TOKEN_IN_USE = 'import("./dashboard/session.js").then((session) => session.currentToken())'


def block(language: str) -> str:
    *_, text = re.findall(rf"^```{language}\n(.+?)^```", TEXT, re.M | re.S)
    return str(text)


def replaced(text: str, replacements: dict[str, object]) -> str:
    for old, new in replacements.items():
        assert old in text, f"{PAGE} no longer has {old}"
        text = text.replace(old, str(new))
    return text


def quoted_in_table(heading: str) -> list[str]:
    """Returns the code in the first column of the section's table."""
    section = TEXT.split(f"\n## {heading}\n")[1].split("\n## ")[0]
    return [code for cell in re.findall(r"^\| (.+?) \|", section, re.M) for code in re.findall(r"`(.+?)`", cell)]


class LoginsPage(unittest.TestCase):
    def test_the_refusals_are_those_of_the_sources(self) -> None:
        sources = "".join(path.read_text() for layer in ("login", "access") for path in TOP.glob(f"src/{layer}/*.cpp"))
        messages = quoted_in_table("Why a login is refused")
        self.assertGreater(len(messages), 10)
        self.assertEqual([], [message for message in messages if message not in sources])

    def test_the_fields_are_those_that_a_node_reads(self) -> None:
        source = (TOP / "src/login/providers.cpp").read_text()
        entry, dashboard = (re.findall(r'"(\w+)"', re.findall(rf"{what},\s+{{(.+?)}}", source, re.S)[0])
                            for what in ('"the entry"', r"quoted_name\(field\)"))
        entry.remove("dashboard")
        self.assertCountEqual([*entry, *(f"dashboard.{name}" for name in dashboard)], quoted_in_table("The file"))


class WithKafkaClients(PageTest):
    def add_script(self, name: str, command: str) -> None:
        script = self.folder / "bin" / name
        script.write_text(f'#!/bin/sh\n{command} "$@"\n')
        script.chmod(0o755)

    def add_console_producer(self) -> None:
        """Kafka's scripts are not among its jars. This one only starts a class."""
        java = shlex.join([*apache_kafka.JAVA, "-cp", apache_kafka.class_path(apache_kafka.TOOLS)])
        self.add_script("kafka-console-producer.sh", f"exec {java} $KAFKA_OPTS org.apache.kafka.tools.ConsoleProducer")

    def attempt(self, commands: str) -> tuple[int, str]:
        """The page changes the directory, but the base class looks for its files in the first one."""
        status, output = super().attempt(f'cd "${{PAGE_DIRECTORY:-.}}"\n{commands}\n'
                                         'STATUS=$? PAGE_DIRECTORY=$PWD; cd "$HOME"; return $STATUS')
        return status, output

    def assert_refused(self, commands: str, reason: str) -> None:
        status, output = self.attempt(f"{{ {commands}\n}} 2>&1")
        self.assertIn(reason, output)
        self.assertNotEqual(0, status)


class WithKeycloak(WithKafkaClients):
    def prepare_realm(self, *flags: str) -> None:
        server = self.enterContext(keycloak.running(*flags))
        self.open_shell(KEYCLOAK=server.url, TMPDIR=self.cluster.directory)
        # Java takes the home directory, where kcadm.sh keeps its login, from the user database.
        options = shlex.quote(f"{keycloak.JAVA_OPTIONS} -Duser.home={self.folder}")
        self.add_script("kcadm.sh", f"KC_OPTS={options} exec {server.programs}/kcadm.sh")
        self.sh(f"kcadm.sh config credentials --server $KEYCLOAK --realm master --user {keycloak.ADMIN} "
                f"--password {keycloak.ADMIN} && kcadm.sh create realms -s realm=acme -s enabled=true")


@with_apache_kafka
@needs("kcat", "jq", "micromamba")
@unittest.skipUnless(browser.find(), "no Chromium is installed (Debian: chromium)")
class LoginsByKeycloak(WithKeycloak):
    """One test follows the whole page, because Keycloak takes long to start."""

    def prepare_reader(self) -> None:
        self.prepare_realm()
        self.add_console_producer()
        self.add_script("kcat", f"LD_PRELOAD={conda_forge.library('librdkafka.so.1')} exec {shutil.which('kcat')}")

    def log_in_to_the_dashboard(self, address: str) -> browser.Page:
        chromium = browser.Browser(self.cluster.directory)
        self.addCleanup(chromium.close)
        page = chromium.page()
        page.call("Security.setIgnoreCertificateErrors", ignore=True)
        page.open(f"{address}#/topics/orders")
        page.click("Log in with sso")
        page.fill(username="demo", password=self.sh("echo $PASSWORD").strip())
        page.use("control.name === 'login'", "control.click()")
        until(lambda: "from librdkafka" in page.text("#messages"), "the dashboard shows the topic")
        self.assertEqual(("sso:demo <demo@example.com (not verified)>", f"{address}#/topics/orders"),
                         (page.text("#account-name"), page.value("location.href")))
        return page

    def check_renewal(self, page: browser.Page) -> None:
        """Keycloak's tokens last for 300 s. The page's clock skips most of that."""
        skip = "{ const now = Date.now; Date.now = () => now() + 250_000; }"
        first = page.value(TOKEN_IN_USE)
        page.value(skip)
        until(lambda: page.value(TOKEN_IN_USE) not in (first, ""), "the page has renewed its login")
        self.sh("kcadm.sh create logout-all -r acme")
        page.value(skip + "; dispatchEvent(new Event('hashchange'))")
        failure = 'import("./dashboard/session.js").then((session) => session.loginFailure())'
        self.assertIn("invalid_grant", until(lambda: page.value(failure), "Keycloak has refused a renewal"))

    def check_trap_of_the_audience(self) -> None:
        self.sh("kcadm.sh create clients -r acme -s clientId=other -s secret=$CLIENT_SECRET "
                "-s serviceAccountsEnabled=true")
        self.assert_refused(replaced(PROGRAMS.commands, {"user=billing": "user=other"}), 'aud is "account"')

    def test_leads_from_an_empty_realm_to_the_dashboard_and_to_producers(self) -> None:
        self.prepare_reader()
        port = processes.free_port()
        for step in (REALM, NODE):
            self.sh(replaced(step.commands, {"18001": port}))
        for step in (JAVA, LIBRDKAFKA):
            self.sh(step.commands)
        self.assertEqual(normalized(PROGRAMS.output), normalized(self.sh(PROGRAMS.commands)))
        self.check_renewal(self.log_in_to_the_dashboard(f"https://127.0.0.1:{port}/"))
        self.check_trap_of_the_audience()
        self.assertIn("sso:service-account-billing",
                      self.sh("bellwetherctl tokens --secret cluster.secret --clusterip $ADDRESS"))
        self.sh(REVOKE.commands)
        self.assert_refused(PROGRAMS.commands, "the login of sso:service-account-billing was revoked")
        self.sh(f"{REVOKE.commands.strip()} --undo")
        self.assertEqual(normalized(PROGRAMS.output), normalized(self.sh(PROGRAMS.commands)))
        self.assertNotIn("eyJ", self.sh("cat demo.log"))


@with_apache_kafka
@unittest.skipUnless(conda_forge.can_provide("kube-apiserver"), "neither kube-apiserver nor micromamba is installed")
class LoginsByKubernetes(WithKafkaClients):
    def mount_volumes(self, kubernetes: ApiServer) -> None:
        """Creates the page's pod, and writes the files that a kubelet would give to it and to a node's pod."""
        kubernetes.create_account("shop", "checkout")
        pod = kubernetes.create("namespaces/shop/pods", block("yaml"))
        [source] = pod["spec"]["volumes"][0]["projected"]["sources"]
        wanted = source["serviceAccountToken"]
        self.assertEqual(POD_VOLUME, pod["spec"]["containers"][0]["volumeMounts"][0]["mountPath"])
        kubernetes.create_account("bellwether", "default")
        for folder in (self.pod_volume, self.node_volume):
            folder.mkdir()
        (self.pod_volume / wanted["path"]).write_text(kubernetes.token(
            "shop", "checkout", audiences=[wanted["audience"]], expirationSeconds=wanted["expirationSeconds"],
            boundObjectRef={"apiVersion": "v1", "kind": "Pod", "name": "checkout"}))
        (self.node_volume / "token").write_text(kubernetes.token("bellwether", "default"))
        shutil.copy(kubernetes.authority, self.node_volume / "ca.crt")

    def write_logins(self, text: str) -> pathlib.Path:
        path = self.cluster.directory / "logins.json"
        path.write_text(text)
        return path

    def append_with(self, token: pathlib.Path, message: str) -> str:
        return f"bellwetherctl append --topic orders {message} --token {token} --ca ca.pem --clusterip $ADDRESS"

    def test_a_pod_produces_with_the_token_of_its_service_account(self) -> None:
        self.pod_volume, self.node_volume = self.cluster.directory / "pod", self.cluster.directory / "own"
        kubernetes = ApiServer(self.cluster.directory / "kubernetes", self.addCleanup)
        self.mount_volumes(kubernetes)
        logins = replaced(block("json"), {"https://kubernetes.default.svc/": f"{kubernetes.url}/",
                                          NODE_VOLUME: self.node_volume})
        access = Access(self.addCleanup).use(self.addCleanup)
        node = self.cluster.add_node("--logins", self.write_logins(logins))
        self.open_shell(ADDRESS=node.address)
        shutil.copy(access.authority, self.folder)
        self.add_console_producer()
        token = self.pod_volume / "token"

        self.sh(self.append_with(token, "first"))
        self.sh(replaced(JAVA.commands, {"$ISSUER/protocol/openid-connect/token": f"file:{token}",
                                         'clientId="billing" clientSecret="$CLIENT_SECRET"': ""}))
        self.assertIn(b"k8s:system:serviceaccount:shop:checkout", self.ctl("tokens"))
        self.assert_refused(self.append_with(self.node_volume / "token", "refused"), "the JWT's aud is")
        foreign = self.folder / "foreign"
        foreign.write_text(kubernetes.token("bellwether", "default", audiences=["bellwether"]))
        self.assert_refused(self.append_with(foreign, "refused"), '/kubernetes.io/namespace is "bellwether"')

        (self.cluster.directory / "keys.json").write_bytes(kubernetes.request("GET", "/openid/v1/jwks"))
        kubernetes.stop()
        elsewhere = {name: value for name, value in json.loads(logins)["k8s"].items() if not name.endswith("_file")}
        elsewhere["keys"] = "keys.json"
        for message, text in (("outage", logins), ("elsewhere", json.dumps({"k8s": elsewhere}))):
            node.stop()
            self.write_logins(text)
            node.start()
            self.cluster.wait_until_serving()
            self.sh(self.append_with(token, message))
        self.assertEqual(b"first\nfrom Java\noutage\nelsewhere\n", self.ctl("tail", "--topic", "orders"))
