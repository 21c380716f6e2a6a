# A temperature probe for MicroPython. Connect to Wi-Fi first, for example in boot.py.
import sys
import time

from umqtt.simple import MQTTClient

BROKER = sys.argv[1] if len(sys.argv) > 1 else "192.168.1.10"
PORT = int(sys.argv[2]) if len(sys.argv) > 2 else 1883
TANK = "A"


def read_celsius():
    return 11.4  # Read your sensor here.


client = MQTTClient("probe-" + TANK, BROKER, PORT, keepalive=30)
client.set_last_will("probes/%s/status" % TANK, "offline", retain=True)
client.connect()
client.publish("probes/%s/status" % TANK, "online", retain=True)
while True:
    client.publish("probes/%s/celsius" % TANK, str(read_celsius()), retain=True)
    time.sleep(10)
