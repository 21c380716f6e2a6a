"""Protocol Buffers, for the classes that protoc generates. The server compares their schemas."""

import re
from base64 import b64encode
from collections.abc import Iterator
from typing import Any

from google.protobuf.descriptor import FieldDescriptor
from google.protobuf.message import Error
from google.protobuf.unknown_fields import UnknownFieldSet

from ._descriptors import descriptor_set_of
from ._keys import KeyField
from .errors import CodecError

_NO_KEYS = (FieldDescriptor.CPPTYPE_BOOL, FieldDescriptor.CPPTYPE_MESSAGE)


class ProtobufCodec:
    name = "protobuf"

    def __init__(self, model: Any) -> None:
        self._model = model
        self._is_flat = not any(field.message_type for field in model.DESCRIPTOR.fields)
        self.schema = {
            "notation": "protobuf",
            "text": "",
            "typeName": model.DESCRIPTOR.full_name,
            "descriptorSet": b64encode(descriptor_set_of(model.DESCRIPTOR)).decode(),
        }

    def encode(self, value: Any) -> bytes:
        if not isinstance(value, self._model):
            expected, given = self._model.DESCRIPTOR.full_name, type(value).__name__
            raise CodecError(f"value refused: it must be a {expected}, not a {given}")
        try:
            # Without the option, the order of a map's entries would vary from run to run.
            return bytes(value.SerializeToString(deterministic=True))
        except Error as cause:
            raise CodecError(f"value refused: {cause}") from cause

    def decode(self, data: bytes) -> Any:
        try:
            value = self._model.FromString(data)
        except (Error, ValueError) as cause:
            raise CodecError(f"payload refused: {cause}") from cause
        if not value.IsInitialized():
            missing = ", ".join(value.FindInitializationErrors())
            raise CodecError(f"payload refused: it lacks the required fields {missing}")
        if self._is_flat or self._has_unknown_fields(value):
            _check_wire_types(value, "")
        return value

    def _has_unknown_fields(self, value: Any) -> bool:
        """The library answers this far faster than a walk in Python."""
        known = self._model()
        known.CopyFrom(value)
        known.DiscardUnknownFields()
        return bool(known.ByteSize() != value.ByteSize())

    def key_field(self, name: str) -> KeyField:
        """TypeScript names the field in camel case, and unwraps the well-known wrappers."""
        fields = self._model.DESCRIPTOR.fields
        field = next((each for each in fields if name in (each.name, _camel_case(each.name))), None)
        if field is None:
            known = ", ".join(each.name for each in fields)
            raise ValueError(f"there is no key field {name!r}; the fields are {known}")
        inner = field.message_type
        is_wrapper = inner is not None and inner.file.name == "google/protobuf/wrappers.proto"
        scalar = inner.fields[0] if is_wrapper else field
        oneof = field.containing_oneof
        # protoc gives each `optional` field a oneof, whose name begins with an underscore.
        is_choice = oneof is not None and not oneof.name.startswith("_")
        is_bytes = scalar.type == FieldDescriptor.TYPE_BYTES
        if field.is_repeated or is_choice or is_bytes or scalar.cpp_type in _NO_KEYS:
            raise ValueError(f"the key field {name} must be one string or number, outside a oneof")

        def read(value: Any) -> object:
            if field.has_presence and not value.HasField(field.name):
                raise CodecError(f"value refused at /{field.name}: the key field is not set")
            member = getattr(value, field.name)
            return member.value if is_wrapper else member

        return KeyField(_camel_case(field.name), read)


def _camel_case(name: str) -> str:
    return re.sub(r"_+(.?)", lambda match: match[1].upper(), name)


def _check_wire_types(message: Any, pointer: str) -> None:
    """The library keeps a field of another wire type as unknown, and returns its default."""
    fields = message.DESCRIPTOR.fields_by_number
    unknown_fields: Any = UnknownFieldSet(message)
    for unknown in unknown_fields:
        if field := fields.get(unknown.field_number):
            reason = "the sender declares it with another type, or with further enum values"
            raise CodecError(f"payload refused at {pointer}/{field.name}: {reason}")
    for step, inner in _messages_in(message):
        _check_wire_types(inner, f"{pointer}/{step}")


def _messages_in(message: Any) -> Iterator[tuple[str, Any]]:
    for field, member in message.ListFields():
        inner = field.message_type
        if inner is None:
            continue
        if inner.GetOptions().map_entry:
            if inner.fields_by_name["value"].message_type:
                yield from ((f"{field.name}/{key}", each) for key, each in member.items())
        elif field.is_repeated:
            yield from ((f"{field.name}/{index}", each) for index, each in enumerate(member))
        else:
            yield field.name, member
