"""Sends each line of its input as a message with nbxmpp. LineSender.java describes the arguments and the output."""

import os
import sys
import threading

from gi.repository import GLib
from nbxmpp.client import Client
from nbxmpp.const import ConnectionProtocol, ConnectionType
from nbxmpp.protocol import Message
from nbxmpp.structs import StanzaHandler


def main(jid: str, recipient: str, server: str, fallback: str | None = None) -> None:
    client, loop = Client(), GLib.MainLoop()
    online, stopping = threading.Event(), threading.Event()
    waiting: list[str] = []

    def connect(address: str) -> None:
        client.set_custom_host(address, ConnectionProtocol.TCP, ConnectionType.START_TLS)
        if client._current_address:
            # A reconnection ignores the custom host, and the library has no public way to change its address.
            client._current_address = client._current_address._replace(host=address)
        client.connect()

    def send(*lines: str) -> None:
        waiting.extend(lines)
        while online.is_set() and waiting:
            client.send_stanza(Message(to=recipient, typ="chat", body=waiting.pop(0).strip()))

    def connected(_: Client, event: str) -> None:
        print("online" if event == "connected" else "resumed", flush=True)
        online.set()
        # The library resends its unacknowledged stanzas after this event.
        GLib.idle_add(send)

    def disconnected(*_: object) -> None:
        online.clear()
        if stopping.is_set():
            loop.quit()
        else:
            GLib.timeout_add(1000, connect, fallback or server)

    def read() -> None:
        for line in sys.stdin:
            GLib.idle_add(send, line)
        stopping.set()
        GLib.idle_add(client.disconnect)

    name, domain = jid.split("@")
    client.set_domain(domain)
    client.set_username(name)
    client.set_resource("sender")
    client.set_password(os.environ["PASSWORD"])
    client.set_ignore_tls_errors(True)
    for event in "connected", "resume-successful":
        client.subscribe(event, connected)
    for event in "disconnected", "connection-failed":
        client.subscribe(event, disconnected)
    client.register_handler(
        StanzaHandler("message", lambda _, message, __: print("received", message.getBody(), flush=True))
    )
    connect(server)
    threading.Thread(target=read, daemon=True).start()
    loop.run()


main(*sys.argv[1:])
