"""A slixmpp bridge that keeps the library's redirects and back-off; see StockBridgesIT.java."""

import sys

import slixmpp

domain, secret, host, port = sys.argv[1:]
participants: set[str] = set()
bridge = slixmpp.ComponentXMPP(domain, secret, host, int(port))
ticking = True


def broadcast(message_id: str) -> None:
    for user in participants:
        message = bridge.make_message(user, message_id, mtype="groupchat", mfrom=f"call@{domain}")
        message["id"] = message_id
        message.send()


def on_presence(presence: slixmpp.Presence) -> None:
    if presence["type"] == "unavailable":
        participants.discard(presence["from"].full)
    elif presence["type"] == "available":
        participants.add(presence["from"].full)
        bridge.send_presence(pfrom=presence["to"], pto=presence["from"])


def on_message(message: slixmpp.Message) -> None:
    global ticking
    if message["type"] != "error":
        ticking = not message["id"].endswith("/quiet")
        broadcast(message["id"])


def tick() -> None:
    if ticking and bridge.session_bind_event.is_set():
        broadcast("tick")


bridge.add_event_handler("presence", on_presence)
bridge.add_event_handler("message", on_message)
# The library retries a failed attempt, but leaves the first one after a lost connection to the program.
bridge.add_event_handler("disconnected", lambda _reason: bridge.connect())
bridge.schedule("tick", 0.2, tick, repeat=True)
bridge.connect()
bridge.loop.run_forever()
