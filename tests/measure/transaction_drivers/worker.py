"""librdkafka as a worker for client_drivers.py, which describes the arguments and the jobs."""
import os
import select
import sys
import time

from confluent_kafka import AcknowledgeType, Message, ShareConsumer
from member import login_by_jwt


def handle(job: Message) -> AcknowledgeType:
    value = job.value().decode()
    print(f"attempt {value}#{job.delivery_count()}\nhandled {value}", flush=True)
    kind, _, file = value.partition(":")
    while kind == "stuck" and not os.path.exists(file):
        time.sleep(0.1)
    if kind == "hopeless" or (kind == "flaky" and job.delivery_count() < 3):
        return AcknowledgeType.RELEASE
    return AcknowledgeType.REJECT if kind == "invalid" else AcknowledgeType.ACCEPT


def main(addresses: str, group: str, mode: str) -> None:
    with ShareConsumer({"bootstrap.servers": addresses, "client.id": group, "group.id": group,
                        "share.acknowledgement.mode": mode, **login_by_jwt()}) as consumer:
        consumer.subscribe(["orders"])
        while not select.select([sys.stdin], [], [], 0)[0]:
            outcomes = [(job, handle(job)) for job in consumer.poll(0.1)]
            if outcomes and mode == "explicit":
                for job, outcome in outcomes:
                    consumer.acknowledge(job, outcome)
                consumer.commit_sync()


if __name__ == "__main__":
    main(*sys.argv[1:])
