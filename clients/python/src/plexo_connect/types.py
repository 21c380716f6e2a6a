"""Message types: neurons, questions and units."""

import json
import re
from dataclasses import dataclass
from typing import Any, Generic, Literal, TypeVar

from pydantic import GetJsonSchemaHandler
from pydantic.json_schema import JsonSchemaValue
from pydantic_core import CoreSchema

from ._budget import VALUES_MAX
from ._codec import Codec
from ._keys import key_text
from .errors import CodecError

T = TypeVar("T")
Asked = TypeVar("Asked")
Answered = TypeVar("Answered")

Mismatch = Literal["strict", "refuse", "accept"]

_TOPIC_BYTES_MAX = 245


@dataclass(frozen=True)
class Unit:
    """The unit of a number, as in `Annotated[float, Unit("°C")]`."""

    symbol: str

    def __get_pydantic_json_schema__(
        self, schema: CoreSchema, handler: GetJsonSchemaHandler
    ) -> JsonSchemaValue:
        """Add the keyword `unit` to the field's schema."""
        return {**handler(schema), "unit": self.symbol}


class Neuron(Generic[T]):
    """A message type with the topic `namespace.name.json`.

    `keep` is True for one kept value, or the name of the key field for one value per key.
    The attribute `keep` has that field's name in JSON, which is its alias if it has one.
    """

    def __init__(
        self,
        name: str,
        namespace: str,
        model: type[T],
        *,
        keep: bool | str = False,
        stale_after_ms: float | None = None,
        durable: bool = False,
        history_ms: float | None = None,
        mismatch: Mismatch | None = "strict",
        values_max: int = VALUES_MAX,
    ) -> None:
        """Raise `ValueError` for a wrong name or option, or a model that JSON cannot carry."""
        if not keep and (durable or stale_after_ms is not None):
            raise ValueError("durable and stale_after_ms apply to kept values; add keep")
        for option, limit in {"stale_after_ms": stale_after_ms, "history_ms": history_ms}.items():
            if limit is not None and not 1 <= limit < 2**53:
                raise ValueError(f"{option} must be at least 1 and finite, not {limit}")
        if values_max < 1:
            raise ValueError(f"values_max must be at least 1, not {values_max}")
        if mismatch not in ("strict", "refuse", "accept", None):
            raise ValueError(f"mismatch must be strict, refuse, accept or None, not {mismatch!r}")
        self.topic = _topic_of(name, namespace)
        self.model = model
        self.codec = Codec(model, self.topic, values_max)
        self._key = _KeyField(self, keep) if isinstance(keep, str) else None
        self.keep: bool | str = self._key.name if self._key else keep
        self.stale_after_ms = stale_after_ms
        self.durable = durable
        self.history_ms = history_ms
        self.mismatch = mismatch

    def key_of(self, value: T) -> str:
        """Return the value's key, which is empty for a type without keys."""
        return self._key.read(value) if self._key else ""

    def __repr__(self) -> str:
        """Show the topic."""
        return f"<Neuron {self.topic}>"


class Question(Generic[Asked, Answered]):
    """A request type with its reply type. `key` names the field that selects the responder."""

    def __init__(
        self, asked: Neuron[Asked], answered: Neuron[Answered], *, key: str | None = None
    ) -> None:
        """Raise `ValueError` if the request has no field `key`."""
        self.asked = asked
        self.answered = answered
        self.key = None if key is None else _KeyField(asked, key).name


class _KeyField:
    """Reads a key as the server does from the payload."""

    def __init__(self, neuron: Neuron[Any], name: str) -> None:
        self.name = name
        self._codec = neuron.codec
        self._plain_attribute: str | None = None
        model = neuron.model
        if getattr(model, "__pydantic_root_model__", True):
            return
        for attribute, field in model.model_fields.items():
            if name in (attribute, field.serialization_alias):
                self.name = field.serialization_alias or attribute
                if not field.is_required():
                    self._declare_required()
                if not _has_serializer(model, field.metadata):
                    self._plain_attribute = attribute
                return
        known = ", ".join(model.model_fields)
        raise ValueError(f"{neuron.topic} has no key field {name!r}; its fields are {known}")

    def _declare_required(self) -> None:
        """Every message has its key, even a default one, and `plexo types` relies on that."""
        schema = json.loads(self._codec.schema_text)
        if "properties" in schema and self.name not in schema.setdefault("required", []):
            schema["required"].append(self.name)
            self._codec.schema_text = json.dumps(schema, ensure_ascii=False)

    def read(self, value: object) -> str:
        key = getattr(value, self._plain_attribute, None) if self._plain_attribute else None
        if type(key) not in (str, int):
            data = json.loads(self._codec.encode(value))
            key = data.get(self.name) if isinstance(data, dict) else None
        try:
            return key_text(key)
        except ValueError as error:
            raise CodecError(f"value refused at /{self.name}: {error}") from None


def _has_serializer(model: type[Any], annotations: list[object]) -> bool:
    decorators = model.__pydantic_decorators__
    is_annotated = any(hasattr(each, "when_used") for each in annotations)
    return is_annotated or bool(decorators.field_serializers or decorators.model_serializers)


def _topic_of(name: str, namespace: str) -> str:
    topic = f"{namespace}.{name}.json"
    for part in [*namespace.split("."), name]:
        if not part.isprintable() or not re.fullmatch(r"[^.*> ]+", part):
            raise ValueError(f"the part {part!r} of {topic} must be a name without . * > or spaces")
    if len(topic.encode()) > _TOPIC_BYTES_MAX:
        raise ValueError(f"a topic can have {_TOPIC_BYTES_MAX} bytes: {topic}")
    return topic
