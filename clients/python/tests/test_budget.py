"""Decoding has a budget, and the validation of a large payload stops early."""

import json
import random
from collections.abc import Sequence
from typing import Annotated, Any

import pytest
from pydantic import BaseModel, Field, ValidationError, field_validator

from plexo_connect import CodecError, Neuron


class Row(BaseModel):
    celsius: Annotated[float, Field(le=100)]


class Batch(BaseModel):
    rows: list[Row] = []
    named: dict[str, Row] = {}


class Anything(BaseModel):
    data: Any


def count_of(value: object) -> int:
    if isinstance(value, dict):
        return 4 + sum(1 + count_of(each) for each in value.values())
    return 4 + sum(map(count_of, value)) if isinstance(value, list) else 1


def random_value(source: random.Random, levels: int) -> object:
    def text() -> str:
        return "".join(source.choices('"\\[]{},: a\né', k=source.randrange(6)))

    kind, size = source.randrange(4 if levels else 2), source.randrange(4)
    if kind < 2:
        return text() if kind else source.choice([0, -1.5, True, None])
    items = [random_value(source, levels - 1) for _ in range(size)]
    return items if kind == 2 else {text(): each for each in items}


def test_a_payload_is_decoded_exactly_if_its_values_fit() -> None:
    source = random.Random(1)
    for _ in range(100):
        value = {"data": random_value(source, 3)}
        text, count = json.dumps(value, indent=source.choice([None, 1])), count_of(value)
        fitting = Neuron("Any", "dev", Anything, values_max=count)
        assert fitting.codec.decode(text).data == value["data"]
        with pytest.raises(CodecError, match=rf"more than {count - 1} values \(values_max\)"):
            Neuron("Any", "dev", Anything, values_max=count - 1).codec.decode(text)


def test_the_default_limit_is_that_of_typescript() -> None:
    with pytest.raises(CodecError, match="more than 5000000 values"):
        Neuron("Batch", "dev", Batch).codec.decode(b'{"rows":[' + b"{}," * 1_250_000 + b"{}]}")


@pytest.mark.parametrize("row", [{}, {"celsius": 101}])
def test_validation_of_a_large_payload_stops_at_the_first_wrong_item(row: object) -> None:
    codec = Neuron("Batch", "dev", Batch).codec
    for value in [{"rows": [row] * 2_000}, {"named": dict.fromkeys(range(2_000), row)}]:
        with pytest.raises(CodecError, match="/0/celsius") as caught:
            codec.decode(json.dumps(value))
        assert isinstance(caught.value.__cause__, ValidationError)
        assert caught.value.__cause__.error_count() == 1
    batch = Batch(rows=[Row(celsius=1)] * 2_000)
    assert codec.decode(codec.encode(batch)) == batch


class Sieve(BaseModel):
    numbers: list[int]

    @field_validator("numbers", mode="wrap")
    @classmethod
    def drop_wrong(cls, items: Any, validate: Any) -> Any:
        try:
            return validate(items)
        except ValidationError as error:
            wrong = {each["loc"][0] for each in error.errors()}
            return validate([item for index, item in enumerate(items) if index not in wrong])


def test_a_wrap_validator_gets_all_errors_of_a_large_payload() -> None:
    payload = json.dumps({"numbers": [*range(3_000), "a", "b"]})
    assert Neuron("Sieve", "dev", Sieve).codec.decode(payload).numbers == [*range(3_000)]


def test_a_sequence_stops_early_too() -> None:
    with pytest.raises(CodecError) as caught:
        Neuron("Rows", "dev", Sequence[Row]).codec.decode(json.dumps([{}] * 2_000))
    assert isinstance(caught.value.__cause__, ValidationError)
    assert caught.value.__cause__.error_count() == 1
