"""Sends each line of its input as a message with slixmpp. LineSender.java describes the arguments and the output."""

import asyncio
import os
import ssl
import sys

import slixmpp


def address(text: str) -> tuple[str, int]:
    host, port = text.split(":")
    return host, int(port)


async def main(jid: str, recipient: str, server: str, fallback: str | None = None) -> None:
    client = slixmpp.ClientXMPP(jid, os.environ["PASSWORD"])
    client.ssl_context.check_hostname = False
    client.ssl_context.verify_mode = ssl.CERT_NONE
    online = asyncio.Event()
    sent = 0

    def started(_: object) -> None:
        print("online", flush=True)
        online.set()

    def resumed(answer: slixmpp.ElementBase) -> None:
        # slixmpp does not resend the stanzas that the server has not acknowledged.
        for number in range(answer["h"], sent):
            print("abandoned", number)
        print("resumed", flush=True)
        online.set()

    def reconnect(_: object) -> None:
        online.clear()
        asyncio.get_running_loop().call_later(1, client.connect, address(fallback))

    if fallback:
        client.register_plugin("xep_0198")
        client.add_event_handler("session_resumed", resumed)
        client.add_event_handler("disconnected", reconnect)
    client.add_event_handler("sm_enabled" if fallback else "session_start", started)
    client.add_event_handler("message", lambda message: print("received", message["body"], flush=True))
    client.connect(address(server))

    lines = asyncio.StreamReader()
    await asyncio.get_running_loop().connect_read_pipe(lambda: asyncio.StreamReaderProtocol(lines), sys.stdin)
    async for line in lines:
        await online.wait()
        client.send_message(recipient, line.decode().strip(), mtype="chat")
        sent += 1
    await client.waiting_queue.join()
    await client.disconnect()


asyncio.run(main(*sys.argv[1:]))
