"""Mocks of the three sources of a role's key, and of a bucket that accepts only their current keys."""
import ctypes
import datetime
import hashlib
import hmac
import html
import json
import pathlib
import re
import secrets
import socket
import ssl
import subprocess
import threading
import urllib.parse
from collections.abc import Callable

from company_network import IP
from harness import network
from mock_routes import Handler, MockBucket, MockServer, Response

ROLE_ARN = "arn:aws:iam::123456789012:role/backup"
ROLES_PATH = "/latest/meta-data/iam/security-credentials/"
Key = dict[str, str]


def enter_network_without_routes() -> None:
    """Leaves this thread and its children only loopback. That also gets IP, because 127.0.0.1 is never proxied."""
    if ctypes.CDLL(None, use_errno=True).unshare(network.CLONE_NEWNET) != 0:
        raise OSError(ctypes.get_errno(), "unshare")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    subprocess.run(["ip", "address", "add", f"{IP}/32", "dev", "lo"], check=True)
    assert not subprocess.check_output(["ip", "route"])


def s3_error(status: int, code: str, message: str = "") -> Response:
    return status, f"<Error><Code>{code}</Code><Message>{message}</Message></Error>".encode()


def signature_of(request: Handler, scope: str, signed_names: str, secret: str) -> str:
    """Follows the IAM User Guide, "Create a signed AWS API request"."""
    path, _, query = request.path.partition("?")
    canonical = "\n".join([request.command, path, "&".join(sorted(query.split("&"))),
                           "".join(f"{name}:{request.headers[name]}\n" for name in signed_names.split(";")),
                           signed_names, request.headers["x-amz-content-sha256"]])
    text = f"AWS4-HMAC-SHA256\n{request.headers['x-amz-date']}\n{scope}\n"
    key = f"AWS4{secret}".encode()
    for part in (*scope.split("/"), text + hashlib.sha256(canonical.encode()).hexdigest()):
        key = hmac.digest(key, part.encode(), "sha256")
    return key.hex()


class RoleBucket(MockBucket):
    """Checks each request's signature and session token."""

    def __init__(self) -> None:
        self.keys: dict[str, Key] = {}
        self.expired: set[str] = set()
        self.refusals = 0
        self.on_request: Callable[[Handler], None] = lambda request: None
        super().__init__(None)

    def new_key(self) -> Key:
        # The secrets are short, so that a program cannot tell them by their length.
        key = {"AccessKeyId": f"ASIA{secrets.token_hex(8).upper()}", "SecretAccessKey": f"s/{secrets.token_hex(8)}",
               "Token": f"t+/{secrets.token_hex(8)}=="}
        self.keys[key["AccessKeyId"]] = key
        return key

    def expire_keys(self) -> None:
        self.expired |= set(self.keys)

    def respond(self, request: Handler, body: bytes) -> Response | None:
        self.on_request(request)
        key_id, scope, names, signature = re.findall(r"Credential=(\w+)/(.+), ?SignedHeaders=(.+), ?Signature=(.+)",
                                                     request.headers["Authorization"])[0]
        if not (key := self.keys.get(key_id)) or request.headers["x-amz-security-token"] != key["Token"]:
            return s3_error(403, "InvalidAccessKeyId")
        if "x-amz-security-token" not in names or signature != signature_of(request, scope, names,
                                                                            key["SecretAccessKey"]):
            return s3_error(403, "SignatureDoesNotMatch")
        if key_id in self.expired:
            self.refusals += 1
            return s3_error(400, "ExpiredToken", f"The token {key['Token']} has expired.")
        return super().respond(request, body)


class MockSource(MockServer):
    """Gives out a key for each proper request. A refusal repeats the request's token."""

    def __init__(self, ip: str, port: int, folder: pathlib.Path, new_key: Callable[[], Key],
                 tls: ssl.SSLContext | None = None) -> None:
        self.url, self.tls, self.new_key = f"http{'s' if tls else ''}://{ip}:{port}", tls, new_key
        self.token_file = folder / f"token-{port}"
        self.tokens: list[str] = []
        self.rotate_token()
        self.requests = self.fetches = 0
        self.own_response: Response | None = None
        # While this event is clear, requests get no response.
        self.speaks = threading.Event()
        self.speaks.set()
        super().__init__(ip, port)

    def rotate_token(self) -> None:
        """Replaces a symbolic link, as the kubelet does. The former token is no longer valid."""
        token = f"w+&={secrets.token_hex(8)}"
        (file := self.token_file.with_suffix(f".{len(self.tokens)}")).write_text(token)
        (link := self.token_file.with_suffix(".new")).symlink_to(file)
        link.replace(self.token_file)
        self.tokens.append(token)

    def close(self) -> None:
        self.speaks.set()
        super().close()

    def accept(self, connection: socket.socket, client_ip: str) -> socket.socket | None:
        return self.tls.wrap_socket(connection, server_side=True) if self.tls else connection

    def respond(self, request: Handler, body: bytes) -> Response | None:
        self.requests += 1
        self.speaks.wait()
        return self.own_response or self.serve(request, body)

    def issue_key(self) -> Key:
        self.fetches += 1
        expiry = datetime.datetime.now(datetime.UTC) + datetime.timedelta(hours=1)
        return self.new_key() | {"Expiration": f"{expiry:%Y-%m-%dT%H:%M:%SZ}"}

    def variables(self) -> dict[str, str]:
        """Returns the environment variables that choose this source."""
        raise NotImplementedError

    def serve(self, request: Handler, body: bytes) -> Response:
        raise NotImplementedError


class MockSts(MockSource):
    def variables(self) -> dict[str, str]:
        return {"AWS_WEB_IDENTITY_TOKEN_FILE": str(self.token_file), "AWS_ROLE_ARN": ROLE_ARN,
                "AWS_ENDPOINT_URL_STS": self.url}

    def serve(self, request: Handler, body: bytes) -> Response:
        form = dict(urllib.parse.parse_qsl(body.decode()))
        is_proper = (request.command == "POST" and "Authorization" not in request.headers
                     and request.headers.get_content_type() == "application/x-www-form-urlencoded"
                     and re.fullmatch(r"[\w+=,.@-]{2,64}", form.pop("RoleSessionName", "")))
        if not is_proper or form != {"Action": "AssumeRoleWithWebIdentity", "Version": "2011-06-15",
                                     "RoleArn": ROLE_ARN, "WebIdentityToken": self.tokens[-1]}:
            error = s3_error(400, "InvalidIdentityToken", html.escape(form.get("WebIdentityToken", "")))[1]
            return 400, b"<ErrorResponse>" + error + b"</ErrorResponse>"
        key = self.issue_key()
        key["SessionToken"] = key.pop("Token")
        fields = "".join(f"<{name}>{value}</{name}>\n" for name, value in key.items())
        return 200, ('<AssumeRoleWithWebIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/">'
                     f"<AssumeRoleWithWebIdentityResult><Credentials>{fields}</Credentials>"
                     "</AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>").encode()


class MockContainerAgent(MockSource):
    PATH = "/v2/credentials/0d1e-task"

    def variables(self) -> dict[str, str]:
        return {"AWS_CONTAINER_CREDENTIALS_FULL_URI": self.url + self.PATH,
                "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": str(self.token_file)}

    def serve(self, request: Handler, body: bytes) -> Response:
        token = request.headers.get("Authorization", "")
        if (request.command, request.path, token) != ("GET", self.PATH, self.tokens[-1]):
            message = f"{token.removeprefix('Bearer ')} at {request.path}"
            return 401, json.dumps({"code": "InvalidIdentityToken", "message": message}).encode()
        return 200, json.dumps(self.issue_key() | {"RoleArn": ROLE_ARN}).encode()


class MockInstance(MockSource):
    """Knows only IMDSv2."""

    def variables(self) -> dict[str, str]:
        return {"AWS_EC2_METADATA_SERVICE_ENDPOINT": self.url + "/"}

    def serve(self, request: Handler, body: bytes) -> Response:
        if (request.command, request.path) == ("PUT", "/latest/api/token"):
            seconds = int(request.headers.get("X-aws-ec2-metadata-token-ttl-seconds", 0))
            is_proper = request.headers["Content-Length"] == "0" and 1 <= seconds <= 21600
            return (200, self.tokens[-1].encode()) if is_proper else (400, b"")
        if request.command != "GET" or request.headers["X-aws-ec2-metadata-token"] != self.tokens[-1]:
            return 401, b""
        if request.path == ROLES_PATH:
            return 200, b"backup+role@acme"
        if request.path == ROLES_PATH + "backup+role@acme":
            return 200, json.dumps({"Code": "Success", "Type": "AWS-HMAC"} | self.issue_key(), indent=2).encode()
        return 404, b""
