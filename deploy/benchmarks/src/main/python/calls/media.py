"""A WebRTC connection with real ICE, DTLS and SRTP, which neither encodes nor decodes."""

import asyncio
import contextlib
import re
import socket
import struct
import time

import aioice.ice
from aiortc import (RTCCertificate, RTCDtlsFingerprint, RTCDtlsParameters, RTCDtlsTransport, RTCIceGatherer,
                    RTCIceParameters, RTCIceTransport)
from aiortc.sdp import candidate_from_sdp, candidate_to_sdp

# aioice waits only half a second for each consent check, which a busy host does not meet. Janus needs no such checks.
aioice.ice.CONSENT_INTERVAL = 24 * 3600

AUDIO, VIDEO = 0, 1
PAYLOAD_TYPES = (111, 96)
CLOCK_RATES = (48_000, 90_000)
# An Opus table of contents for 20 ms, and a VP8 payload descriptor with the header of a 320x180 key frame.
PAYLOAD_HEADERS = (b"\x78", b"\x10\x10\x00\x00\x9d\x01\x2a\x40\x01\xb4\x00")
# Ends every payload: the sender's number, the kind of media, and the time of sending.
TRAILER = struct.Struct("!HBd")
RECEIVE_BUFFER_BYTES = 4 << 20
CERTIFICATE = RTCCertificate.generateCertificate()
COPIED_TO_ANSWER = ("m=", "c=", "a=mid:", "a=rtcp-mux", "a=rtpmap:", "a=fmtp:", "a=rtcp-fb:", "a=extmap:")


class Connection(RTCDtlsTransport):
    """Calls on_packet(sender, kind, sent_at) for each media packet that passes SRTP authentication."""

    def __init__(self, offers, on_packet=None):
        # An empty list, because aiortc would otherwise contact a public STUN server.
        self.gatherer = RTCIceGatherer(iceServers=[])
        self.gatherer._connection.ice_controlling = offers
        super().__init__(RTCIceTransport(self.gatherer), [CERTIFICATE])
        self.on_packet = on_packet
        self.sequence = [0, 0]
        self.version = 0

    async def candidates(self):
        await self.gatherer.gather()
        return ["candidate:" + candidate_to_sdp(each) for each in self.gatherer.getLocalCandidates()]

    async def add_candidate(self, text):
        candidate = candidate_from_sdp(text.split(":", 1)[1])
        if candidate.type == "host":
            await self.transport.addRemoteCandidate(candidate)

    async def connect(self, sdp):
        def value(name):
            return re.search(f"^a={name}(.+)$", sdp, re.MULTILINE)[1]

        await self.transport.start(RTCIceParameters(value("ice-ufrag:"), value("ice-pwd:")))
        await self.start(RTCDtlsParameters([RTCDtlsFingerprint("sha-256", value("fingerprint:sha-256 "))]))
        if self.state != "connected":
            raise ConnectionError(f"the connection to Janus is {self.state}")
        for protocol in self.gatherer._connection._protocols:
            udp = protocol.transport._sock
            udp.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, RECEIVE_BUFFER_BYTES)
            asyncio.get_running_loop()._add_reader(udp.fileno(), self.drain, udp, protocol)

    def drain(self, udp, protocol):
        """Reads all waiting packets. aiortc would pass each through a queue and a task, which costs more than SRTP."""
        with contextlib.suppress(BlockingIOError):
            while True:
                data, address = udp.recvfrom(2048)
                if data[0] < 128:  # STUN or DTLS (RFC 7983)
                    protocol.datagram_received(data, address)
                elif data[1] & 0x7F in PAYLOAD_TYPES:  # RTCP is ignored.
                    packet = self._rx_srtp.unprotect(data)
                    self.on_packet(*TRAILER.unpack_from(packet, len(packet) - TRAILER.size))

    def session_lines(self, mids):
        self.version += 1
        return ["v=0", f"o=- 1 {self.version} IN IP4 127.0.0.1", "s=-", "t=0 0", "a=group:BUNDLE " + " ".join(mids)]

    def transport_lines(self, setup):
        ice = self.gatherer.getLocalParameters()
        return [f"a=ice-ufrag:{ice.usernameFragment}", f"a=ice-pwd:{ice.password}", "a=ice-options:trickle",
                f"a=fingerprint:sha-256 {self.getLocalParameters().fingerprints[0].value}", f"a=setup:{setup}"]

    def offer(self):
        lines = self.session_lines(["0", "1"])
        for kind, (name, codec) in enumerate([("audio", "opus/48000/2"), ("video", "VP8/90000")]):
            lines += [f"m={name} 9 UDP/TLS/RTP/SAVPF {PAYLOAD_TYPES[kind]}", "c=IN IP4 0.0.0.0", f"a=mid:{kind}",
                      *self.transport_lines("actpass"), "a=sendonly", "a=rtcp-mux",
                      f"a=rtpmap:{PAYLOAD_TYPES[kind]} {codec}", f"a=ssrc:{kind + 1} cname:bench"]
        return "\n".join(lines) + "\n"

    def answer(self, offer):
        """Repeats the transport and the codecs in every section, so that the answer is as large as a browser's."""
        lines = self.session_lines(re.findall("^a=mid:(.+)$", offer, re.MULTILINE))
        transport = self.transport_lines("active")
        for section in re.split("^(?=m=)", offer, flags=re.MULTILINE)[1:]:
            lines += [line for line in section.splitlines() if line.startswith(COPIED_TO_ANSWER)]
            lines += [*transport, "a=inactive" if "a=inactive" in section else "a=recvonly"]
        return "\n".join(lines) + "\n"

    async def send_media(self, sender, kind, per_second, size, on_sent):
        """Sends packets of `size` payload bytes until it is cancelled. Each packet is one frame."""
        due = time.monotonic()
        while True:
            now = time.monotonic()
            self.sequence[kind] += 1
            header = struct.pack("!BBHII", 0x80, PAYLOAD_TYPES[kind] | kind << 7, self.sequence[kind] & 0xFFFF,
                                 int(now * CLOCK_RATES[kind]) & 0xFFFFFFFF, kind + 1)
            payload = PAYLOAD_HEADERS[kind].ljust(size - TRAILER.size, b"\0") + TRAILER.pack(sender, kind, now)
            await self._send_rtp(header + payload)
            on_sent(kind, now)
            # A sender that was delayed skips the missed packets, instead of sending them during the measurement.
            due = max(due + 1 / per_second, now)
            await asyncio.sleep(max(0, due - time.monotonic()))

    async def _handle_rtp_data(self, data, arrival_time_ms):
        """Discards the packets that arrive before `drain` takes over."""

    async def _handle_rtcp_data(self, data):
        """Discards them too."""
