"""The token endpoint of the mock provider, for Kafka's clients that fetch their own JWTs."""
import math
import time

from issuer import Issuer


class TokenEndpoint:
    """Gives each caller a new JWT for sso:app with the group `apps`."""

    def __init__(self, issuer: Issuer, seconds: int) -> None:
        self.issuer, self.seconds, self.url = issuer, seconds, f"{issuer.url}/token"
        self.last_expiry = 0
        issuer.routes["/token"] = self.respond

    def respond(self, _: dict[str, str]) -> tuple[int, dict[str, object]]:
        self.last_expiry = expiry = math.ceil(time.time()) + self.seconds
        return 200, {"access_token": self.issuer.jwt("app", "apps", exp=expiry), "token_type": "Bearer",
                     "expires_in": self.seconds}
