"""delay.py DEVICE DEVICE MILLISECONDS: copies Ethernet frames between two devices, each after a delay."""

import collections
import select
import socket
import sys
import time

ETH_P_ALL = 3
SOL_PACKET = 263
PACKET_VNET_HDR = 15


def plug(device):
    end = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, 0)
    # Frames of virtual devices have no checksums yet. This header says so to the other side.
    end.setsockopt(SOL_PACKET, PACKET_VNET_HDR, 1)
    end.bind((device, ETH_P_ALL))
    return end


one, other = plug(sys.argv[1]), plug(sys.argv[2])
delay = int(sys.argv[3]) / 1000
on_the_way = collections.deque()
while True:
    pause = max(0, on_the_way[0][0] - time.monotonic()) if on_the_way else None
    for source in select.select([one, other], [], [], pause)[0]:
        frame, (_, _, kind, *_) = source.recvfrom(1 << 17)
        if kind != socket.PACKET_OUTGOING:
            on_the_way.append((time.monotonic() + delay, other if source is one else one, frame))
    while on_the_way and on_the_way[0][0] <= time.monotonic():
        _, target, frame = on_the_way.popleft()
        target.send(frame)
