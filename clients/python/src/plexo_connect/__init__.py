"""Typed messaging with plexo: publish, subscribe, state and requests."""

from ._blocking import BlockingClient, connect_blocking
from ._blocking_commands import BlockingResponder, BlockingState, BlockingSubscription
from ._bytes import Bytes
from ._client import Client, connect
from ._formats import Codec, TextCodec
from ._handler import Metadata
from ._requests import Responder
from ._state import State
from ._state_source import Entry
from ._subscription import Subscription
from .errors import AnswerError, CodecError, NoAnswerError, PlexoError, RefusedError, TransportError
from .types import Neuron, Question, Unit

__all__ = [
    "AnswerError",
    "BlockingClient",
    "BlockingResponder",
    "BlockingState",
    "BlockingSubscription",
    "Bytes",
    "Client",
    "Codec",
    "CodecError",
    "Entry",
    "Metadata",
    "Neuron",
    "NoAnswerError",
    "PlexoError",
    "Question",
    "RefusedError",
    "Responder",
    "State",
    "Subscription",
    "TextCodec",
    "TransportError",
    "Unit",
    "connect",
    "connect_blocking",
]
