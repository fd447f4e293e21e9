"""Holds a TURN allocation over TCP, and exits when the relay ends it. Usage: relayed_call.py HOST USER PASSWORD"""

import hashlib
import hmac
import os
import socket
import struct
import sys

USERNAME, INTEGRITY, LIFETIME, REALM, NONCE, TRANSPORT = 0x06, 0x08, 0x0D, 0x14, 0x15, 0x19
ALLOCATE, ALLOCATED = 0x0003, 0x0103
host, user, password = sys.argv[1:]
connection = socket.create_connection((host, 3478))
reader = connection.makefile("rb")


def attribute(kind, value):
    return struct.pack("!HH", kind, len(value)) + value + bytes(-len(value) % 4)


def allocate(login=b"", key=None):
    body = attribute(TRANSPORT, bytes([17, 0, 0, 0])) + attribute(LIFETIME, struct.pack("!I", 3600)) + login
    request = struct.pack("!HHI", ALLOCATE, len(body) + (24 if key else 0), 0x2112A442) + os.urandom(12) + body
    connection.sendall(request + (attribute(INTEGRITY, hmac.digest(key, request, "sha1")) if key else b""))
    result, length = struct.unpack("!HH", reader.read(20)[:4])
    rest, values = reader.read(length), {}
    while rest:
        kind, size = struct.unpack("!HH", rest[:4])
        values[kind], rest = rest[4 : 4 + size], rest[4 + size + -size % 4 :]
    return result, values


challenge = allocate()[1]
outcome, answer = allocate(
    attribute(USERNAME, user.encode()) + attribute(REALM, challenge[REALM]) + attribute(NONCE, challenge[NONCE]),
    hashlib.md5(b":".join((user.encode(), challenge[REALM], password.encode()))).digest(),
)
assert outcome == ALLOCATED, answer
print("relaying", flush=True)
reader.read()
