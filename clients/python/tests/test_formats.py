"""The choice of a format, and what each refuses. test/services/python-formats has the peers."""

import json
from typing import Annotated

import pytest
from brewery import Reading
from google.protobuf.descriptor_pb2 import FieldDescriptorProto, UninterpretedOption
from google.protobuf.struct_pb2 import Value
from google.protobuf.timestamp_pb2 import Timestamp
from pydantic import (
    Base64Bytes,
    Base64Str,
    Base64UrlBytes,
    BaseModel,
    BeforeValidator,
    ConfigDict,
    create_model,
    field_serializer,
)

from plexo_connect import Bytes, CodecError, Neuron, TextCodec

JPEG = b"\xff\xd8\xff\xe0\x00\x10JFIF\xfb\xff"


class Plain:
    pass


class Lines:
    """Writes JSON with line breaks."""

    def __init__(self, name, model=Reading):
        self.name, self.model = name, model

    def encode(self, value):
        return value.model_dump_json(indent=2, warnings=False).encode()

    def decode(self, data):
        return self.model.model_validate_json(data)


@pytest.mark.parametrize(
    ("model", "options", "message"),
    [
        (Plain, {}, "no format fits.*Plain.*pydantic.*protoc.*codec="),
        (bytearray, {}, "no format fits"),
        (Timestamp(), {}, "must be a class"),
        (str | Bytes, {}, "cannot tell text from Bytes"),
        (bytes, {"keep": "tank"}, "bytes has no fields; use keep=True"),
        (bytes, {"codec": TextCodec()}, "needs the model str"),
        (str, {"codec": TextCodec}, "must be an instance"),
        (str, {"codec": "text"}, "must be an instance"),
        (dict, {"codec": Lines("a.b")}, "without . "),
        (Reading, {"codec": Lines("avro")}, "declares a Unit"),
        (Timestamp, {"keep": "tank"}, "the fields are seconds, nanos"),
        (Value, {"keep": "string_value"}, "outside a oneof"),
        (UninterpretedOption, {"keep": "name"}, "one string or number"),
        (UninterpretedOption, {"keep": "string_value"}, "one string or number"),
    ],
)
def test_a_wrong_declaration_is_refused(model, options, message):
    with pytest.raises(ValueError, match=message):
        Neuron("Item", "dev", model, **options)


@pytest.mark.parametrize(
    ("model", "codec", "value", "message"),
    [
        (bytes, None, "text", "must be a bytes, not a str"),
        (str, TextCodec(), b"bytes", "must be a str, not a bytes"),
        (str, TextCodec(), "\ud800", "surrogate"),
        (Timestamp, None, Value(), "must be a google.protobuf.Timestamp, not a Value"),
        (UninterpretedOption.NamePart, None, UninterpretedOption.NamePart(), "name_part"),
        (Reading, Lines("cbor"), {"tank": "A"}, "must be a Reading, not a dict"),
        (Reading, Lines("cbor"), Reading.model_construct(tank="A", value="warm"), "at /value"),
        (dict, Lines("own"), {}, "model_dump_json"),
    ],
)
def test_a_wrong_value_is_refused(model, codec, value, message):
    with pytest.raises(CodecError, match=message):
        Neuron("Item", "dev", model, codec=codec).codec.encode(value)


@pytest.mark.parametrize(
    ("model", "codec", "payload"),
    [
        (str, TextCodec(), b"\xff"),
        (Timestamp, None, b"\x08"),
        (Timestamp, None, b"\x0d\0\0\0\0"),
        (UninterpretedOption.NamePart, None, b""),
    ],
)
def test_a_wrong_payload_is_refused(model, codec, payload):
    with pytest.raises(CodecError, match="payload refused"):
        Neuron("Item", "dev", model, codec=codec).codec.decode(payload)


def test_an_unset_key_is_refused():
    neuron = Neuron("Item", "dev", FieldDescriptorProto, keep="type_name")
    assert (neuron.keep, neuron.key_of(FieldDescriptorProto(type_name=""))) == ("typeName", "")
    with pytest.raises(CodecError, match="at /type_name: the key field is not set"):
        neuron.key_of(FieldDescriptorProto())


async def test_a_buffer_can_be_reused_while_its_message_waits(remote, client, link, types):
    frame, got, buffer = Neuron("Frame", types.namespace, bytes, keep=True), [], bytearray(JPEG)
    await client.react(frame, got.append).ready()
    link.cut()
    await remote.transmit(frame, buffer)
    buffer[0] = 0
    link.is_up = True
    await remote.flush()
    await client.transmit(types.count, 1)
    await client.flush()
    assert got == [JPEG]


async def test_an_own_codec_can_write_line_breaks(client, types):
    class Tank(BaseModel):
        name: str

    neuron = Neuron("Tank", types.namespace, Tank, codec=Lines("json", Tank), keep="name")
    await client.transmit(neuron, Tank(name="A"))
    await client.flush()
    with client.state(neuron) as state:
        await state.ready()
        assert state.fresh("A") == Tank(name="A")


@pytest.mark.parametrize("annotation", [bytes, Base64Bytes, Base64UrlBytes, Base64Str, list[bytes]])
@pytest.mark.parametrize("encoding", ["utf8", "base64"])
def test_json_refuses_pydantics_bytes(annotation, encoding):
    config = ConfigDict(ser_json_bytes=encoding)
    with pytest.raises(ValueError, match=r"plexo_connect\.Bytes"):
        Neuron("Photo", "dev", create_model("Photo", jpeg=(annotation, ...), __config__=config))


@pytest.mark.parametrize("annotation", [Bytes, Annotated[Bytes, BeforeValidator(lambda it: it)]])
def test_bytes_travel_as_standard_base64(annotation):
    model = create_model("Photo", jpeg=(annotation, ...))
    codec = Neuron("Photo", "dev", model).codec
    assert json.loads(codec.encode(model(jpeg=JPEG))) == {"jpeg": "/9j/4AAQSkZJRvv/"}
    assert codec.decode(b'{"jpeg":"_9j_4AAQSkZJRvv_"}').jpeg == JPEG
    for wrong in ("a", "two words", "é"):
        with pytest.raises(CodecError, match="at /jpeg"):
            codec.decode(json.dumps({"jpeg": wrong}).encode())


@pytest.mark.parametrize("default", [b"abcd", JPEG])
def test_a_default_of_bytes_is_declared_as_it_is_sent(default):
    model = create_model("Photo", jpeg=(Bytes, default))
    codec = Neuron("Photo", "dev", model).codec
    declared = json.loads(codec.schema["text"])["properties"]["jpeg"]["default"]
    assert json.loads(codec.encode(model())) == {"jpeg": declared}


def test_an_own_codec_has_the_key_that_it_sends():
    class Tank(BaseModel):
        name: str
        upper = field_serializer("name")(lambda self, name: name.upper())

    neuron = Neuron("Tank", "dev", Tank, codec=Lines("own", Tank), keep="name")
    assert neuron.key_of(Tank(name="a")) == "A"


class Open(BaseModel, extra="allow"):
    jpeg: Bytes


@pytest.mark.parametrize(
    ("model", "value", "pointer"),
    [
        (dict, {"parts": (1, b"abc")}, "/parts/1"),
        (list, [b"abc"], "/0"),
        (Open, Open(jpeg=JPEG, more=b"abc"), "/more"),
    ],
)
def test_json_refuses_bytes_without_a_declared_type(model, value, pointer):
    with pytest.raises(CodecError, match=f"at {pointer}: bytes would arrive as text"):
        Neuron("Item", "dev", model).codec.encode(value)
