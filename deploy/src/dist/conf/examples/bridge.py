"""A call bridge for Trestle, as a starting point for your own.

It is a component (XEP-0114) that keeps verified TLS connections to two nodes. Each
address in its domain is a call, which users join like a room (XEP-0045). Participants
exchange chat and Jingle through the call, and ask it for TURN credentials (XEP-0215).
The calls are kept in memory, and outlast every connection.

It needs Python 3.11 and slixmpp 1.8 or newer:

    python3 bridge.py cb1.example.com cb1.secret xmpp1:5223 xmpp2:5223 xmpp3:5223

Without a list of nodes, it finds them in the SRV records of the XMPP domain.
"""

import argparse
import asyncio
import copy
import logging
import signal
import ssl
import time
from contextlib import suppress
from dataclasses import dataclass
from importlib import import_module
from pathlib import Path
from typing import Any, cast
from urllib.parse import urlsplit
from xml.etree.ElementTree import Element, SubElement

from slixmpp import JID, ComponentXMPP, Iq, Message, Presence
from slixmpp.exceptions import IqError, XMPPError
from slixmpp.xmlstream import StanzaBase
from slixmpp.xmlstream.handler import Callback
from slixmpp.xmlstream.matcher import MatchXPath

COMPONENT = "jabber:component:accept"
DISCO = "http://jabber.org/protocol/disco#info"
EXTDISCO = "urn:xmpp:extdisco:2"
MUC = "http://jabber.org/protocol/muc"
MUC_USER = MUC + "#user"
PING = "urn:xmpp:ping"
SELF_PING = MUC + "#self-ping-optimization"

CONNECTIONS = 2
PING_INTERVAL_SECONDS = 1
TIMEOUT_SECONDS = 5
RETRY_SECONDS = 0.5
LOOKUP_INTERVAL_SECONDS = 30

MAX_CALLS = 1000
MAX_CALLS_PER_ACCOUNT = 20
MAX_PARTICIPANTS = 200
MAX_PRESENCE_CHARS = 8192

# A message that bounces with one of these errors shows that its recipient has left.
GONE = {"gone", "item-not-found", "service-unavailable"}

log = logging.getLogger("bridge")


@dataclass(frozen=True)
class Node:
    host: str
    port: int

    def __str__(self) -> str:
        return f"{self.host} port {self.port}"


@dataclass(frozen=True)
class Settings:
    address: str
    server: str
    secret_file: Path
    tls: ssl.SSLContext | None
    subject: str


@dataclass
class Participant:
    user: JID  # The full JID of the user's session.
    address: JID  # The call's JID with the nickname as its resource.
    payload: list[Element]  # The content of the latest presence.


class Connection(ComponentXMPP):
    """One stream to one node. It is never reused after it has ended."""

    def __init__(self, settings: Settings, calls: "Calls") -> None:
        # Each connection reads the file, so a new secret needs no restart.
        secret = settings.secret_file.read_text(encoding="utf-8").strip()
        super().__init__(settings.address, secret)
        self.settings = settings
        self.accepted = asyncio.Event()
        self.ended = asyncio.Event()
        self.cause = "the node closed the connection"
        self.add_event_handler("session_start", lambda _: self.accepted.set())
        self.add_event_handler("disconnected", lambda _: self.ended.set())
        # slixmpp would keep a roster of all senders, and follow redirects by itself.
        for name in ("Presence", "Stream Error", "IM", "IMError"):
            self.remove_handler(name)
        for tag, handler in (
            (f"{{{self.stream_ns}}}error", self.on_stream_error),
            (f"{{{COMPONENT}}}presence", calls.on_presence),
            (f"{{{COMPONENT}}}message", calls.on_message),
            (f"{{{COMPONENT}}}iq", calls.on_iq),
        ):
            self.register_handler(Callback(tag, MatchXPath(tag), cast(Any, handler)))

    async def run(self, node: Node) -> None:
        """Serves the calls until the connection fails, and raises the cause."""
        writer = asyncio.create_task(self.run_filters())
        pings = asyncio.create_task(self.log_in_and_ping(node))
        ended = asyncio.create_task(self.ended.wait())
        try:
            await asyncio.wait([pings, ended], return_when=asyncio.FIRST_COMPLETED)
            if pings.done():
                pings.result()
            raise ConnectionError(self.cause)
        except asyncio.CancelledError:
            await self.close_stream()
            raise
        finally:
            self.abort()
            for task in (writer, pings, ended):
                task.cancel()

    async def close_stream(self) -> None:
        """Tells the cluster that the program ends, so that it ends the calls at once.

        Behind a proxy, a closed socket might only mean that the proxy has restarted.
        """
        if self.transport:
            self.send_raw(self.stream_footer)
            with suppress(TimeoutError):
                await asyncio.wait_for(self.ended.wait(), TIMEOUT_SECONDS)

    def abort(self) -> None:
        # slixmpp closes the transport before it aborts it, and may do both twice. With
        # TLS, asyncio then fails with a traceback.
        transport, self.transport = self.transport, None
        if transport:
            transport.abort()

    async def log_in_and_ping(self, node: Node) -> None:
        async with asyncio.timeout(TIMEOUT_SECONDS):
            # TLS starts with the first byte. The certificate must name the XMPP domain,
            # whichever node this is. slixmpp's own connect() cannot verify one name
            # and connect to another.
            await asyncio.get_running_loop().create_connection(
                lambda: cast(asyncio.Protocol, self),
                node.host,
                node.port,
                ssl=self.settings.tls,
                server_hostname=self.settings.server if self.settings.tls else None,
            )
            await self.accepted.wait()
        log.info("connected to %s", node)
        # A machine that loses power closes no connection, so only a ping reveals it.
        while True:
            await asyncio.sleep(PING_INTERVAL_SECONDS)
            await self.ask_server(self.boundjid, Element(f"{{{PING}}}ping"))

    async def ask_server(self, sender: JID, request: Element) -> Iq:
        """Returns the server's result or error, or raises TimeoutError."""
        iq = self.make_iq_get(ito=JID(self.settings.server), ifrom=sender)
        iq.append(request)
        try:
            return cast(Iq, await iq.send(timeout=TIMEOUT_SECONDS))
        except IqError as refusal:
            return cast(Iq, refusal.iq)
        except XMPPError as silence:
            raise TimeoutError from silence

    def connection_made(self, transport: Any, send_event: bool = True) -> None:
        self.transport = transport
        self.init_parser()
        self.send_raw(self.stream_header)

    def on_stream_error(self, error: StanzaBase) -> None:
        # The next node of the list serves as well as the one in see-other-host.
        self.cause = f"{error['condition']} {error['text']}".strip()
        self.abort()


class Calls:
    """The calls. Each stanza is answered on the connection on which it arrived."""

    def __init__(self, settings: Settings) -> None:
        self.settings = settings
        self.calls: dict[str, dict[JID, Participant]] = {}
        self.requests: set[asyncio.Task[None]] = set()

    def on_presence(self, presence: Presence) -> None:
        kind = presence.xml.get("type")
        if kind in ("unavailable", "error"):
            # The cluster also sends these for sessions that have ended, and may
            # repeat them after a reconnection.
            self.leave(presence, presence["from"])
        elif kind is None:
            self.join(presence)

    def join(self, presence: Presence) -> None:
        """Handles a join, a repeated join, or an update of a participant's presence."""
        user, address = presence["from"], presence["to"]
        refusal = self.refusal_of_join(presence)
        if refusal:
            refuse(presence, refusal)
            return
        former = self.find(address)
        if former and former.user != user:
            self.leave(presence, former.user)  # The account has a new session.
        call = self.calls.setdefault(address.bare, {})
        enters = user not in call or presence.xml.find(f"{{{MUC}}}x") is not None
        own = call[user] = Participant(user, address, payload_of(presence))
        for other in call.values():
            if other is not own:
                if enters:
                    announce(presence, other, user)
                announce(presence, own, other.user)
        announce(presence, own, user)
        if enters:
            # The subject tells a client that its join is complete.
            subject = Message(
                presence.stream, stype="groupchat", sto=user, sfrom=address.bare
            )
            text = SubElement(subject.xml, f"{{{COMPONENT}}}subject")
            text.text = self.settings.subject
            send(subject)
            log.info("%r joined %r", user.full, address.bare)

    def refusal_of_join(self, presence: Presence) -> str | None:
        user, address = presence["from"], presence["to"]
        call = self.calls.get(address.bare, {})
        holder = self.find(address)
        # Participants get TURN credentials, so users of other servers may not join.
        if user.domain != self.settings.server:
            return "forbidden"
        if not address.user or not address.resource:
            return "jid-malformed"
        if len(str(presence)) > MAX_PRESENCE_CHARS:
            return "not-acceptable"
        if user in call:
            return None if call[user].address == address else "not-acceptable"
        if holder:
            return None if holder.user.bare == user.bare else "conflict"
        joined = sum(
            each.bare == user.bare for other in self.calls.values() for each in other
        )
        is_full = len(call) >= MAX_PARTICIPANTS or (
            not call and len(self.calls) >= MAX_CALLS
        )
        if is_full or joined >= MAX_CALLS_PER_ACCOUNT:
            return "resource-constraint"
        return None

    def leave(self, cause: StanzaBase, user: JID) -> None:
        name = cause["to"].bare
        call = self.calls.get(name, {})
        if user not in call:
            return
        for each in call:
            announce(cause, call[user], each, has_left=True)
        del call[user]
        if not call:
            del self.calls[name]
        log.info("%r left %r", user.full, name)

    def on_message(self, message: Message) -> None:
        sender = self.sender_of(message)
        if message["type"] == "error":
            if message["error"]["condition"] in GONE:
                self.leave(message, message["from"])
        elif not sender:
            refuse(message, "not-acceptable")
        elif message["to"].resource:
            self.forward_to_occupant(message, sender)
        elif message["type"] == "groupchat":
            for each in self.calls[message["to"].bare]:
                forward(message, sender.address, each)
        else:
            refuse(message, "bad-request")

    def on_iq(self, iq: Iq) -> None:
        sender = self.sender_of(iq)
        request = iq.xml[0].tag if len(iq.xml) else ""
        if iq["to"].resource:
            if not sender:
                refuse(iq, "not-acceptable")
            elif iq["to"] == sender.address and is_ping(iq):
                # A client, or the cluster, asks whether it is still here (XEP-0410).
                send(iq.reply())
            else:
                # Participants negotiate media with Jingle, which passes unchanged.
                self.forward_to_occupant(iq, sender)
        elif iq["type"] not in ("get", "set"):
            return
        elif request == f"{{{EXTDISCO}}}services":
            if iq["from"] == self.settings.server:
                # The server announces changed relays. Each request gets the current
                # list, so there is nothing to update.
                send(iq.reply())
            elif sender:
                task = asyncio.create_task(self.offer_relays(iq))
                self.requests.add(task)  # The event loop keeps only a weak reference.
                task.add_done_callback(self.requests.discard)
            else:
                refuse(iq, "forbidden")
        elif request == f"{{{DISCO}}}query":
            reply = iq.reply()
            info = SubElement(reply.xml, request)
            SubElement(info, f"{{{DISCO}}}identity", category="conference", type="text")
            for feature in (DISCO, EXTDISCO, MUC, PING, SELF_PING):
                SubElement(info, f"{{{DISCO}}}feature", var=feature)
            send(reply)
        elif is_ping(iq):
            send(iq.reply())
        else:
            refuse(iq, "service-unavailable")

    async def offer_relays(self, iq: Iq) -> None:
        """Passes the cluster's relays and fresh credentials on to a participant."""
        connection = cast(Connection, iq.stream)
        request = Element(f"{{{EXTDISCO}}}services")
        try:
            # The sender names the credentials, so an operator can revoke one call's.
            answer = await connection.ask_server(iq["to"], request)
        except TimeoutError:
            refuse(iq, "remote-server-timeout")
            return
        services = answer.xml.find(request.tag)
        if answer["type"] == "error" or services is None:
            log.warning("no relays: %s", answer["error"]["condition"])
            refuse(iq, "internal-server-error")
            return
        reply = iq.reply()
        reply.xml.append(services)
        send(reply)

    def forward_to_occupant(self, stanza: StanzaBase, sender: Participant) -> None:
        recipient = self.find(stanza["to"])
        if recipient:
            forward(stanza, sender.address, recipient.user)
        else:
            refuse(stanza, "item-not-found")

    def sender_of(self, stanza: StanzaBase) -> Participant | None:
        return self.calls.get(stanza["to"].bare, {}).get(stanza["from"])

    def find(self, address: JID) -> Participant | None:
        call = self.calls.get(address.bare, {})
        return next((each for each in call.values() if each.address == address), None)


def is_ping(iq: Iq) -> bool:
    return iq["type"] == "get" and iq.xml.find(f"{{{PING}}}ping") is not None


def payload_of(stanza: StanzaBase) -> list[Element]:
    """Returns the children of a stanza, without those that only the call may write."""
    reserved = (f"{{{MUC}}}x", f"{{{MUC_USER}}}x")
    return [child for child in stanza.xml if child.tag not in reserved]


def announce(
    cause: StanzaBase, about: Participant, to: JID, has_left: bool = False
) -> None:
    presence = Presence(cause.stream, sto=to, sfrom=about.address)
    if has_left:
        presence["type"] = "unavailable"
    else:
        presence.xml.extend(about.payload)
    details = SubElement(presence.xml, f"{{{MUC_USER}}}x")
    role = "none" if has_left else "participant"
    SubElement(details, f"{{{MUC_USER}}}item", affiliation="none", role=role)
    if to == about.user:
        SubElement(details, f"{{{MUC_USER}}}status", code="110")
    send(presence)


def forward(stanza: StanzaBase, sender: JID, to: JID) -> None:
    duplicate = copy.copy(stanza)
    duplicate.xml[:] = payload_of(stanza)
    duplicate["from"], duplicate["to"] = sender, to
    send(duplicate)


def refuse(stanza: StanzaBase, condition: str) -> None:
    if stanza["type"] in ("error", "result"):
        return  # An answer is never answered (RFC 6120, 8.2.3 and 8.3.1).
    error = type(stanza)(stanza.stream, sto=stanza["from"], sfrom=stanza["to"])
    error["id"] = stanza["id"]
    error["error"]["condition"] = condition
    is_temporary = condition in ("resource-constraint", "remote-server-timeout")
    error["error"]["type"] = "wait" if is_temporary else "cancel"
    send(error)


def send(stanza: StanzaBase) -> None:
    """Sends a stanza as it is. Iq.send() would wait for the answer to a request."""
    cast(Connection, stanza.stream).send(stanza)


class Nodes:
    """The nodes of the cluster. Each has at most one of the connections."""

    def __init__(self, known: list[Node]) -> None:
        self.known = known
        self.used: set[Node] = set()
        self.released_at: dict[Node, float] = {}

    def acquire(self) -> Node | None:
        """Returns the free node whose last connection has ended longest ago."""
        free = [node for node in self.known if node not in self.used]
        if not free:
            return None
        node = min(free, key=lambda each: self.released_at.get(each, 0))
        self.used.add(node)
        return node

    def release(self, node: Node) -> None:
        self.used.remove(node)
        self.released_at[node] = time.monotonic()

    async def follow_srv_records(self, domain: str) -> None:
        """Keeps the list current. If a lookup fails, the last result stays in use."""
        aiodns = import_module("aiodns")  # slixmpp uses it too. It has no types.
        name, resolver = f"_xmpp-component._tcp.{domain}", aiodns.DNSResolver()
        while True:
            try:
                records = list(await resolver.query(name, "SRV"))
                # Trestle's records have equal weights. The target "." means no service.
                self.known = [
                    Node(record.host, record.port)
                    for record in sorted(records, key=lambda each: int(each.priority))
                    if record.host.strip(".")
                ]
                failure = "it lists no node"
            except aiodns.error.DNSError as error:
                failure = error.args[-1]
            if not self.known:
                log.warning("cannot find the nodes with %s: %s", name, failure)
            pause = LOOKUP_INTERVAL_SECONDS if self.known else TIMEOUT_SECONDS
            await asyncio.sleep(pause)


async def keep_connected(settings: Settings, calls: Calls, nodes: Nodes) -> None:
    """Keeps one connection, to a node that no other connection uses."""
    while True:
        if node := nodes.acquire():
            try:
                await Connection(settings, calls).run(node)
            except OSError as failure:
                cause = str(failure) or "no answer"
                log.warning("no connection to %s: %s", node, cause)
            nodes.release(node)
        await asyncio.sleep(RETRY_SECONDS)


async def serve(settings: Settings, listed: list[Node]) -> None:
    calls, nodes, stop = Calls(settings), Nodes(listed), asyncio.Event()
    for number in (signal.SIGINT, signal.SIGTERM):
        asyncio.get_running_loop().add_signal_handler(number, stop.set)
    # The cluster delivers to the newest connection, and uses the other when that fails.
    jobs = [keep_connected(settings, calls, nodes) for _ in range(CONNECTIONS)]
    if not listed:
        jobs.append(nodes.follow_srv_records(settings.server))
    async with asyncio.TaskGroup() as group:
        tasks = [group.create_task(job) for job in jobs]
        await stop.wait()
        for task in tasks:
            task.cancel()


def node_address(text: str) -> Node:
    parts = urlsplit("//" + text)
    if not parts.hostname:
        raise ValueError(text)
    return Node(parts.hostname, parts.port or 5223)


def main() -> None:
    parser = argparse.ArgumentParser(description="A call bridge for Trestle.")
    parser.add_argument("address", help="the bridge's domain, such as cb1.example.com")
    parser.add_argument("secret_file", type=Path, help="a file with its secret")
    parser.add_argument("nodes", nargs="*", type=node_address, help="HOST[:PORT]")
    parser.add_argument("--server", help="the XMPP domain; default: address's parent")
    parser.add_argument("--ca", help="a file with trusted CAs; default: the host's")
    parser.add_argument("--plain", action="store_true", help="no TLS, for a connector")
    parser.add_argument("--subject", default="", help="the subject of every call")
    options = parser.parse_intermixed_args()
    server = options.server or options.address.partition(".")[2]
    if not server:
        parser.error("the address must be a full domain, such as cb1.example.com")
    try:
        options.secret_file.read_text(encoding="utf-8")
        tls = None if options.plain else ssl.create_default_context(cafile=options.ca)
    except (OSError, UnicodeError) as unusable:
        parser.error(f"cannot read the secret or the CAs: {unusable}")
    logging.basicConfig(format="%(message)s")
    log.setLevel(logging.INFO)
    settings = Settings(
        options.address, server.lower(), options.secret_file, tls, options.subject
    )
    asyncio.run(serve(settings, options.nodes))


if __name__ == "__main__":
    main()
