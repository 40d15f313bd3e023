"""aiokafka as a member for client_drivers.py, which describes the arguments."""
import asyncio
import itertools
import json
import os
import select
import sys
import urllib.request

from aiokafka import AIOKafkaConsumer, AIOKafkaProducer, ConsumerRecord, TopicPartition
from aiokafka.abc import AbstractTokenProvider


class Provider(AbstractTokenProvider):
    async def token(self) -> str:
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with await asyncio.to_thread(opener.open, os.environ["TOKEN_URL"]) as response:
            return str(json.load(response)["access_token"])


async def copy(producer: AIOKafkaProducer, order: ConsumerRecord) -> None:
    offsets = {TopicPartition(order.topic, order.partition): order.offset + 1}
    for end in [producer.abort_transaction] * order.value.endswith(b"0") + [producer.commit_transaction]:
        await producer.begin_transaction()
        await producer.send_and_wait("copies", order.value)
        await producer.send_offsets_to_transaction(offsets, "copiers")
        await end()


async def main(addresses: str, group: str, name: str, _protocol: str) -> None:
    common: dict[str, object] = {"bootstrap_servers": addresses.split(","), "client_id": group}
    if "TOKEN_URL" in os.environ:
        common |= {"security_protocol": "SASL_PLAINTEXT", "sasl_mechanism": "OAUTHBEARER",
                   "sasl_oauth_token_provider": Provider()}
    copies = group == "copiers"
    producer = AIOKafkaProducer(**common, enable_idempotence=True, transactional_id=name if copies else None)
    consumer = AIOKafkaConsumer(**common, group_id=group, group_instance_id=name if "static" in name else None,
                                auto_offset_reset="earliest", enable_auto_commit=not copies,
                                isolation_level="read_committed")
    consumer.subscribe(pattern="orders.*")
    await producer.start()
    await consumer.start()
    # Rebalances run in the background, and may fetch the offsets before the current transaction has committed.
    copied: dict[tuple[str, int], int] = {}
    while not select.select([sys.stdin], [], [], 0)[0]:
        for order in itertools.chain(*(await consumer.getmany(timeout_ms=100)).values()):
            print("handled", order.value.decode(), flush=True)
            if group == "forwarders":
                await producer.send_and_wait("forwarded", f"{name} ".encode() + order.value)
            if copies and order.offset > copied.get((order.topic, order.partition), -1):
                await copy(producer, order)
                copied[order.topic, order.partition] = order.offset
    await consumer.stop()
    await producer.stop()


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
