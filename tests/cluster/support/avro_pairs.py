"""Seeded pairs of Avro schemas, of which one is a mutation of the other."""
import copy
import dataclasses
import itertools
import random
from typing import Any

VALUES = {"null": [None], "boolean": [True], "int": [0, -2**31], "long": [7, 2**63 - 1], "float": [1, 0.5, 1e-5],
          "double": [-0.0, 123456.789, 1.5e300, 1e7], "bytes": ["\xff\x00"], "string": ["", "é\"\\\n\x1f/€"]}
NAMED = ("record", "enum", "fixed")
NAMESPACES = ("shop", "shop.orders", "billing")
ATTRIBUTES = ({}, {}, {}, {"z": 1, "a": {"y": [2.5, None], "x": "\t"}}, {"connect.version": 2})
LOGICAL = {"int": {"logicalType": "date"}, "long": {"logicalType": "timestamp-millis"},
           "bytes": {"scale": 2, "precision": 9, "logicalType": "decimal"}, "string": {"avro.java.string": "String"}}


@dataclasses.dataclass(eq=False)
class Node:
    """A type, or a field, whose only child is its type. Named types may have several parents, and form cycles."""
    kind: str
    children: list["Node"] = dataclasses.field(default_factory=list)
    name: str = ""
    namespace: str = ""
    aliases: list[str] = dataclasses.field(default_factory=list)
    symbols: list[str] = dataclasses.field(default_factory=list)
    size: int = 0
    has_default: bool = False
    attributes: dict[str, Any] = dataclasses.field(default_factory=dict)

    @property
    def full_name(self) -> str:
        return f"{self.namespace}.{self.name}" if self.namespace else self.name or self.kind


def nodes_of(root: Node) -> list[Node]:
    nodes = [root]
    for node in nodes:
        nodes += [child for child in dict.fromkeys(node.children) if child not in nodes]
    return nodes


def samples_of(node: Node, open_records: tuple[Node, ...]) -> list[Any]:
    """Returns some values of a type. Java cannot check a default whose record it has not finished, so none has one."""
    if node in open_records:
        return []
    if node.kind == "record":
        if any(other in open_records or node in other.children for other in nodes_of(node)):
            return []
        fields = {field.name: samples_of(field.children[0], open_records) for field in reversed(node.children)}
        return [{name: values[-1] for name, values in fields.items()}] if all(fields.values()) else []
    if node.kind == "union":
        return [value for branch in node.children if branch.kind not in ("record", "map")
                for value in samples_of(branch, open_records)]
    if node.kind in ("array", "map"):
        items = samples_of(node.children[0], open_records)[:2]
        return [items if node.kind == "array" else dict(zip("ba", items))]
    return {**VALUES, "enum": node.symbols, "fixed": ["x" * node.size]}[node.kind]


def declaration_of(root: Node, seed: int, sorts_aliases: bool) -> Any:
    """Returns the JSON value of a schema. The seed chooses among spellings and defaults."""
    chance = random.Random(seed)
    defined: list[Node] = []

    def declare(node: Node, namespace: str, open_records: tuple[Node, ...]) -> Any:
        if node in defined:
            return node.name if node.namespace == namespace and chance.random() < 0.5 else node.full_name
        if node.kind in VALUES and not node.attributes and chance.random() < 0.8:
            return node.kind
        if node.kind in NAMED:
            defined.append(node)
            namespace, enclosing = node.namespace, namespace
            open_records += (node,) if node.kind == "record" else ()
        children = [declare(child, namespace, open_records) for child in node.children]
        if node.kind == "union":
            return children
        declared = {**node.attributes, "type": node.kind}
        if node.aliases:
            aliases = sorted(node.aliases, key=lambda alias: alias.split(".")[-1])
            declared["aliases"] = aliases if sorts_aliases else aliases[::-1]
        if node.kind in NAMED:
            declared |= chance.choice([{"name": node.name, "namespace": namespace},
                                       {"name": node.full_name} if namespace else {"name": node.name, "namespace": ""},
                                       *[{"name": node.name}] * (namespace == enclosing)])
        if node.kind == "field":
            declared |= {"name": node.name, "type": children[0]}
        samples = node.has_default and samples_of(node.children[0] if node.children else node, open_records)
        if samples:
            declared["default"] = chance.choice(samples)
        return declared | {"record": {"fields": children}, "enum": {"symbols": node.symbols},
                           "fixed": {"size": node.size}, "array": {"items": children and children[0]},
                           "map": {"values": children and children[0]}}.get(node.kind, {})
    return declare(root, "", ())


class Generator:
    def __init__(self, seed: int) -> None:
        self.chance = random.Random(seed)
        self.numbers = itertools.count()
        self.named: list[Node] = []
        self.namespaces = self.chance.choice([NAMESPACES, NAMESPACES, ("",)])

    def fresh(self, prefix: str) -> str:
        return f"{prefix}{next(self.numbers)}"

    def attributes(self, *more: dict[str, Any]) -> dict[str, Any]:
        return dict(self.chance.choice([*ATTRIBUTES, {"doc": "A \"doc\"."}, *more]))

    def field(self, depth: int) -> Node:
        return Node("field", [self.type(depth)], self.fresh("f"), has_default=self.chance.random() < 0.5,
                    attributes=self.attributes({"order": "descending"}, {"order": "ascending"}))

    def type(self, depth: int, kind: str = "", in_union: bool = False) -> Node:
        kinds = ["primitive"] * 4 + ["enum", "fixed", "known"]
        if depth > 0:
            kinds += ["record", "record", "array", "map"] + ["union"] * (0 if in_union else 3)
        kind = kind or self.chance.choice(kinds)
        if kind == "known" and self.named:
            return self.chance.choice(self.named)
        if kind in ("known", "primitive"):
            kind = self.chance.choice(list(VALUES))
            return Node(kind, attributes=self.attributes(LOGICAL.get(kind, {})))
        if kind == "union":
            branches = [self.type(depth - 1, in_union=True) for _ in range(self.chance.randint(1, 4))]
            return Node(kind, list({branch.full_name: branch for branch in branches}.values()))
        if kind in ("array", "map"):
            return Node(kind, [self.type(depth - 1)], attributes=self.attributes())
        node = Node(kind, [], self.fresh("T"), self.chance.choice(self.namespaces), attributes=self.attributes(),
                    symbols=[self.fresh("S") for _ in range(3)], size=self.chance.randint(1, 3),
                    has_default=kind == "enum" and self.chance.random() < 0.3)
        self.named.append(node)
        if kind == "record":
            node.children = [self.field(depth - 1) for _ in range(self.chance.randint(1, 4))]
        return node

    def mutate(self, root: Node) -> None:
        """Changes one node. A union may get a branch twice, or a union as its branch, which is invalid."""
        node = self.chance.choice([node for node in nodes_of(root) if node.kind not in VALUES])
        changes = [self.rename] * bool(node.name) + [self.move] * (node.kind in NAMED) + {
            "record": [self.add, self.add, self.remove, self.shuffle], "union": [self.add, self.remove, self.retype],
            "enum": [self.add, self.remove, self.toggle_default], "fixed": [self.resize],
            "field": [self.retype, self.retype, self.toggle_default]}.get(node.kind, [self.retype])
        self.chance.choice(changes)(node)

    def rename(self, node: Node) -> None:
        if self.chance.random() < 0.7:
            node.aliases += [self.chance.choice([node.name, node.full_name]), self.fresh("Unused")]
        node.name = self.fresh("N")

    def move(self, node: Node) -> None:
        node.namespace = self.chance.choice(self.namespaces)

    def add(self, node: Node) -> None:
        if node.kind == "enum":
            node.symbols.insert(0, self.fresh("S"))
        else:
            node.children.append(self.field(1) if node.kind == "record" else self.type(1))

    def remove(self, node: Node) -> None:
        items: list[Any] = node.symbols if node.kind == "enum" else node.children
        if items:
            items.remove(self.chance.choice(items))

    def shuffle(self, node: Node) -> None:
        self.chance.shuffle(node.children)

    def resize(self, node: Node) -> None:
        node.size += 1

    def toggle_default(self, node: Node) -> None:
        node.has_default = not node.has_default

    def retype(self, node: Node) -> None:
        if not node.children:
            return
        at = self.chance.randrange(len(node.children))
        old = node.children[at]
        similar = ("bytes", "string") if old.kind in ("bytes", "string") else ("int", "long", "float", "double")
        if old.kind == "union" and old.children and self.chance.random() < 0.5:
            node.children[at] = self.chance.choice(old.children)
        else:
            node.children[at] = self.chance.choice([Node(self.chance.choice(similar)), self.type(1),
                                                    Node("union", [Node("null"), old])])


def is_valid(root: Node) -> bool:
    unions = [[branch.full_name for branch in node.children] for node in nodes_of(root) if node.kind == "union"]
    return all("union" not in names and len(set(names)) == len(names) for names in unions)


def pair(seed: int) -> tuple[Node, Node]:
    """Returns a reader and a writer. Only the reader may be invalid."""
    generator = Generator(seed)
    original = generator.type(3, generator.chance.choice(["record"] * 6 + ["union", "array"]))
    mutant = copy.deepcopy(original)
    generator.named = [node for node in nodes_of(mutant) if node.kind in NAMED]
    for _ in range(generator.chance.randint(1, 3)):
        generator.mutate(mutant)
    return (original, mutant) if is_valid(mutant) and generator.chance.random() < 0.4 else (mutant, original)
