"""Publishes, reads state and asks, with a client from openapi-python-client. Argument: URL."""

import sys

from plexo_client import Client
from plexo_client.api.default import ask_dev_brewery_stock as ask_stock
from plexo_client.api.default import entry_dev_brewery_set_point as read_set_point
from plexo_client.api.default import publish_dev_brewery_temperature as publish_temperature
from plexo_client.models import Level, SetPointEntry, Stock, Temperature

client = Client(base_url=sys.argv[1] if sys.argv[1:] else "http://127.0.0.1:8080")
print(publish_temperature.sync(client=client, body=Temperature(tank="A", celsius=11.4)))
entry = read_set_point.sync("A", client=client)
if isinstance(entry, SetPointEntry) and not entry.is_stale:
    print("set point:", entry.value.celsius)
for tank in ["A", "Z"]:
    reply = ask_stock.sync(client=client, body=Stock(tank=tank))
    print(f"tank {tank}:", reply.bottles if isinstance(reply, Level) else reply and reply.detail)
