"""Sends values of the type in weather.js, and prints what its owner must have received."""

import asyncio
import json
import sys

import models
from plexo_connect import CodecError, connect
from plexo_connect.shared_types import load_neuron, load_question
from pydantic import BaseModel

ZONED, IN_UTC = "2026-02-01T01:00:00+02:00", "2026-01-31T23:00:00Z"
FINE = "2026-01-31T10:00:00.123456Z"
NONE = {"gust": None}

UNCHANGED = [{}, {"nullish": None}, {"zoned": ZONED}, {"timeOrText": ZONED}, {"anything": NONE}]
CASES = [
    *((each, each) for each in UNCHANGED),
    (NONE, {}),
    ({"coerced": None, "region": None}, {}),
    ({"from": ZONED}, {"from": IN_UTC}),
    ({"exact": ZONED}, {"exact": "2026-01-31T23:00:00.000Z"}),
    ({"caught": [FINE]}, {"caught": ["2000-01-01T00:00:00.000Z"]}),
    ({"region": {"parts": [{"parts": [], **NONE}]}}, {"region": {"parts": [{"parts": []}]}}),
    (
        {"steps": [{"kind": "calm", **NONE}, {"kind": "storm", **NONE}]},
        {"steps": [{"kind": "calm", **NONE}, {"kind": "storm"}]},
    ),
    ({"overlap": {"mast": "top", **NONE}}, {"overlap": {"mast": "top"}}),
    ({"pair": [ZONED, NONE]}, {"pair": [IN_UTC, {}]}),
    ({"byName": {"roof": NONE}}, {"byName": {"roof": {}}}),
]
REFUSED = [{"exact": FINE}, {"byTank": {"A": 1}}, {"steps": [{"kind": "storm", "at": FINE}]}]


class Nullable(BaseModel):
    """Unlike the generated model, it lets the required field stay unset."""

    value: float | None = None


async def main():
    weather = load_neuron("types.json", models.Weather)
    echo = load_question("types.json", models.Asked, models.Echoed)
    forecast = load_question("types.json", models.Wanted, models.Echoed)
    assert load_neuron("types.json", Nullable).codec.encode(Nullable()) == b'{"value":null}'
    refusals = []
    async with connect(sys.argv[1]) as client:
        replies = (models.Echoed(**given) for given, _ in CASES)
        client.answer(forecast, lambda _: next(replies))
        await client.ready()
        for given, _ in CASES:
            await client.transmit(weather, models.Weather(**given))
            await client.ask(echo, models.Asked(**given))
        for given in REFUSED:
            try:
                await client.transmit(weather, models.Weather(**given))
            except CodecError as error:
                refusals.append(str(error).removeprefix("value refused at ").partition(":")[0])
        await client.flush()
    print(json.dumps({"expected": [expected for _, expected in CASES], "refusals": refusals}))


asyncio.run(main())
