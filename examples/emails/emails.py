"""A worker of a job queue, with Kafka's share groups (pip install 'confluent-kafka>=2.15'). Start any number."""
import os
import sys

from confluent_kafka import AcknowledgeType, ShareConsumer


def send_email(address: str) -> None:
    """Stands for the real work, which must be safe to repeat."""
    if "@" not in address:
        raise ValueError("this is no address")
    if address.endswith("@down.example"):
        raise ConnectionError("the mail server is down")
    print("sent", address, flush=True)


def handle(address: str, attempt: int) -> AcknowledgeType:
    try:
        send_email(address)
    except ConnectionError as error:
        # Any worker may get the job again, until its attempts are used up.
        print(f"attempt {attempt} for {address}: {error}", flush=True)
        return AcknowledgeType.RELEASE
    except ValueError as error:
        # A retry would not help, so the job fails at once.
        print(f"rejected {address}: {error}", flush=True)
        return AcknowledgeType.REJECT
    return AcknowledgeType.ACCEPT


with ShareConsumer({"bootstrap.servers": os.environ.get("BELLWETHER_CLUSTERIP", "127.0.0.1:8001"),
                    "group.id": "emails", "share.acknowledgement.mode": "explicit"}) as consumer:
    consumer.subscribe(["emails"])
    while True:
        for job in consumer.poll(1):
            if job.error():
                print(job.error().str(), file=sys.stderr)
                continue
            consumer.acknowledge(job, handle((job.value() or b"").decode(errors="replace"), job.delivery_count()))
        # If an acknowledgement fails, as it can in a failover, the job is delivered again.
        for error in consumer.commit_sync().values():
            if error:
                print(error, file=sys.stderr)
