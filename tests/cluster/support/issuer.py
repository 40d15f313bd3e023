"""A mock OpenID Connect provider on loopback. The program openssl makes its keys and signatures."""
import base64
import http.server
import json
import os
import pathlib
import subprocess
import tempfile
import threading
import time
import urllib.parse
from unittest import mock

AUDIENCE = "bellwether"


def base64url(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


def openssl(*arguments, stdin=None):
    return subprocess.run(["openssl", *arguments], input=stdin, capture_output=True, check=True, timeout=60).stdout


class Key:
    def __init__(self, folder, kid):
        self.kid = kid
        self.file = folder / f"{kid}.pem"
        openssl("genpkey", "-algorithm", "RSA", "-pkeyopt", "rsa_keygen_bits:2048", "-out", self.file)
        modulus = openssl("rsa", "-in", self.file, "-noout", "-modulus").decode().strip().removeprefix("Modulus=")
        self.jwk = {"kty": "RSA", "kid": kid, "use": "sig", "alg": "RS256",
                    "n": base64url(bytes.fromhex(modulus)), "e": "AQAB"}

    def sign(self, claims):
        signed = ".".join(base64url(json.dumps(part).encode()) for part in ({"alg": "RS256", "kid": self.kid}, claims))
        return f"{signed}.{base64url(openssl('dgst', '-sha256', '-sign', self.file, stdin=signed.encode()))}"


class Issuer:
    """Serves discovery and `keys`. `mode` is "up", "hangs" or "web page".

    `routes` maps further paths, such as /token and /authorize, to functions. Each takes the fields of the query or
    the form, and returns the status and a JSON value, or 302 and a location."""

    def __init__(self, add_cleanup, tls=None):
        folder = tempfile.TemporaryDirectory(prefix="bellwether-issuer-")
        add_cleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)
        self.logins = self.folder / "logins.json"
        self.keys = [Key(self.folder, "key-1")]
        self.mode = "up"
        self.requests = []
        self.routes = {"/.well-known/openid-configuration": self.discovery,
                       "/keys": lambda _: (200, {"keys": [key.jwk for key in self.keys]})}
        self.closed = threading.Event()
        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.server.issuer = self
        if tls:
            self.server.socket = tls.wrap_socket(self.server.socket, server_side=True)
        self.url = f"http{'s' if tls else ''}://127.0.0.1:{self.server.server_port}"
        threading.Thread(target=self.server.serve_forever, args=(0.05,), daemon=True).start()
        add_cleanup(self.close)

    def close(self):
        self.closed.set()
        self.server.shutdown()
        self.server.server_close()

    def discovery(self, _):
        return 200, {"issuer": self.url, "jwks_uri": f"{self.url}/keys",
                     "authorization_endpoint": f"{self.url}/authorize", "token_endpoint": f"{self.url}/token",
                     "device_authorization_endpoint": f"{self.url}/device"}

    def jwt(self, subject, *groups, seconds=600, key=None, **claims):
        """Returns a JWT of the newest key, whose client is named sso:SUBJECT."""
        now = time.time()
        return (key or self.keys[-1]).sign({"iss": self.url, "aud": AUDIENCE, "sub": subject, "groups": groups,
                                            "iat": int(now), "exp": round(now + seconds, 3), **claims})

    def write_logins(self, groups, **fields):
        """Writes the file for --logins, with one rule for each group and its permissions. There is no leeway."""
        rules = [{"if": {"groups": group}, "allow": allow} for group, allow in groups.items()]
        draft = self.logins.with_suffix(".new")
        entry = {"issuer": self.url, "audience": [AUDIENCE], "leeway": "0s", "rules": rules, **fields}
        draft.write_text(json.dumps({"sso": entry}))
        draft.replace(self.logins)
        return self.logins

    def use(self, add_cleanup, groups, **fields):
        """Every node that is started from now on accepts this provider's JWTs. It also needs closed.Access.use()."""
        patch = mock.patch.dict(os.environ, BELLWETHER_LOGINS=str(self.write_logins(groups, **fields)))
        patch.start()
        add_cleanup(patch.stop)
        return self


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        issuer = self.server.issuer
        target = urllib.parse.urlsplit(self.path)
        form = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        issuer.requests.append((target.path, self.headers))
        if issuer.mode == "hangs":
            issuer.closed.wait()
        elif issuer.mode == "web page":
            self.respond(200, "<html>Down for maintenance</html>", {"Content-Type": "text/html"})
        else:
            route = issuer.routes.get(target.path, lambda _: (404, {}))
            status, value = route(dict(urllib.parse.parse_qsl(form or target.query)))
            headers = {"Location": value} if status == 302 else {"Content-Type": "application/json"}
            self.respond(status, json.dumps(value), headers)

    do_POST = do_GET

    def respond(self, status, text, headers):
        self.send_response(status)
        for name, value in {**headers, "Content-Length": len(text.encode())}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(text.encode())

    def log_message(self, *_):
        pass
