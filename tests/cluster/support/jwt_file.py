"""A token file whose short-lived JWT a thread keeps renewing, as the kubelet does for a pod."""
import threading
import time

from harness.waiting import until


class JwtFile:
    """The client is sso:app, in the group `team`. `flags` let a program log in with the file."""

    def __init__(self, add_cleanup, issuer, access, lifetime_s=4):
        self.issuer, self.lifetime_s = issuer, lifetime_s
        self.path = access.folder / "renewed.jwt"
        self.flags = "--token", self.path, "--ca", access.authority
        self.renew()
        add_cleanup(self.stop)

    def write(self):
        jwt = self.issuer.jwt("app", "team", seconds=self.lifetime_s)
        self.expired_by = time.time() + self.lifetime_s
        draft = self.path.with_suffix(".new")
        draft.write_text(jwt + "\n")
        draft.replace(self.path)

    def renew(self):
        def keep_renewing():
            while not self.stopped.wait(self.lifetime_s / 8):
                self.write()

        self.write()
        self.stopped = threading.Event()
        self.thread = threading.Thread(target=keep_renewing)
        self.thread.start()

    def stop(self):
        self.stopped.set()
        self.thread.join()

    def outlive(self, meanwhile=lambda: None):
        """Returns once the present JWT has expired, so that the nodes have closed every connection that was open."""
        expired_by = self.expired_by
        until(lambda: (meanwhile(), time.time() > expired_by)[1], "the JWT has expired")

    def let_expire(self):
        self.stop()
        self.outlive()
