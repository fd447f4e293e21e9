"""A component as slixmpp's manual describes it: one connection, and no knowledge of Trestle.

It sends each line of its input as XML, prints one line per received stanza, and answers pings.
"""

import asyncio
import os
import sys

import slixmpp
from slixmpp.xmlstream.handler import Callback
from slixmpp.xmlstream.matcher import MatchXPath


class Component(slixmpp.ComponentXMPP):
    def __init__(self, jid, secret, host, port):
        super().__init__(jid, secret, host, port)
        self.over = asyncio.get_event_loop().create_future()
        self.add_event_handler("session_start", lambda event: print("connected", flush=True))
        self.add_event_handler("stream_error", lambda error: print("closed", error["condition"], flush=True))
        self.add_event_handler("disconnected", lambda why: self.over.done() or self.over.set_result(why))
        for name in ("message", "presence", "iq"):
            self.register_handler(Callback(name, MatchXPath(f"{{{self.default_ns}}}{name}"), self.report))

    def report(self, stanza):
        print("stanza", stanza["from"], stanza.xml.get("type", "available"), stanza["id"], flush=True)
        if stanza["type"] == "get" and stanza.xml.find("{urn:xmpp:ping}ping") is not None:
            stanza.reply().send()
        else:
            stanza.unhandled()

    async def send_input(self):
        reader = asyncio.StreamReader()
        await self.loop.connect_read_pipe(lambda: asyncio.StreamReaderProtocol(reader), sys.stdin)
        while line := await reader.readline():
            self.send(line.decode().strip())
        self.disconnect()


host, port, jid = sys.argv[1:]
component = Component(jid, os.environ["SECRET"], host, int(port))
component.connect()
sending = component.loop.create_task(component.send_input())
component.loop.run_until_complete(component.over)
print("disconnected", flush=True)
