"""Publishes, subscribes and sends requests with pyzmq. Arguments: own port, port of the office."""

import json
import sys
import time
import uuid

import zmq

own_port, office_port = sys.argv[1:] or (5571, 5570)
context = zmq.Context()
publisher = context.socket(zmq.XPUB)  # A PUB socket that also reports subscriptions.
publisher.bind(f"tcp://127.0.0.1:{own_port}")
subscriber = context.socket(zmq.SUB)
subscriber.subscribe("dev.brewery.")
subscriber.connect(f"tcp://127.0.0.1:{office_port}")


def topic(name):
    return f"dev.brewery.{name}.json".encode()


def send(name, value):
    publisher.send_multipart([topic(name), json.dumps(value).encode()])


def receive(name, matches=lambda value: True, timeout=10):
    """Returns the next matching message of this type, and skips all others."""
    deadline = time.monotonic() + timeout
    while (left := deadline - time.monotonic()) > 0 and subscriber.poll(left * 1000):
        received_topic, payload = subscriber.recv_multipart()
        if received_topic == topic(name) and matches(value := json.loads(payload)):
            return value
    raise TimeoutError(f"no {name} within {timeout} s")


def ask(tank):
    request_id = str(uuid.uuid4())
    send("Stock", {"id": request_id, "tank": tank})
    return receive("Level", lambda reply: reply["id"] == request_id)


# Wait for the office to subscribe: a publisher drops messages that have no subscriber.
missing = {b"\x01" + topic("Temperature"), b"\x01" + topic("Stock")}
while missing:
    missing.discard(publisher.recv())

send("Temperature", {"tank": "A", "celsius": 19.8})
print("alert:", receive("Alert")["text"])

for tank in ["A", "Z"]:
    reply = ask(tank)
    print(f"tank {tank}:", reply.get("error") or f"{reply['bottles']} bottles")

context.destroy(linger=2000)  # Waits up to 2 s for unsent messages.
