"""Writes and reads the JSON file in which Python and TypeScript share types."""

import json
import re
from pathlib import Path
from typing import Any

from ._json_codec import JsonCodec
from .types import Answered, Asked, Mismatch, Neuron, Question, T

_MEMBER = "x-plexo-types"


def write_types(path: str | Path, *types: Neuron[Any] | Question[Any, Any]) -> None:
    """Write a file that `plexo types` and `plexo check` read in place of a module."""
    entries = []
    for each in types:
        if isinstance(each, Question):
            entries.append(_entry_of(each.asked, replyTopic=each.answered.topic, key=each.key))
            entries.append(_entry_of(each.answered))
        else:
            entries.append(_entry_of(each))
    text = json.dumps({_MEMBER: entries}, indent=2)
    Path(path).write_text(f"{text}\n", encoding="utf-8")


def load_neuron(
    path: str | Path,
    model: type[T],
    *,
    history_ms: float | None = None,
    mismatch: Mismatch | None = "strict",
) -> Neuron[T]:
    """Return the neuron of a model that datamodel-code-generator has generated from the file.

    The topic, the key and the schema come from the file, because a generated model lacks the first
    two, and the units inside lists and unions. Values are written as that schema requires.
    """
    entry = _entry_for(path, model)
    if entry.get("keep") == "*":
        raise ValueError(
            f"a function computes the keys of {entry['topic']}; "
            'name a field in TypeScript, as in keep: "tank"'
        )
    namespace, name, _ = entry["topic"].rsplit(".", 2)
    neuron = Neuron(
        name,
        namespace,
        model,
        keep=entry.get("keep", False),
        stale_after_ms=entry.get("staleAfterMs"),
        durable=entry.get("isDurable", False),
        history_ms=history_ms,
        mismatch=mismatch,
    )
    codec = neuron.codec
    assert isinstance(codec, JsonCodec)
    if field := _changed_field(json.loads(codec.schema_text), entry["schema"]):
        raise ValueError(f"{model.__name__} and {path} differ in {field}; generate the model again")
    codec.adopt(entry["schema"])
    return neuron


def load_question(
    path: str | Path, asked: type[Asked], answered: type[Answered]
) -> Question[Asked, Answered]:
    """Return the question of two generated models, with its key."""
    entry = _entry_for(path, asked)
    reply = load_neuron(path, answered)
    if entry.get("replyTopic") != reply.topic:
        raise ValueError(f"in {path}, {reply.topic} is not the reply to {entry['topic']}")
    return Question(load_neuron(path, asked), reply, key=entry.get("key"))


def _entry_of(neuron: Neuron[Any], **more: str | None) -> dict[str, object]:
    entry = {
        "topic": neuron.topic,
        "keep": neuron.keep,
        "staleAfterMs": neuron.stale_after_ms,
        "isDurable": neuron.durable,
        "mismatch": None if neuron.mismatch == "strict" else neuron.mismatch,
        **more,
        **_schema_members(neuron.codec.schema),
    }
    return {name: value for name, value in entry.items() if value}


def _schema_members(schema: dict[str, str] | None) -> dict[str, object]:
    if schema is None:
        return {}
    if schema["notation"] == "json-schema":
        return {"schema": json.loads(schema["text"])}
    return {"typeName": schema["typeName"], "descriptorSet": schema["descriptorSet"]}


def _entry_for(path: str | Path, model: type[Any]) -> dict[str, Any]:
    try:
        file = json.loads(Path(path).read_bytes())
    except UnicodeDecodeError as error:
        raise ValueError(f"{path} is not UTF-8 text; save the file as UTF-8") from error
    entries: list[dict[str, Any]] = file.get(_MEMBER, []) if isinstance(file, dict) else []
    by_model = {_folded(entry["model"]): entry for entry in entries if "model" in entry}
    # The generator adds this suffix to a name that it imports, such as Field.
    for name in (model.__name__, model.__name__.removesuffix("Model")):
        if _folded(name) in by_model:
            return by_model[_folded(name)]
    raise ValueError(
        f"{path} has no message type {model.__name__}; "
        "write the file with plexo types --format json-schema"
    )


def _folded(name: str) -> str:
    """Drop case and punctuation, which the generator changes."""
    return re.sub(r"[_.-]", "", name).lower()


def _changed_field(of_model: dict[str, Any], of_file: dict[str, Any]) -> str | None:
    """Find a top-level field that shows that the model comes from another version of the file."""
    own: dict[str, Any] = of_model.get("properties", {})
    given: dict[str, Any] = of_file.get("properties", {})
    if not own or not given:
        return None
    for name in own | given:
        if name not in own or name not in given:
            return name
        if "unit" in own[name] and given[name].get("unit") not in (None, own[name]["unit"]):
            return name
    return None
