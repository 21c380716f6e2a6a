"""The types of program.py in each format, and the conversions of their values."""

import json
import os

import cbor2
import msgpack
from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory
from plexo_connect import TextCodec
from pydantic import BaseModel

# The format of the types in types.ts.
FORMAT = os.environ.get("WAYS_FORMAT", "json")

_FIELD = descriptor_pb2.FieldDescriptorProto
# As in serve/formats.js.
_LAYOUTS = {
    "reading": {"tank": _FIELD.TYPE_STRING, "value": _FIELD.TYPE_DOUBLE},
    "reply": {"value": _FIELD.TYPE_DOUBLE, "tank": _FIELD.TYPE_STRING},
    "failure": {"left": _FIELD.TYPE_DOUBLE},
}
_LIBRARIES = {"msgpack": (msgpack.packb, msgpack.unpackb), "cbor": (cbor2.dumps, cbor2.loads)}


class _Codec:
    def __init__(self, name, model):
        self.name, self._model = name, model
        self._dump, self._load = _LIBRARIES[name]

    def encode(self, value):
        return self._dump(value.model_dump(warnings=False))

    def decode(self, data):
        return self._model.model_validate(self._load(data))


def _message_of(layout):
    file = descriptor_pb2.FileDescriptorProto(name="p.proto", package="p", syntax="proto3")
    message = file.message_type.add(name="Item")
    for number, (name, kind) in enumerate(_LAYOUTS[layout].items(), 1):
        message.field.add(name=name, number=number, type=kind, label=_FIELD.LABEL_OPTIONAL)
    added = descriptor_pool.DescriptorPool().AddSerializedFile(file.SerializeToString())
    return message_factory.GetMessageClass(added.message_types_by_name["Item"])


def model_and_codec(format_name, model, layout):
    if format_name == "protobuf":
        return _message_of(layout), None
    if format_name in _LIBRARIES:
        return model, _Codec(format_name, model)
    return {"bytes": (bytes, None), "text": (str, TextCodec())}.get(format_name, (model, None))


def value_of(model, reading):
    if issubclass(model, BaseModel):
        # The client must refuse an invalid value, so pydantic does not validate it here.
        return model.model_construct(**reading)
    if model in (bytes, str):
        return json.dumps(reading).encode() if model is bytes else json.dumps(reading)
    reading.pop("$typeName", None)
    return json_format.ParseDict(reading, model())


def reading_of(value):
    if isinstance(value, BaseModel):
        return value.model_dump()
    if isinstance(value, (bytes, str)):
        return json.loads(value)
    return {field.name: getattr(value, field.name) for field in value.DESCRIPTOR.fields}


def failure_of(format_name, data):
    """The data of an error arrives as bytes, unless it is JSON."""
    if not isinstance(data, bytes):
        return data
    if format_name == "protobuf":
        return reading_of(_message_of("failure").FromString(data))
    return _LIBRARIES[format_name][1](data)
