"""What a topic has to contain after any sequence of writes and events. combinations_test.py compares nodes with it."""
import dataclasses
from typing import NamedTuple


class Message(NamedTuple):
    partition: int
    offset: int
    key: str | None
    value: str | None


@dataclasses.dataclass
class Transaction:
    is_open: bool = True
    is_committed: bool = False


NO_TRANSACTION = Transaction(is_open=False, is_committed=True)


@dataclasses.dataclass
class Record:
    message: Message
    transaction: Transaction
    # The record was written between these two times.
    sent_ms: int
    acknowledged_ms: int
    is_compacted: bool = False
    was_open_when_deleted: bool = False
    # The share group's worker has acknowledged the record in these ways.
    was_released: bool = False
    is_accepted: bool = False


@dataclasses.dataclass
class Partition:
    records: list[Record] = dataclasses.field(default_factory=list)
    first: int = 0
    group_offset: int | None = None

    def kept(self) -> list[Record]:
        return [one for one in self.records if one.message.offset >= self.first and not one.is_compacted]

    def stable(self) -> list[Record]:
        """Returns the kept records before the first one of an open transaction."""
        held = [one.message.offset for one in self.records if one.transaction.is_open]
        return [one for one in self.kept() if not held or one.message.offset < held[0]]

    def committed(self) -> list[Message]:
        return [one.message for one in self.stable() if one.transaction.is_committed]

    def compact(self) -> None:
        latest = {message.key: message for message in self.committed()}
        for one in self.stable():
            is_replaced = one.message.key is not None and latest.get(one.message.key) != one.message
            one.is_compacted = is_replaced or not one.transaction.is_committed

    def trim(self, first: int) -> None:
        for one in self.kept():
            one.was_open_when_deleted = one.message.offset < first and one.transaction.is_open
        self.first = max(self.first, first)

    def unread(self) -> list[Record]:
        """Returns the records from the group's offset on, including the deleted ones."""
        start = self.first if self.group_offset is None else self.group_offset
        return [one for one in self.records if one.message.offset >= start]

    def has_lost(self) -> set[bool]:
        """Returns what a node may say. It need not know whether a record was replaced, or was aborted later."""
        deleted = [one for one in self.unread() if one.message.offset < self.first]
        if any(one.transaction.is_committed and not one.is_compacted for one in deleted):
            return {True}
        is_unknown = any(one.transaction.is_committed or one.was_open_when_deleted for one in deleted)
        return {False, is_unknown}


@dataclasses.dataclass
class Topic:
    name: str
    cleanup: str
    partitions: list[Partition]

    def committed(self) -> list[Message]:
        return [message for partition in self.partitions for message in partition.committed()]

    def uncommitted(self) -> list[Message]:
        return [one.message for partition in self.partitions for one in partition.kept()]

    def records(self) -> dict[Message, Record]:
        return {one.message: one for partition in self.partitions for one in partition.records}
