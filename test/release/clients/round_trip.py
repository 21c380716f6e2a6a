"""Sends each value of types.json through its generated model, and prints what comes back. Argument: URL."""

import importlib
import json
import sys

import attrs
from plexo_client import Client, models

client = Client(base_url=sys.argv[1])


def is_typed(value):
    """A model keeps the fields that it does not know as plain data."""
    if isinstance(value, list):
        return all(map(is_typed, value))
    if not attrs.has(type(value)):
        return not isinstance(value, dict)
    fields = [field for field in attrs.fields(type(value)) if field.init]
    if fields and getattr(value, "additional_properties", None):
        return False
    return all(field.type != "Any" and is_typed(getattr(value, field.name)) for field in fields)


def round_trip(name, topic, text):
    def call(verb, **arguments):
        module = topic.removesuffix(".json").replace(".", "_").replace("-", "_").lower()
        operation = importlib.import_module(f"plexo_client.api.default.{verb}_{module}")
        result = operation.sync(client=client, **arguments)
        assert not isinstance(result, models.Problem), result
        return result

    # A union has no class, but the model of an entry parses it.
    entry = {"key": "", "isStale": False, "units": {}, "value": json.loads(text)}
    call("publish", body=getattr(models, f"{name}Entry").from_dict(entry).value)
    entries = call("state").entries
    with client.get_httpx_client().stream("GET", f"/events/{topic}") as stream:
        lines = stream.iter_lines()
        next(line for line in lines if line == "event: entry")
        data = next(line[6:] for line in lines if line.startswith("data: "))
    event = getattr(models, f"{name}EntryEvent")
    entries.append(event.from_dict({"event": "entry", "data": json.loads(data)}).data)
    call("withdraw")
    return {"isTyped": is_typed(entries), "values": [each.to_dict()["value"] for each in entries]}


results = {}
with open("types.json", encoding="utf-8") as file:
    for name, topic, text in json.load(file):
        try:
            results[name] = round_trip(name, topic, text)
        except Exception as error:
            results[name] = {"error": repr(error)}
print(json.dumps(results))
