"""Foo and Bar in the forms in which they are exchanged."""

from dataclasses import asdict, dataclass
from typing import Any, Callable, NamedTuple, Union
from uuid import UUID

import python_jsonschema_objects
from plexo.codec.json_codec import JsonCodec
from plexo.codec.pickle_codec import PickleCodec
from plexo.codec.string_codec import StringCodec
from plexo.namespace.namespace import Namespace
from plexo.neuron.neuron import Neuron

NAMESPACE = Namespace(["dev", "plexo", "test"])

FOO_SCHEMA = {
    "$schema": "http://json-schema.org/draft-04/schema",
    "id": "foo",
    "title": "Foo",
    "type": "object",
    "properties": {
        "message": {"type": "string"},
        "message_id": {"type": "string"},
        "message_num": {"type": "number"},
        "node_id": {"type": "string"},
    },
    "required": ["message", "message_id", "message_num", "node_id"],
}

BAR_SCHEMA = {
    "$schema": "http://json-schema.org/draft-04/schema",
    "id": "bar",
    "title": "Bar",
    "type": "object",
    "properties": {
        "foo_message_id": {"type": "string"},
        "node_id": {"type": "string"},
    },
    "required": ["foo_message_id", "node_id"],
}


class Form(NamedTuple):
    """The names and codecs of Foo and Bar, and their form in a line of JSON."""

    foo: Neuron
    bar: Neuron
    foo_of_line: Callable[[Any], Any]
    line_of: Callable[[Any], Any]
    answer: Callable[[Any, str], Any]
    """The Bar with which the node with this id answers a Foo."""


def json_form(with_alias: bool) -> Form:
    """JSON: named Foo and Bar by an alias, or by what the schema library makes of the titles."""
    foo_class = class_of(FOO_SCHEMA)
    bar_class = class_of(BAR_SCHEMA)
    return Form(
        foo=Neuron(foo_class, NAMESPACE, JsonCodec(foo_class), "Foo" if with_alias else None),
        bar=Neuron(bar_class, NAMESPACE, JsonCodec(bar_class), "Bar" if with_alias else None),
        foo_of_line=lambda line: foo_class(**line),
        line_of=lambda value: value.as_dict(),
        answer=lambda foo, node_id: bar_class(
            foo_message_id=str(foo.message_id), node_id=node_id
        ),
    )


def class_of(schema: dict) -> type:
    builder = python_jsonschema_objects.ObjectBuilder(schema)
    return getattr(builder.build_classes(), schema["title"])


def string_form() -> Form:
    """Text: a Foo is any text, its Bar is the answering node's id, a space and the same text."""
    return Form(
        foo=Neuron(str, NAMESPACE, StringCodec(), "Foo"),
        bar=Neuron(str, NAMESPACE, StringCodec(), "Bar"),
        foo_of_line=lambda line: line,
        line_of=lambda value: value,
        answer=lambda foo, node_id: f"{node_id} {foo}",
    )


@dataclass
class Foo:
    message: str
    message_id: UUID
    message_num: Union[int, float]
    node_id: str


@dataclass
class Bar:
    foo_message_id: UUID
    node_id: str


def pickle_form() -> Form:
    """Pickle: Foo and Bar are classes, and their ids are UUIDs."""
    return Form(
        foo=Neuron(Foo, NAMESPACE, PickleCodec()),
        bar=Neuron(Bar, NAMESPACE, PickleCodec()),
        foo_of_line=lambda line: Foo(**{**line, "message_id": UUID(line["message_id"])}),
        line_of=line_of_instance,
        answer=lambda foo, node_id: Bar(foo_message_id=foo.message_id, node_id=node_id),
    )


def line_of_instance(value: Union[Foo, Bar]) -> Any:
    """Its fields. Whatever is neither Foo nor Bar, or has another id than a UUID, shows as such."""
    fields = asdict(value)
    name = "message_id" if isinstance(value, Foo) else "foo_message_id"
    if not isinstance(fields[name], UUID):
        raise TypeError(f"{name} is {fields[name]!r}")
    return {**fields, name: str(fields[name])}


def stranger(name: str) -> Neuron:
    """A neuron that no program reacts to."""
    return Neuron(str, NAMESPACE, StringCodec(), name)


FORMS = {
    "json": lambda: json_form(with_alias=False),
    "json-alias": lambda: json_form(with_alias=True),
    "string": string_form,
    "pickle": pickle_form,
}
