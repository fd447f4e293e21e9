"""Forwards IPv4 packets between TUN devices after a fixed delay, in order. It needs no netem in the kernel.

Each argument is DEVICE=PREFIX, such as wan1=10.221.1: the device leads to that /24 network. Each line of the standard
input sets the one-way delay in microseconds, and is answered with "ok". The program ends with its input.
"""

import fcntl
import os
import select
import struct
import sys
import time
from collections import deque

TUNSETIFF = 0x400454CA
TUNSETOFFLOAD = 0x400454D0
IFF_TUN, IFF_NO_PI, IFF_VNET_HDR = 0x0001, 0x1000, 0x4000
TUN_F_CSUM, TUN_F_TSO4 = 0x01, 0x02
# The first three bytes of the destination address, behind the 10 bytes of the virtio header.
DESTINATION = slice(26, 29)
MAX_PACKET_BYTES = 65536 + 10


def open_device(name):
    device = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", name.encode(), IFF_TUN | IFF_NO_PI | IFF_VNET_HDR))
    # With segmentation offload, a burst of TCP segments passes as one packet. TCP still sees the usual MTU.
    fcntl.ioctl(device, TUNSETOFFLOAD, TUN_F_CSUM | TUN_F_TSO4)
    return device


def forward(routes):
    sources = [sys.stdin.fileno(), *routes.values()]
    queue = deque()
    delay = 0.0
    while True:
        timeout = max(0.0, queue[0][0] - time.monotonic()) if queue else None
        for source in select.select(sources, [], [], timeout)[0]:
            if source != sys.stdin.fileno():
                packet = os.read(source, MAX_PACKET_BYTES)
                if packet[DESTINATION] in routes:
                    queue.append((time.monotonic() + delay, packet))
            elif line := sys.stdin.readline():
                delay = int(line) / 1e6
                print("ok", flush=True)
            else:
                return
        while queue and queue[0][0] <= time.monotonic():
            packet = queue.popleft()[1]
            os.write(routes[packet[DESTINATION]], packet)


def main():
    routes = {}
    for argument in sys.argv[1:]:
        name, prefix = argument.split("=")
        routes[bytes(int(part) for part in prefix.split("."))] = open_device(name)
    try:
        # A real network does not slow down when the nodes are busy.
        os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(1))
    except PermissionError:
        print("delay_line: no real-time priority; the delay grows on a busy host", file=sys.stderr)
    forward(routes)


main()
