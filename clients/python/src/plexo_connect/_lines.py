"""The lines and frames of the client protocol, and the clock for their ages."""

import json
import sys
import time
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from pydantic_core import from_json, to_json

from ._budget import VALUES_MAX, check_values
from ._json_codec import JsonCodec
from .errors import AnswerError, NoAnswerError, PlexoError, RefusedError
from .types import Neuron

Header = dict[str, Any]

MARK = b'{"op":"mark"}'
MARKED = b'{"op":"marked"}'

_FRAME_BYTES = 64 * 1024
# A binary frame begins with the length of its lines.
_TEXT_LENGTH_BYTES = 4


@dataclass(slots=True)
class BinaryLine:
    """A line whose payload follows the lines of its frame."""

    header: bytes
    payload: bytes | memoryview

    def __len__(self) -> int:
        return len(self.header) + len(self.payload)


Line = bytes | BinaryLine


def now_ms() -> int:
    """Read a monotonic clock that includes the time for which the machine has slept."""
    if sys.platform == "linux":
        now_ns = time.clock_gettime_ns(time.CLOCK_BOOTTIME)
    elif sys.platform == "darwin":
        now_ns = time.clock_gettime_ns(time.CLOCK_MONOTONIC)
    else:
        now_ns = time.monotonic_ns()
    return now_ns // 1_000_000


def format_line(op: str, payload: bytes | None = None, /, **members: object) -> bytes:
    """Omit the members that are None."""
    given = {name: value for name, value in members.items() if value is not None}
    header = to_json({"op": op, **given})
    return header if payload is None else header + b"\t" + payload


def is_text(neuron: Neuron[Any]) -> bool:
    """Whether its payloads are JSON on one line, from which the server reads the key."""
    return isinstance(neuron.codec, JsonCodec)


def format_value(
    op: str, neuron: Neuron[Any], payload: bytes, key: str | None = None, **members: object
) -> Line:
    if is_text(neuron):
        return format_line(op, payload, **members)
    return BinaryLine(format_line(op, key=key, **members), payload)


def join_frames(lines: list[Line]) -> Iterator[tuple[bytes, bool]]:
    """Yield each frame, and whether it is text."""
    texts: list[bytes] = []
    payloads: list[bytes | memoryview] = []
    size = 0
    for end, line in enumerate(lines, 1):
        size += len(line)
        if isinstance(line, bytes):
            texts.append(line)
        else:
            texts.append(b"%b%d" % (line.header, len(line.payload)))
            payloads.append(line.payload)
        if size >= _FRAME_BYTES or line is MARK or end == len(lines):
            frame = b"\n".join(texts)
            if payloads:
                frame = b"".join([len(frame).to_bytes(_TEXT_LENGTH_BYTES), frame, *payloads])
            yield frame, not payloads
            texts, payloads, size = [], [], 0


def split_frame(frame: bytes, parts: list[bytes]) -> Iterator[tuple[Header, bytes]]:
    """`parts` holds the beginning of the next payload from one frame to the next."""
    lines, at = frame, 0
    # A text frame is empty, or begins with a header. As a length, a brace would mean 2 GB.
    if is_binary := frame[:1] not in (b"", b"{"):
        at = _TEXT_LENGTH_BYTES + int.from_bytes(frame[:_TEXT_LENGTH_BYTES])
        lines = frame[_TEXT_LENGTH_BYTES:at]
    for line in filter(None, lines.split(b"\n")):
        text, separator, payload = line.partition(b"\t")
        if is_binary and not separator and not line.endswith(b"}"):
            text, separator, digits = line.rpartition(b"}")
            text += separator
            payload = frame[at : at + int(digits)]
            at += len(payload)
        header = _parse(text)
        if header["op"] == "part":
            parts.append(payload)
            continue
        if parts and separator:
            payload = b"".join([*parts, payload])
            parts.clear()
        yield header, payload


def error_of(header: Header, payload: bytes) -> PlexoError:
    code, message = header["code"], header["message"]
    if code == "no-answer":
        return NoAnswerError(message, header["reason"])
    if code != "answer":
        return RefusedError(message, code, header.get("field"))
    try:
        check_values(payload, VALUES_MAX)
        data = _parse(payload)
    except ValueError:
        data = payload or None
    name = header.get("name", "Error")
    return AnswerError(message, name=name, status=header.get("status"), data=data)


def _parse(text: bytes) -> Any:
    try:
        return from_json(text)
    except ValueError:
        # JavaScript's strings can hold half of a surrogate pair, which the faster parser refuses.
        return json.loads(text)
