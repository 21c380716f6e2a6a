"""
access-point.py DELAY_MS LOSS PORT...: repeats the broadcast and multicast frames that arrive at these ports of a
bridge, late and with losses. Not every kernel has netem, and Node has no raw sockets.
"""
import collections, select, socket, sys, time

SOL_PACKET, PACKET_IGNORE_OUTGOING, ETH_P_ALL = 263, 23, 3
delay, loss = float(sys.argv[1]) / 1000, float(sys.argv[2])
# For each port, the share of a frame that it is due to lose. Even losses make runs comparable.
debts, held = {}, collections.deque()
for name in sys.argv[3:]:
    port = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ETH_P_ALL))
    port.setsockopt(SOL_PACKET, PACKET_IGNORE_OUTGOING, 1)
    port.bind((name, 0))
    debts[port] = 0
print("ready", flush=True)
while True:
    timeout = max(0, held[0][0] - time.monotonic()) if held else None
    for port in select.select([sys.stdin, *debts], [], [], timeout)[0]:
        if port is sys.stdin:
            sys.exit()
        frame = bytearray(port.recv(70000))
        if frame[12:15] == b"\x08\x00\x45" and frame[23] == socket.IPPROTO_UDP:
            frame[40:42] = bytes(2)  # veth has not filled in the checksum.
        if frame[0] & 1:
            held.append((time.monotonic() + delay, port, frame))
    while held and held[0][0] <= time.monotonic():
        _, source, frame = held.popleft()
        for port in debts.keys() - {source}:
            debts[port] += loss
            if debts[port] >= 0.999:
                debts[port] -= 1
            else:
                port.send(frame)
