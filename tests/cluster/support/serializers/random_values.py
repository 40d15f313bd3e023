"""Seeded values for the orders of all formats. Each kind is often at one of its extremes."""
import datetime
import decimal
import random
import struct
from collections.abc import Callable
from typing import Any

CHARACTERS = 'abcxyz 019"\\/\n\t\0\x1b\x7f\x9b<&é€\u2028\ufffd😀'
EPOCH = datetime.datetime(1970, 1, 1, tzinfo=datetime.timezone.utc)
# These are the years 2 and 9998, between which every library has dates.
SECONDS_MIN, SECONDS_MAX = -62_104_060_800, 253_370_764_799


class RandomValues(random.Random):
    def integer(self, bits: int, signed: bool = True) -> int:
        low, high = (-(1 << bits - 1), (1 << bits - 1) - 1) if signed else (0, (1 << bits) - 1)
        return self.choice((low, high, 0, self.randint(low, high), self.randint(low, high) >> self.randrange(bits)))

    def double(self) -> float:
        return self.choice((0.0, 0.1, 5e-324, 1.7976931348623157e308, self.uniform(-1000, 1000),
                            self.uniform(-1, 1) * 10.0 ** self.randint(-300, 300)))

    def single(self) -> float:
        value = self.choice((0.1, float("inf"), float("-inf"), self.uniform(-1, 1) * 10.0 ** self.randint(-37, 37)))
        return struct.unpack("f", struct.pack("f", value))[0]

    def boolean(self) -> bool:
        return self.random() < 0.5

    def text(self) -> str:
        return "".join(self.choices(CHARACTERS, k=self.choice((0, 1, 5, 12, 70))))

    def blob(self) -> bytes:
        return self.randbytes(self.choice((0, 1, 2, 3, 40)))

    def decimal(self, precision: int, scale: int) -> decimal.Decimal:
        bound = 10 ** self.randint(1, precision) - 1
        return decimal.Decimal(f"{self.randint(-bound, bound)}e-{scale}")

    def seconds(self) -> int:
        return self.choice((-1, 0, self.randint(0, 2_000_000_000), self.randint(SECONDS_MIN, SECONDS_MAX)))

    def moment(self, unit_us: int) -> datetime.datetime:
        microseconds = self.choice((0, self.randrange(0, 1_000_000, unit_us)))
        return EPOCH + datetime.timedelta(seconds=self.seconds(), microseconds=microseconds)

    def list_of(self, make: Callable[[], Any]) -> list[Any]:
        return [make() for _ in range(self.choice((0, 0, 1, 2, 4)))]

    def map_of(self, make: Callable[[], Any]) -> dict[str, Any]:
        return dict(self.list_of(lambda: (self.text(), make())))

    def one_of(self, *makers: Callable[[], Any]) -> Any:
        return self.choice(makers)()
