"""Orders in Protobuf, from the files in shop/. The serializer uploads their descriptors, but no built-in ones."""
import decimal
import pathlib
import subprocess
import tempfile
from typing import Any

from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.confluent import meta_pb2
from confluent_kafka.schema_registry.confluent.type import decimal_pb2
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from google.protobuf import descriptor_pb2, timestamp_pb2
from google.protobuf.descriptor import FieldDescriptor
from google.protobuf.descriptor_pb2 import FieldDescriptorProto, FileDescriptorProto, FileDescriptorSet
from google.protobuf.descriptor_pool import DescriptorPool
from google.protobuf.message import Message
from google.protobuf.message_factory import GetMessageClass

from random_values import RandomValues

FILES = ("shop/address.proto", "shop/customer.proto", "shop/order.proto")
STATES = ("NEW", "PAID", "LOST")


def descriptors_of(*modules: Any) -> list[FileDescriptorProto]:
    return [FileDescriptorProto.FromString(module.DESCRIPTOR.serialized_pb) for module in modules]


def compile_files() -> list[FileDescriptorProto]:
    """Confluent's files come from the client's package, and Google's from protoc."""
    with tempfile.TemporaryDirectory() as folder:
        known, compiled = pathlib.Path(folder, "known"), pathlib.Path(folder, "compiled")
        known.write_bytes(FileDescriptorSet(file=descriptors_of(meta_pb2, decimal_pb2)).SerializeToString())
        subprocess.run(["protoc", "-I.", f"--descriptor_set_in={known}", f"--descriptor_set_out={compiled}", *FILES],
                       cwd=pathlib.Path(__file__).parent, check=True)
        return list(FileDescriptorSet.FromString(compiled.read_bytes()).file)


def plain_field(field: FieldDescriptor, value: Any) -> Any:
    if field.message_type and field.message_type.GetOptions().map_entry:
        return {str(key): plain_field(field.message_type.fields_by_name["value"], value[key]) for key in value}
    return [plain_value(field, one) for one in value] if field.is_repeated else plain_value(field, value)


def plain_value(field: FieldDescriptor, value: Any) -> Any:
    if field.enum_type:
        return field.enum_type.values_by_number[value].name
    return plain_message(value) if field.message_type else value


def plain_message(message: Message) -> Any:
    if message.DESCRIPTOR.full_name == "google.protobuf.Timestamp":
        return timestamp_pb2.Timestamp(seconds=message.seconds, nanos=message.nanos).ToJsonString()
    if message.DESCRIPTOR.full_name == "confluent.type.Decimal":
        return decimal.Decimal(f"{int.from_bytes(message.value, 'big', signed=True)}e{-message.scale}")
    return {field.name: plain_field(field, getattr(message, field.name)) for field in message.DESCRIPTOR.fields
            if not field.has_presence or message.HasField(field.name)}


class ProtobufOrders:
    topic = "shop-protobuf"

    def __init__(self) -> None:
        self.files = compile_files()

    def evolve(self, additions: int) -> None:
        """Makes the class of the following orders, which has so many fields more than the first one."""
        self.added = [f"added{number}" for number in range(additions)]
        order = FileDescriptorProto.FromString(self.files[-1].SerializeToString())
        for number, name in enumerate(self.added, 100):
            order.message_type[1].nested_type[1].field.add(
                name=name, number=number, type=FieldDescriptorProto.TYPE_STRING,
                label=FieldDescriptorProto.LABEL_OPTIONAL)
        pool = DescriptorPool()
        for file in (*descriptors_of(descriptor_pb2, timestamp_pb2, meta_pb2, decimal_pb2), *self.files[:-1], order):
            pool.AddSerializedFile(file.SerializeToString())
        self.order_class = GetMessageClass(pool.FindMessageTypeByName("shop.Events.Order"))

    def serializer(self, client: SchemaRegistryClient) -> ProtobufSerializer:
        return ProtobufSerializer(self.order_class, client)

    def deserializer(self, client: SchemaRegistryClient) -> ProtobufDeserializer:
        return ProtobufDeserializer(self.order_class, schema_registry_client=client)

    def random_order(self, random: RandomValues) -> Message:
        def address() -> dict[str, Any]:
            return {"street": random.text(), "floor": random.choice((None, random.integer(32))),
                    "doors": random.list_of(lambda: random.integer(32, signed=False))}

        def item(depth: int = 0) -> dict[str, Any]:
            price = {"value": random.randbytes(random.randint(1, 12)), "scale": random.randint(-3, 30)}
            parts = random.list_of(lambda: item(depth + 1)) if depth < 2 else []
            return {"weight": random.single(), "price": price, "parts": parts}
        note = random.choice(({}, {"text": random.text()}, {"code": random.integer(64, False)}, {"sample": item()}))
        nanos = random.randrange(0, 10 ** 9, random.choice((1, 10 ** 3, 10 ** 6, 10 ** 9)))
        return self.order_class(
            number=random.integer(64), is_gift=random.boolean(), discount=random.double(), signature=random.blob(),
            customer={"id": random.integer(64, signed=False), "addresses": random.list_of(address)},
            state=random.choice(STATES), items=random.list_of(item),
            placed={"seconds": random.seconds(), "nanos": nanos},
            gifts=random.map_of(item), priority=random.choice((None, random.integer(32))),
            history=dict(random.list_of(lambda: (random.integer(64), random.randint(-1, 1)))),
            changes=random.list_of(lambda: random.integer(64)),
            shelves=random.list_of(lambda: random.integer(32, signed=False)),
            **note, **{name: random.text() for name in self.added})

    def plain(self, order: Message) -> dict[str, Any]:
        """Returns the order with Python's own types, and without the optional fields that are not set."""
        return plain_message(order)
