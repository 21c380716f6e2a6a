"""Zenoh over TCP on loopback, without scouting and shared memory; bench/mesh/job.ts describes the job."""

import json
import os
import sys
import time

import zenoh

from measure import HOST, report, report_listening, report_subscribed

KEY = "dev/plexo/bench/Stream"

job = json.loads(sys.argv[1])
is_publisher = job["role"] == "publisher"
endpoints = [f"tcp/{HOST}:{job['port']}"]
config = zenoh.Config()
for name, value in {
    "mode": "peer",
    "scouting/multicast/enabled": False,
    "scouting/gossip/enabled": False,
    "transport/shared_memory/enabled": False,
    "listen/endpoints": endpoints if is_publisher else [],
    "connect/endpoints": [] if is_publisher else endpoints,
}.items():
    config.insert_json5(name, json.dumps(value))
session = zenoh.open(config)
count = 0


def receive(sample: zenoh.Sample) -> None:
    global count
    assert len(sample.payload.to_bytes()) == job["payloadBytes"]
    count += 1
    if count % job["messages"] == 0:
        report_subscribed()


if is_publisher:
    publisher = session.declare_publisher(KEY, congestion_control=zenoh.CongestionControl.BLOCK)
    payload = zenoh.ZBytes(b"\x07" * job["payloadBytes"])
else:
    # Without the hop through a second thread.
    subscriber = session.declare_subscriber(KEY, zenoh.handlers.Callback(receive, indirect=False))
report_listening(job["port"])

for index, _ in enumerate(sys.stdin):
    report({"kind": "done", "elapsedNs": time.process_time_ns()})
    if is_publisher and index % 2 == 0:
        while not publisher.matching_status.matching:
            time.sleep(0.01)
        for _ in range(job["messages"]):
            publisher.put(payload)
os._exit(0)
