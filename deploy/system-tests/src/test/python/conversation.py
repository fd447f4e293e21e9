"""Logs in with slixmpp as applications do, without selecting a SASL mechanism. Prints one line per completed step."""

import asyncio
import os
import pathlib
import sys

import slixmpp


class Conversation(slixmpp.ClientXMPP):
    def __init__(self, jid, password, friend):
        super().__init__(jid, password)
        self.friend = friend
        self.add_event_handler("failed_auth", lambda failure: print("refused", failure["condition"], flush=True))
        self.add_event_handler("session_start", self.started)
        self.add_event_handler("message", self.told)
        self.add_event_handler("disconnected", lambda why: self.over.set_result(why))
        self.over = asyncio.get_event_loop().create_future()

    async def started(self, event):
        print("OK login", flush=True)
        self.send_presence()
        await self.get_roster()
        print("OK roster", flush=True)
        self.send_message(mto=self.friend, mbody="from Python", mtype="chat")

    def told(self, message):
        print("OK message", message["body"], flush=True)
        self.disconnect()


host, port, jid, friend, trusted = sys.argv[1:]
client = Conversation(jid, os.environ["PASSWORD"], friend)
# Trust only the node's self-signed certificate. The certificate must still be valid for the domain.
client.ca_certs = pathlib.Path(trusted)
client.add_event_handler("ssl_invalid_chain", lambda error: sys.exit(f"FAILED certificate {error}"))
client.connect((host, int(port)))
asyncio.get_event_loop().run_until_complete(asyncio.wait_for(client.over, 60))
print("OK end", flush=True)
