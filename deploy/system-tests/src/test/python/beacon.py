"""A slixmpp component with the library's defaults; see BeaconProgram.java."""

import os
import sys
import time

import slixmpp

port, domain, user, machine = sys.argv[1:]
component = slixmpp.ComponentXMPP(domain, os.environ["SECRET"], "127.0.0.1", int(port))
component.register_plugin("xep_0199")


def on_session(_event: object) -> None:
    term = f"{machine} {time.time_ns() // 1_000_000}"
    component.schedule("beacon", 0.2, lambda: component.send_message(user, term, mtype="headline", mfrom=domain), repeat=True)


def on_disconnected(_reason: object) -> None:
    component.cancel_schedule("beacon")
    component.loop.call_later(1, component.connect)


component.add_event_handler("session_start", on_session)
component.add_event_handler("disconnected", on_disconnected)
component.connect()
component.loop.run_forever()
