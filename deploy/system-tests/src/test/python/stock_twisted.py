"""A Twisted bridge that keeps the library's reconnection; see StockBridgesIT.java."""

import sys

from twisted.internet import reactor, task
from twisted.words.protocols.jabber import component
from twisted.words.xish import domish

domain, secret, host, port = sys.argv[1:]


class Call(component.Service):
    def __init__(self):
        self.participants = set()
        self.stream = None
        self.ticking = True

    def componentConnected(self, stream):
        self.stream = stream
        stream.addObserver("/presence", self.on_presence)
        stream.addObserver("/message", self.on_message)

    def componentDisconnected(self):
        self.stream = None

    def on_presence(self, presence):
        if presence.getAttribute("type") == "unavailable":
            self.participants.discard(presence["from"])
        elif not presence.hasAttribute("type"):
            self.participants.add(presence["from"])
            self.send(domish.Element((None, "presence"), attribs={"from": presence["to"], "to": presence["from"]}))

    def on_message(self, message):
        if message.getAttribute("type") != "error":
            self.ticking = not message["id"].endswith("/quiet")
            self.broadcast(message["id"])

    def broadcast(self, message_id):
        for user in self.participants:
            attributes = {"type": "groupchat", "from": f"call@{domain}", "to": user, "id": message_id}
            message = domish.Element((None, "message"), attribs=attributes)
            message.addElement("body", content=message_id)
            self.send(message)

    def tick(self):
        if self.ticking and self.stream is not None:
            self.broadcast("tick")


manager = component.buildServiceManager(domain, secret, f"tcp:{host}:{port}")
call = Call()
call.setServiceParent(manager)
manager.startService()
task.LoopingCall(call.tick).start(0.2)
reactor.run()
