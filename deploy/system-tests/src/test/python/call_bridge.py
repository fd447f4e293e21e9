"""A call bridge as docs/reference/call-bridges.md describes it. It keeps one call in memory, and knows nothing of standbys.

Usage: SECRET=... call_bridge.py PORT DOMAIN
"""

import copy
import os
import sys
from xml.etree.ElementTree import SubElement

from slixmpp import JID, ComponentXMPP, Iq, Presence
from slixmpp.exceptions import XMPPError
from slixmpp.xmlstream.handler import Callback
from slixmpp.xmlstream.matcher import MatchXPath

CALL_ID, PASSCODE = "1000", "2468"
CALLS, MUC = "urn:trestle:calls:0", "http://jabber.org/protocol/muc"


class CallBridge(ComponentXMPP):
    def __init__(self, domain: str, secret: str, port: int) -> None:
        super().__init__(domain, secret, "127.0.0.1", port)
        self.admitted: set[str] = set()
        self.occupants: dict[JID, Presence] = {}  # The key is the real JID.
        self.add_event_handler("disconnected", lambda reason: self.loop.call_later(1, self.connect))
        for name, handler in (("iq", self.on_iq), ("presence", self.on_presence)):
            self.register_handler(Callback(f"call {name}", MatchXPath(f"{{{self.default_ns}}}{name}"), handler))

    def on_iq(self, iq: Iq) -> None:
        join = iq.xml.find(f"{{{CALLS}}}join")
        sender = self.occupants.get(iq["from"])
        recipient = next((jid for jid, each in self.occupants.items() if each["to"] == iq["to"]), None)
        if join is not None and iq["from"] == self.boundjid.domain.partition(".")[2]:
            if (join.get("call"), join.get("passcode")) != (CALL_ID, PASSCODE):
                raise XMPPError("not-authorized")
            self.admitted.add(join.attrib["guest"])
            result = iq.reply()
            SubElement(result.xml, f"{{{CALLS}}}call", jid=f"{CALL_ID}@{self.boundjid}", name="Planning")
            self.send(result)
        elif sender is not None and recipient is not None:
            iq["from"], iq["to"] = sender["to"], recipient
            self.send(iq)
        else:
            iq.unhandled()

    def on_presence(self, presence: Presence) -> None:
        sender, kind = presence["from"], presence.xml.get("type")
        if kind == "unavailable" and sender in self.occupants:
            del self.occupants[sender]
        elif kind is not None:
            return
        elif sender.bare not in self.admitted:
            raise XMPPError("registration-required")
        else:
            if sender not in self.occupants:
                for each in self.occupants.values():
                    self.announce(each, sender)
            self.occupants[sender] = presence
        for recipient in [*(self.occupants.keys() - {sender}), sender]:
            self.announce(presence, recipient)

    def announce(self, presence: Presence, recipient: JID) -> None:
        sent = copy.copy(presence)
        sent["from"], sent["to"] = presence["to"], recipient
        for request in sent.xml.findall(f"{{{MUC}}}x"):
            sent.xml.remove(request)
        user = SubElement(sent.xml, f"{{{MUC}#user}}x")
        if recipient == presence["from"]:
            SubElement(user, f"{{{MUC}#user}}status", code="110")
        self.send(sent)


bridge = CallBridge(sys.argv[2], os.environ["SECRET"], int(sys.argv[1]))
bridge.connect()
bridge.loop.run_forever()
