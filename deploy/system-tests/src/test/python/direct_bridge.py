"""A slixmpp bridge with one connection and a reconnection loop; see DirectBridgesIT.java."""

import itertools
import pathlib
import sys

import slixmpp

domain, secret_file, *addresses = sys.argv[1:]
call = f"call@{domain}"
nodes = itertools.cycle(addresses)
ticks = itertools.count(1)
participants: dict[str, str] = {}
unsent: list[slixmpp.Message | slixmpp.Presence] = []
bridge = slixmpp.ComponentXMPP(domain, "")
online = False


def send(stanza: slixmpp.Message | slixmpp.Presence) -> None:
    if online:
        stanza.send()
    else:
        unsent.append(stanza)


def broadcast(message_id: str) -> None:
    for user in participants:
        message = bridge.make_message(user, message_id, mtype="groupchat", mfrom=call)
        message["id"] = message_id
        send(message)


def on_presence(presence: slixmpp.Presence) -> None:
    user, occupant = presence["from"].full, presence["to"].full
    if presence["type"] == "unavailable":
        for each in participants if user in participants else []:
            send(bridge.make_presence(pfrom=occupant, pto=each, ptype="unavailable"))
        participants.pop(user, None)
    elif user not in participants:
        for each, other in participants.items():
            send(bridge.make_presence(pfrom=other, pto=user))
            send(bridge.make_presence(pfrom=occupant, pto=each))
        participants[user] = occupant
        send(bridge.make_presence(pfrom=occupant, pto=user))


def on_message(message: slixmpp.Message) -> None:
    if message["type"] != "error":
        broadcast(message["id"])


def connect() -> None:
    host, port = next(nodes).split(":")
    bridge.default_domain = host  # The library resolves this name, whichever host it is given.
    bridge.connect(host, int(port))


def on_connecting(_event: object) -> None:
    bridge.cancel_schedule("connect")  # The library follows a redirect by itself.
    bridge.secret = pathlib.Path(secret_file).read_text()


def on_online(_event: object) -> None:
    global online
    online = True
    while unsent:
        unsent.pop(0).send()


def on_offline(_event: object) -> None:
    global online
    online = False


def connect_later(event: object) -> None:
    on_offline(event)
    bridge.cancel_connection_attempt()
    bridge.cancel_schedule("connect")
    bridge.schedule("connect", 1, connect)


bridge.add_event_handler("presence", on_presence)
bridge.add_event_handler("message", on_message)
bridge.add_event_handler("connecting", on_connecting)
bridge.add_event_handler("session_start", on_online)
bridge.add_event_handler("stream_error", on_offline)
bridge.add_event_handler("disconnected", connect_later)
bridge.add_event_handler("connection_failed", connect_later)
bridge.schedule("tick", 0.1, lambda: broadcast(f"{domain}/tick/{next(ticks)}"), repeat=True)
connect()
bridge.loop.run_forever()
