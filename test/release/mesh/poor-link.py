"""
poor-link.py DELAY_MS LOSS PORT...: repeats all frames that arrive at these ports of a bridge, late and with random
losses. Not every kernel has netem, and Node has no raw sockets.
"""
import collections, random, select, socket, sys, time

SOL_PACKET, PACKET_VNET_HDR, PACKET_IGNORE_OUTGOING, ETH_P_ALL, SO_RCVBUFFORCE = 263, 15, 23, 3, 33
delay, loss = float(sys.argv[1]) / 1000, float(sys.argv[2])
ports, held = [], collections.deque()
for name in sys.argv[3:]:
    port = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ETH_P_ALL))
    # This header keeps the note that a frame's checksum is not filled in yet.
    port.setsockopt(SOL_PACKET, PACKET_VNET_HDR, 1)
    port.setsockopt(SOL_PACKET, PACKET_IGNORE_OUTGOING, 1)
    port.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 2**25)
    port.bind((name, 0))
    ports.append(port)
print("ready", flush=True)
while True:
    timeout = max(0, held[0][0] - time.monotonic()) if held else None
    for port in select.select([sys.stdin, *ports], [], [], timeout)[0]:
        if port is sys.stdin:
            sys.exit()
        held.append((time.monotonic() + delay, port, port.recv(70000)))
    while held and held[0][0] <= time.monotonic():
        _, source, frame = held.popleft()
        for port in ports:
            if port is not source and random.random() >= loss:
                port.send(frame)
