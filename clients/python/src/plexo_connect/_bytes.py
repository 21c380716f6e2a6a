"""Bytes as a field of a JSON type."""

from base64 import b64decode, b64encode
from typing import Annotated

from pydantic import PlainSerializer, PlainValidator, WithJsonSchema


def _read(given: object) -> bytes:
    if isinstance(given, (bytes, bytearray, memoryview)):
        return bytes(given)
    if not isinstance(given, str):
        raise ValueError("it must be bytes, or their base64")
    # Other programs may use the URL-safe alphabet, and omit the padding.
    # With `altchars`, Python 3.15 deprecates the standard alphabet.
    standard = given.replace("-", "+").replace("_", "/")
    return b64decode(standard + "=" * (-len(given) % 4), validate=True)


def _write(value: bytes) -> str:
    return b64encode(value).decode()


Bytes = Annotated[
    bytes,
    PlainValidator(_read),
    PlainSerializer(_write, when_used="json"),
    WithJsonSchema({"type": "string", "contentEncoding": "base64"}),
]
"""Bytes in Python, and standard base64 in JSON, like `z.base64()`."""
