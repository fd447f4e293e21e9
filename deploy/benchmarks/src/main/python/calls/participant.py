"""A guest who joins a call as the join page does (docs/reference/spaces-protocol.md), and counts what it receives."""

import asyncio
import base64
import collections
import itertools
import math
import time
import xml.etree.ElementTree as ElementTree
from xml.sax.saxutils import escape

from media import AUDIO, VIDEO, Connection

CALLS = "urn:trestle:calls:0"
MEDIA = "urn:trestle:calls:media:0"
SPEECH_PACKETS_PER_SECOND = 50
# A listener sends just enough audio to verify its stream.
SILENCE_PACKETS_PER_SECOND = 0.5
AUDIO_BYTES = 80
VIDEO_BYTES = 1000
REPORT_INTERVAL_SECONDS = 15


class Measurement:
    """The counts of one call. Only packets that were sent between `start` and `end` are counted."""

    def __init__(self):
        self.start = self.end = math.inf
        self.sent = collections.Counter()  # by sender and kind
        self.received = collections.Counter()  # by receiver, sender and kind
        self.delay_millis = collections.Counter()
        self.flowing = set()  # the keys of `received` for which any packet has arrived


class Participant:
    def __init__(self, number, measurement, tasks):
        self.number = number
        self.measurement = measurement
        self.tasks = tasks
        self.connections = {"send": Connection(True), "receive": Connection(False, self.on_packet)}
        self.ids = itertools.count()
        self.pending = {}
        self.session = asyncio.get_running_loop().create_future()
        self.packets = 0
        self.socket = self.call = self.domain = None

    async def join(self, http, origin, call_id, speaks, frames_per_second):
        async with http.post(origin + "/api/join", data={"call": call_id}) as response:
            admission = await response.json()
        if not admission["success"]:
            raise ConnectionError(f"participant {self.number} was not admitted: {admission['error']}")
        self.call = admission["call"]
        user, self.domain = admission["user"].split("@")
        self.socket = await http.ws_connect(origin + "/xmpp-websocket", protocols=["xmpp"])
        await self.log_in(user, admission["password"])
        await self.socket.send_str(
            f"<presence xmlns='jabber:client' to='{self.call}/{admission['nickname']}'>"
            f"<nick xmlns='http://jabber.org/protocol/nick'>Guest {self.number + 1}</nick>"
            f"<media xmlns='{CALLS}' audio='on' video='camera'/>"
            f"<ticket xmlns='{CALLS}'>{admission['ticket']}</ticket></presence>")
        await self.session
        sending = self.connections["send"]
        candidates = await sending.candidates()
        answer = await self.request("publish", "", sending.offer())
        for candidate in candidates:
            await self.request("candidate", "connection='send'", candidate)
        await sending.connect(answer.findtext(f"{{{MEDIA}}}answer"))
        audio_rate = SPEECH_PACKETS_PER_SECOND if speaks else SILENCE_PACKETS_PER_SECOND
        self.tasks.create_task(sending.send_media(self.number, AUDIO, audio_rate, AUDIO_BYTES, self.on_sent))
        self.tasks.create_task(sending.send_media(self.number, VIDEO, frames_per_second, VIDEO_BYTES, self.on_sent))
        self.tasks.create_task(self.report_regularly())

    async def log_in(self, user, password):
        stream = f"<open xmlns='urn:ietf:params:xml:ns:xmpp-framing' version='1.0' to='{self.domain}'/>"
        proof = base64.b64encode(f"\0{user}\0{password}".encode()).decode()
        auth = f"<auth xmlns='urn:ietf:params:xml:ns:xmpp-sasl' mechanism='PLAIN'>{proof}</auth>"
        for request, expected in [(stream, "PLAIN"), (auth, "<success"), (stream, "xmpp-bind")]:
            await self.socket.send_str(request)
            while expected not in (text := await self.socket.receive_str()):
                if "<open" not in text:
                    raise ConnectionError(f"participant {self.number} cannot log in: {text}")
        self.tasks.create_task(self.read())
        await self.ask(self.domain, "<bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'/>")

    async def ask(self, to, payload):
        name = str(next(self.ids))
        self.pending[name] = answer = asyncio.get_running_loop().create_future()
        await self.socket.send_str(f"<iq xmlns='jabber:client' type='set' to='{to}' id='{name}'>{payload}</iq>")
        return await answer

    async def request(self, name, attributes, text):
        return await self.ask(
            self.call, f"<{name} xmlns='{MEDIA}' session='{await self.session}' {attributes}>{escape(text)}</{name}>")

    async def read(self):
        async for message in self.socket:
            stanza = ElementTree.fromstring(message.data)
            if stanza.get("type") in ("error", "unavailable") or stanza.find(f"{{{CALLS}}}rejoin") is not None:
                raise ConnectionError(f"participant {self.number} received {message.data[:1000]}")
            if (joined := stanza.find(f".//{{{CALLS}}}joined")) is not None:
                if joined.get("mode") != "janus":
                    raise ConnectionError(f"the call uses the media mode {joined.get('mode')}")
                self.session.set_result(stanza.find(f"{{{CALLS}}}participant").get("session"))
            elif stanza.get("type") == "result":
                self.pending.pop(stanza.get("id")).set_result(stanza)
            elif stanza.get("type") in ("get", "set"):
                await self.socket.send_str(
                    f"<iq xmlns='jabber:client' type='result' to='{stanza.get('from')}' id='{stanza.get('id')}'/>")
                await self.handle(stanza[0])
        raise ConnectionError(f"the node has disconnected participant {self.number}")

    async def handle(self, request):
        if request.tag == f"{{{MEDIA}}}candidate":
            await self.connections[request.get("connection")].add_candidate(request.text)
        elif request.tag == f"{{{MEDIA}}}offer":
            self.tasks.create_task(self.answer(request.get("version"), request.findtext(f"{{{MEDIA}}}sdp")))

    async def answer(self, version, offer):
        receiving = self.connections["receive"]
        candidates = await receiving.candidates() if version == "1" else []
        await self.request("answer", f"version='{version}'", receiving.answer(offer))
        for candidate in candidates:
            await self.request("candidate", "connection='receive'", candidate)
        if version == "1":
            await receiving.connect(offer)

    async def report_regularly(self):
        while True:
            await asyncio.sleep(REPORT_INTERVAL_SECONDS)
            await self.report()

    async def report(self):
        received, self.packets = self.packets, 0
        await self.ask(self.domain, f"<report xmlns='urn:trestle:call-quality:0' call='{self.call}' "
                                    f"transport='direct' mode='janus' received='{received}'/>")

    def on_sent(self, kind, sent_at):
        if self.measurement.start <= sent_at < self.measurement.end:
            self.measurement.sent[self.number, kind] += 1

    def on_packet(self, sender, kind, sent_at):
        measurement = self.measurement
        self.packets += 1
        if measurement.start <= sent_at < measurement.end:
            measurement.received[self.number, sender, kind] += 1
            measurement.delay_millis[int((time.monotonic() - sent_at) * 1000)] += 1
        else:
            measurement.flowing.add((self.number, sender, kind))

    async def close(self):
        if self.socket:
            await self.socket.close()
        for connection in self.connections.values():
            await connection.stop()
            await connection.transport.stop()
