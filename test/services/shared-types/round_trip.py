"""Decodes and encodes the given payloads, with handwritten and with generated models."""

import json
import sys

import models
import pydantic_types
from plexo_connect import Neuron, Question
from plexo_connect.shared_types import load_neuron, load_question, write_types

payloads = json.loads(sys.argv[1])


def report(neuron, texts):
    values = [neuron.codec.decode(text) for text in texts]
    return {
        "topic": neuron.topic,
        "isKept": bool(neuron.keep),
        "staleAfterMs": neuron.stale_after_ms,
        "schema": neuron.codec.schema_text,
        "plainSchema": neuron.model.model_json_schema(),
        "payloads": [neuron.codec.encode(value).decode() for value in values],
        "keys": [neuron.key_of(value) for value in values],
    }


def reports(neurons):
    return {name: report(neuron, payloads[name]) for name, neuron in neurons.items()}


handwritten = {
    name: Neuron(
        name, "dev.brewery", getattr(pydantic_types, name), **pydantic_types.OPTIONS.get(name, {})
    )
    for name in payloads
}
question = Question(handwritten["Code"], handwritten["Label"], key="code")
write_types("pydantic.json", *handwritten.values(), question)

generated = {name: load_neuron("types.json", getattr(models, name)) for name in payloads}
result = {
    "handwritten": reports(handwritten),
    "generated": reports(generated),
    "defaults": generated["Defaults"].codec.encode(models.Defaults()).decode(),
    "requestKey": load_question("types.json", models.Code, models.Label).key,
}
print(json.dumps(result))
