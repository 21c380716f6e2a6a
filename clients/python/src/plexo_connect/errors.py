"""The errors that a client raises."""


class PlexoError(Exception):
    """The base of this package's errors."""


class CodecError(PlexoError):
    """A value or payload does not fit its type. The message names the field."""


class TransportError(PlexoError):
    """The client is closed, its server cannot start, or messages remain unconfirmed."""


class RefusedError(PlexoError):
    """A token, message or command is refused. `code` is an error code of the client protocol."""

    def __init__(self, message: str, code: str = "invalid", field: str | None = None) -> None:
        super().__init__(message)
        self.code = code
        self.field = field


class NoAnswerError(PlexoError):
    """A request got no reply. `reason` is nobody, gone, busy, unheard or timed-out."""

    def __init__(self, message: str, reason: str = "nobody") -> None:
        super().__init__(message)
        self.reason = reason


class AnswerError(PlexoError):
    """A request's handler has failed. Only with this error can it send a message or `data`."""

    def __init__(
        self,
        message: str,
        *,
        name: str = "AnswerError",
        status: int | None = None,
        data: object = None,
    ) -> None:
        super().__init__(message)
        self.name = name
        self.status = status
        self.data = data
