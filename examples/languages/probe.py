"""MicroPython: publishes a reading and reads a set point. Argument: URL."""

import sys

import requests

gateway = sys.argv[1] if sys.argv[1:] else "http://127.0.0.1:8080"
url = gateway + "/topics/dev.brewery.Temperature.json"
response = requests.post(url, json={"tank": "B", "celsius": 7.5})
print(response.status_code, response.json())
entry = requests.get(gateway + "/state/dev.brewery.SetPoint.json/A").json()
if entry.get("isStale") is False:
    print("set point:", entry["value"]["celsius"])
