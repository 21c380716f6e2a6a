"""An MQTT 5 requester or responder without plexo: requests_peer.py ask|answer|copy PORT TOPIC.

With copy, the reply and an event on dev/brewery/Audit/json have the user properties of the request.
"""
import json
import sys

import paho.mqtt.client as mqtt
from paho.mqtt.packettypes import PacketTypes
from paho.mqtt.properties import Properties

role, port, topic = sys.argv[1:]
client = mqtt.Client(mqtt.CallbackAPIVersion.VERSION2, protocol=mqtt.MQTTv5)
requests = {b"first": 21, b"second": -1}


def ask(*_):
    for correlation, value in requests.items():
        properties = Properties(PacketTypes.PUBLISH)
        properties.ResponseTopic = "paho/replies"
        properties.CorrelationData = correlation
        client.publish(topic, json.dumps(value), properties=properties)


def print_reply(_client, _data, message):
    correlation = message.properties.CorrelationData
    fields = dict(getattr(message.properties, "UserProperty", []))
    print(json.dumps({"to": correlation.decode(), "payload": message.payload.decode(), **fields}))
    del requests[correlation]
    if not requests:
        client.disconnect()


def answer(_client, _data, message):
    properties = Properties(PacketTypes.PUBLISH)
    properties.CorrelationData = message.properties.CorrelationData
    reply = json.dumps(2 * json.loads(message.payload))
    if role == "copy":
        properties.UserProperty = message.properties.UserProperty
        client.publish("dev/brewery/Audit/json", reply, properties=properties)
    client.publish(message.properties.ResponseTopic, reply, properties=properties)


client.on_connect = lambda *_: client.subscribe("paho/replies" if role == "ask" else topic)
client.on_subscribe = ask if role == "ask" else lambda *_: print("ready", flush=True)
client.on_message = print_reply if role == "ask" else answer
client.connect("127.0.0.1", int(port))
client.loop_forever()
