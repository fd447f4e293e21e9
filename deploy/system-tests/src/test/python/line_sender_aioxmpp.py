"""Sends each line of its input as a message with aioxmpp. LineSender.java describes the arguments and the output."""

import asyncio
import os
import sys

import aioxmpp
import aioxmpp.connector
import aioxmpp.dispatcher


def peer(text: str) -> tuple[str, int, aioxmpp.connector.STARTTLSConnector]:
    host, port = text.split(":")
    return host, int(port), aioxmpp.connector.STARTTLSConnector()


async def main(jid: str, recipient: str, server: str, fallback: str | None = None) -> None:
    security = aioxmpp.make_security_layer(os.environ["PASSWORD"], no_verify=True)
    client = aioxmpp.Client(aioxmpp.JID.fromstr(jid), security, override_peer=[peer(server)])

    def started() -> None:
        client.override_peer = [peer(fallback or server)]
        print("online", flush=True)

    client.on_stream_established.connect(started)
    client.on_stream_resumed.connect(lambda: print("resumed", flush=True))
    client.on_failure.connect(lambda error: print("error", repr(error), flush=True))
    client.summon(aioxmpp.dispatcher.SimpleMessageDispatcher).register_callback(
        None, None, lambda message: print("received", message.body.any(), flush=True)
    )

    # The library reconnects by itself, and queues the messages meanwhile.
    async with client.connected():
        last = None
        while line := await asyncio.to_thread(sys.stdin.readline):
            message = aioxmpp.Message(aioxmpp.MessageType.CHAT, to=aioxmpp.JID.fromstr(recipient))
            message.body[None] = line.strip()
            # The library gives up if it writes before it has handled the end of its connection, which takes several iterations.
            for _ in range(5):
                await asyncio.sleep(0)
            last = client.enqueue(message)
        if last:
            await last


asyncio.run(main(*sys.argv[1:]))
