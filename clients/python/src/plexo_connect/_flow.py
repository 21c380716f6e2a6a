"""Flow control: keeps the socket buffers short, so that a message need not wait seconds in them.

`SendWindow` and `Flow` follow send-window.ts and flow.ts of the TypeScript package.
"""

from collections import deque
from collections.abc import Callable

from ._lines import MARK, BinaryLine, Line, now_ms

_MARKS_PER_WINDOW = 4
_MARK_BYTES_MAX = 256 * 1024
_BYTES_MIN = 32 * 1024
_BYTES_FIRST = 256 * 1024
_BYTES_MAX = 16 * 2**20
_GAIN = 2
_DELAY_MS = 50
_PART_BYTES = 16 * 1024
_PART = b'{"op":"part"}'


class SendWindow:
    """Limits the bytes in flight to what the server takes in two round trips and a short delay."""

    def __init__(self, round_trip_ms: float) -> None:
        # For each mark: the bytes sent, the bytes confirmed, and the time.
        self._marks: deque[tuple[int, int, int]] = deque()
        self._sent = self._marked = self._confirmed = 0
        self._bytes_max: float = _BYTES_FIRST
        self._round_trip_ms = round_trip_ms
        # The first marks are close together, because the link may be very slow.
        self.mark_bytes: float = _PART_BYTES
        self.is_open = True

    def sent(self, byte_count: int) -> bool:
        """Return whether a mark must follow."""
        sent = self._sent = self._sent + byte_count
        self.is_open = sent - self._confirmed < self._bytes_max
        if sent - self._marked < self.mark_bytes:
            return False
        self._marked = sent
        self._marks.append((sent, self._confirmed, now_ms()))
        return True

    def confirm(self) -> None:
        """The server has taken everything up to the oldest mark. Call `sent` afterwards."""
        if not self._marks:
            return
        confirmed, earlier, sent_ms = self._marks.popleft()
        # A link that lets a short burst pass at once must not inflate the window.
        grown = self._bytes_max + confirmed - self._confirmed
        self._confirmed = confirmed
        took_ms = max(1, now_ms() - sent_ms)
        # So few bytes hardly delay a mark: the route has become longer, or others fill its queues.
        if confirmed - earlier <= 1.25 * _BYTES_MIN:
            self._round_trip_ms += (took_ms - self._round_trip_ms) / 4
        self._round_trip_ms = min(self._round_trip_ms, took_ms)
        span_ms = _GAIN * self._round_trip_ms + _DELAY_MS
        # A quick confirmation of few bytes shows only that the client had little to send.
        least = self._bytes_max if took_ms <= span_ms else _BYTES_MIN
        wanted = min(grown, (confirmed - earlier) / took_ms * span_ms)
        self._bytes_max = min(_BYTES_MAX, max(least, wanted))
        self.mark_bytes = min(_MARK_BYTES_MAX, self._bytes_max / _MARKS_PER_WINDOW)


class Flow:
    """Passes on the lines of one connection in their order, as fast as the server confirms them."""

    def __init__(self, append: Callable[[Line], None], window: SendWindow | None) -> None:
        self._append = append
        self._window = window
        self._held: deque[Line] = deque()
        # How much of the oldest held payload has left in parts.
        self._offset = 0
        # True if a line would leave at once.
        self.is_open = True

    @property
    def is_empty(self) -> bool:
        return not self._held

    def write(self, line: Line) -> None:
        if (window := self._window) is None:
            self._append(line)
        elif self.is_open and len(line) <= _PART_BYTES:
            self._put(window, line)
            self.is_open = window.is_open
        else:
            self._held.append(line)
            self._continue(window)

    def confirm(self) -> None:
        if (window := self._window) is not None:
            window.confirm()
            # The window may have shrunk below the bytes that no mark covers yet.
            if window.sent(0):
                self._append(MARK)
            self._continue(window)

    def _continue(self, window: SendWindow) -> None:
        while self._held and window.is_open:
            # On a fast link, short parts would only cost time.
            length = max(_PART_BYTES, int(window.mark_bytes))
            piece, self._offset = _cut(self._held[0], self._offset, length)
            if self._offset == 0:
                self._held.popleft()
            self._put(window, piece)
        self.is_open = window.is_open

    def _put(self, window: SendWindow, line: Line) -> None:
        self._append(line)
        if window.sent(len(line)):
            self._append(MARK)


def _cut(line: Line, offset: int, length: int) -> tuple[Line, int]:
    """Return the next piece of a line, and the offset of the rest in its payload, or 0."""
    end = offset + length
    if isinstance(line, BinaryLine):
        piece = memoryview(line.payload)[offset:end]
        is_last = end >= len(line.payload)
        return BinaryLine(line.header if is_last else _PART, piece), 0 if is_last else end
    start = line.find(b"\t") + 1
    if start == 0 or start + end >= len(line):
        return line[:start] + line[start + offset :] if offset else line, 0
    # A text frame cannot hold a part of a character.
    while line[start + end] & 0xC0 == 0x80:
        end -= 1
    return b"%b\t%b" % (_PART, line[start + offset : start + end]), end
