"""A call bridge behind a local connector, which answers each request with the name of its host. Usage: answering_bridge.py JID SECRET-FILE"""

import hashlib
import re
import socket
import sys

jid, secret_file = sys.argv[1:]
with open(secret_file) as file:
    secret = file.read().strip()

connection = socket.create_connection(("127.0.0.1", 5347))
connection.sendall(f"<stream:stream xmlns='jabber:component:accept' xmlns:stream='http://etherx.jabber.org/streams' to='{jid}'>".encode())
text = ""
while data := connection.recv(65536):
    complete, _, rest = (text + data.decode()).rpartition(">")
    text = rest
    for name, attributes in re.findall(r"<(stream:stream|iq) ([^>]*)", complete):
        value = dict(re.findall(r"(\w+)=['\"]([^'\"]*)", attributes))
        if name != "iq":
            connection.sendall(f"<handshake>{hashlib.sha1((value['id'] + secret).encode()).hexdigest()}</handshake>".encode())
        elif value["type"] == "get":
            host = f"<host xmlns='urn:example:host'>{socket.gethostname()}</host>"
            connection.sendall(f"<iq type='result' id='{value['id']}' from='{value['to']}' to='{value['from']}'>{host}</iq>".encode())
