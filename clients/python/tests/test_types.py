"""No value changes silently on its way to JSON and back."""

import json
import math
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from enum import Enum, IntEnum
from typing import Annotated, Any, Generic, NamedTuple, TypeVar

import pytest
from brewery import Reading
from pydantic import (
    AfterValidator,
    BaseModel,
    BeforeValidator,
    Field,
    PlainSerializer,
    RootModel,
    SecretStr,
    create_model,
)
from typing_extensions import TypedDict

from plexo_connect import CodecError, Neuron, Unit

T = TypeVar("T")
NAIVE = datetime.fromisoformat("2026-01-31T10:00:00.5")


class Probe(BaseModel):
    depth: float = 1.5
    note: str | None = Field(default=None, alias="Note")


class NamedProbe(Probe):
    name: str = "top"


@dataclass
class Point:
    x: float


@dataclass
class HighPoint(Point):
    z: float


class Fahrenheit(Reading):
    value: Annotated[float, Unit("°F")]


class LooseProbe(Probe, extra="allow"):
    pass


class Tree(BaseModel):
    parts: list["Tree | Probe"]


class Pair(NamedTuple):
    plain: Probe
    named: NamedProbe


class Rack(TypedDict, total=False):
    inner: "Rack"
    plain: Probe
    named: NamedProbe


def neuron_of(annotation, default=..., **options):
    return Neuron("Sample", "dev", create_model("Sample", field=(annotation, default)), **options)


@pytest.mark.parametrize(
    ("annotation", "value", "message"),
    [
        (float | None, math.nan, "/field: JSON has no number nan"),
        (list[float], [1, -math.inf], "/field/1: JSON has no number"),
        (Any, {"a": math.nan}, "/field/a: JSON has no number"),
        (list[Probe], [Probe(), Probe(depth=math.inf)], "at /field/1/depth: JSON has no"),
        (RootModel[list[float]], RootModel[list[float]]([math.nan]), "at /field/0: JSON has no"),
        (LooseProbe, LooseProbe(more=[math.nan]), "at /field/more/0: JSON has no"),
        (int, 2**53, "/field: JavaScript rounds"),
        (list[int], [1, -(2**53)], "/field/1: JavaScript rounds"),
        (Any, [2**64], "/field/0: JavaScript rounds"),
        (datetime, NAIVE, "/field: the time has no time zone"),
        (dict[datetime, int], {NAIVE: 1}, "/field: the time has no time zone"),
        (Any, NAIVE, "/field: the time has no time zone"),
        (Probe, NamedProbe(), "/field: NamedProbe would"),
        (Probe | None, LooseProbe(more=1), "/field: LooseProbe would"),
        (dict[str, Sequence[Probe]], {"a": [NamedProbe()]}, "/field/a/0: NamedProbe would"),
        (Tree, Tree(parts=[Tree(parts=[NamedProbe()])]), "/field/parts/0/parts/0: NamedProbe"),
        (tuple[Probe, NamedProbe], (NamedProbe(), NamedProbe()), "/field/0: NamedProbe would"),
        (tuple[Probe, ...], (Probe(), NamedProbe()), "/field/1: NamedProbe would"),
        (Pair, Pair(NamedProbe(), NamedProbe()), "/field/0: NamedProbe would"),
        (Rack, {"inner": {"plain": NamedProbe()}}, "/field/inner/plain: NamedProbe would"),
        (list[Probe] | NamedProbe, [NamedProbe()], "/field/0: NamedProbe would"),
        (list[Probe] | dict[str, NamedProbe], [NamedProbe()], "/field/0: NamedProbe would"),
        (Point, HighPoint(1, 2), "/field: HighPoint would"),
        (Reading, Fahrenheit(tank="A", value=68), "/field: Fahrenheit would"),
        (list[Probe], [Reading(tank="A", value=1)], "/field/0: it must be a Probe"),
        (float, "11.4", "/field: Input should be a valid number"),
        (Annotated[int, Field(le=5)], 6, "/field: Input should be less"),
    ],
)
def test_encode_refuses_with_the_field(annotation, value, message):
    neuron = neuron_of(annotation)
    with pytest.raises(CodecError, match=message):
        neuron.codec.encode(neuron.model.model_construct(field=value))


@pytest.mark.parametrize(
    ("annotation", "text"),
    [
        (float, "NaN"),
        (float, str(2**53 + 1)),
        (float, str(10**400)),
        (float, f" {2**53 + 1}"),
        (float, "1E999"),
        (float, '"11.4"'),
        (int, "true"),
        (datetime, '"2026-01-31T10:00:00"'),
        (datetime, '"2026-01-31 10:00"'),
        (datetime, "1769853600"),
    ],
)
def test_decode_refuses_with_the_field(annotation, text):
    with pytest.raises(CodecError, match="payload refused at /field"):
        neuron_of(annotation).codec.decode(f'{{"field":{text}}}')


@pytest.mark.parametrize(
    ("annotation", "value", "sent"),
    [
        (int, 2**53 - 1, 2**53 - 1),
        (float, 2.0**53, 2.0**53),
        (str, "2026-01-31T10:00:00", "2026-01-31T10:00:00"),
        (Annotated[int, BeforeValidator(int), PlainSerializer(str)], 2**60, str(2**60)),
        (
            Annotated[datetime, BeforeValidator(lambda given: given)],
            datetime(2026, 1, 31, tzinfo=UTC),
            "2026-01-31T00:00:00Z",
        ),
        (Point, Point(1), {"x": 1}),
        (tuple[Point, HighPoint], (Point(1), HighPoint(1, 2)), [{"x": 1}, {"x": 1, "z": 2}]),
        (Rack, {"named": NamedProbe()}, {"named": {"depth": 1.5, "name": "top"}}),
        (dict[str, Probe], {"a": Probe()}, {"a": {"depth": 1.5}}),
        (list[Probe], [Probe(Note=None), Probe()], [{"depth": 1.5, "Note": None}, {"depth": 1.5}]),
    ],
)
def test_value_goes_there_and_back(annotation, value, sent):
    neuron = neuron_of(annotation)
    text = neuron.codec.encode(neuron.model(field=value))
    assert json.loads(text) == {"field": sent}
    assert neuron.codec.decode(text).field == value


def test_subclass_without_further_fields_is_refused():
    class DeepProbe(Probe):
        pass

    with pytest.raises(CodecError, match="DeepProbe would arrive as its base class Probe"):
        Neuron("Probe", "dev", Probe).codec.encode(DeepProbe())


def test_declared_subclass_and_parametrized_model_are_sent():
    class Page(BaseModel, Generic[T]):
        first: T

    codec = Neuron("Probes", "dev", tuple[Page, Probe | NamedProbe]).codec
    sent = (Page[int](first=1), NamedProbe())
    assert codec.decode(codec.encode(sent)) == (Page(first=1), NamedProbe())


class User(BaseModel):
    name: str
    note: str | None = None


class UserDict(TypedDict):
    name: str


ROW = {"name": "Ada", "hash": "x1"}
NAMED = {"name": "Ada"}


@pytest.mark.parametrize(
    ("model", "value", "sent", "pointer"),
    [
        (list[User], [ROW], [NAMED], "/0/hash"),
        (User | None, ROW, NAMED, "/hash"),
        (dict[str, User], {"a": ROW}, {"a": NAMED}, "/a/hash"),
        (list[Point], [{"x": 1, "hash": "x1"}], [{"x": 1}], "/0/hash"),
        (
            Tree,
            Tree.model_construct(parts=[{"parts": [], **ROW}]),
            {"parts": [{"parts": []}]},
            "/parts/0/name",
        ),
        (UserDict, ROW, NAMED, "/hash"),
        (UserDict | str, ROW, NAMED, "/hash"),
        (list[UserDict], (ROW,), [NAMED], "/0/hash"),
        (UserDict, User(name="Ada", note="x1"), NAMED, "/note"),
    ],
)
def test_undeclared_member_is_omitted_and_logged_once(model, value, sent, pointer, caplog):
    codec = Neuron("User", "dev", model).codec
    assert [json.loads(codec.encode(value)) for _ in range(2)] == [sent, sent]
    assert caplog.messages == [f"dev.User.json does not declare {pointer}, so it was not sent"]


@pytest.mark.parametrize(
    ("model", "value", "sent"),
    [
        (list[User], [NAMED], [NAMED]),
        (UserDict, NAMED, NAMED),
        (dict[str, str], ROW, ROW),
        (LooseProbe, LooseProbe(**ROW), {"depth": 1.5, **ROW}),
        (list[LooseProbe], [ROW], [ROW]),
    ],
)
def test_declared_members_are_sent_without_a_warning(model, value, sent, caplog):
    assert json.loads(Neuron("User", "dev", model).codec.encode(value)) == sent
    assert caplog.messages == []


def test_omission_leaves_the_other_members_as_given():
    class Shift(BaseModel):
        user: User
        hours: Annotated[int, AfterValidator(lambda hours: hours + 1)]

    codec = Neuron("Shift", "dev", Shift).codec
    shift = Shift.model_construct(user=ROW, hours=8)
    assert json.loads(codec.encode(shift)) == {"user": NAMED, "hours": 8}


def test_large_float_of_javascript_is_read():
    assert neuron_of(float).codec.decode('{"field":1152921504606847000}').field == 2.0**60


def test_value_of_another_model_is_refused():
    with pytest.raises(CodecError, match="must be a Sample, not a Probe"):
        neuron_of(float).codec.encode(Probe())
    with pytest.raises(CodecError, match="NamedProbe would arrive as its base class Probe"):
        Neuron("Probe", "dev", Probe).codec.encode(NamedProbe())


@pytest.mark.parametrize(
    ("annotation", "default"),
    [
        (int, Field(0, serialization_alias="other")),
        (int, Field(0, validation_alias="other")),
        (SecretStr | None, None),
    ],
)
def test_field_that_cannot_come_back_is_rejected(annotation, default):
    with pytest.raises(ValueError, match="the field field is"):
        neuron_of(annotation, default)


@pytest.mark.parametrize(
    ("number", "key"),
    [(7.0, "7"), (-0.0, "0"), (1e-5, "0.00001"), (1.5e-7, "1.5e-7"), (1e21, "1e+21")],
)
def test_number_key_is_printed_as_in_javascript(number, key):
    neuron = neuron_of(float, keep="field")
    assert neuron.key_of(neuron.model(field=number)) == key


def test_iterable_is_rejected():
    with pytest.raises(ValueError, match="use list"):
        neuron_of(Iterable[float])


def test_unknown_key_field_is_rejected():
    with pytest.raises(ValueError, match="no key field 'tank'"):
        neuron_of(str, keep="tank")


@pytest.mark.parametrize(
    ("members", "names"),
    [
        (IntEnum("Mode", {"OFF": 0, "HEAT": 1, "LAST": 1}), ["OFF", "HEAT", "LAST"]),
        (Enum("Mode", {"HEAT": 2, "OFF": 1}), ["HEAT", "OFF"]),
        (Enum("Mode", {"OFF": "off", "HEAT": "heat"}), None),
        (IntEnum("Mode", {"integer_0": 0, "integer__1": -1}), None),
    ],
)
def test_numeric_enum_carries_its_names(members, names):
    schema = json.loads(neuron_of(members).codec.schema_text)
    assert schema["$defs"]["Mode"].get("x-enum-varnames") == names
