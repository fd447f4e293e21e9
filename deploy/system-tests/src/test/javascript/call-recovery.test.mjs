// Runs the call page's client, call and media modules with a simulated clock, socket and peer connection, and checks how long their
// decisions leave a guest without sound. All times are simulated. Usage: node --test call-recovery.test.mjs
import assert from "node:assert/strict";
import { test } from "node:test";
import FakeTimers from "@sinonjs/fake-timers";
import { JSDOM } from "jsdom";
import { Call } from "../../../../../xmpp-server/admin/src/main/resources/web/guest/call.js";
import { Client } from "../../../../../xmpp-server/admin/src/main/resources/web/guest/client.js";
import { MeshMedia } from "../../../../../xmpp-server/admin/src/main/resources/web/guest/mesh.js";
import { RoundTrip } from "../../../../../xmpp-server/admin/src/main/resources/web/guest/round-trip.js";
import { ServerConnection } from "../../../../../xmpp-server/admin/src/main/resources/web/guest/server-connection.js";
import { VideoReduction } from "../../../../../xmpp-server/admin/src/main/resources/web/guest/video-reduction.js";
import { xml } from "../../../../../xmpp-server/admin/src/main/resources/web/guest/xmpp.js";
import { Line, MEDIA_ROUND_TRIPS, peerConnectionClass, socketClass } from "./simulated-network.mjs";
import { Server } from "./simulated-server.mjs";

const LAN = 10, MOBILE = 200, SATELLITE = 700, SAMPLE_MILLIS = 50;
const { document, DOMParser, XMLSerializer } = new JSDOM().window;
Object.assign(globalThis, { document, DOMParser, XMLSerializer, location: { protocol: "https:" }, RTCRtpReceiver: { getCapabilities: () => null } });
Object.defineProperty(globalThis, "navigator", { value: {}, configurable: true });

function installClock(t) {
  const clock = FakeTimers.install({ toFake: ["setTimeout", "clearTimeout", "setInterval", "clearInterval", "performance"] });
  t.after(() => clock.uninstall());
  t.mock.method(Math, "random", () => 0.5);
  t.mock.method(console, "warn", () => undefined);
  return clock;
}

/** A guest in a call. `prepare` may change the server before the guest joins. */
async function joinCall(t, roundTripMillis, prepare = () => undefined) {
  const clock = installClock(t), line = new Line(roundTripMillis), connections = [], server = new Server(connections);
  Object.assign(globalThis, { WebSocket: socketClass(line, server), RTCPeerConnection: peerConnectionClass(line, connections) });
  prepare(server, connections);
  const own = Object.assign(new EventTarget(), { track: () => null, isLive: (source) => source === "microphone" });
  const client = new Client(["node1", "node2"], "bob@example.com", "password");
  const call = new Call(client, server.ticket(), { name: "Bob", own, hand: false, policy: "all" });
  const guest = {
    line, connections, server, call, ended: "",
    hasSound: () => Boolean(call.media?.remote(`${call.admission.call}/ann`)?.tracks.microphone?.connection.carriesMedia && server.bridge.published?.carriesMedia),
    openConnections: () => connections.filter(({ signalingState }) => signalingState !== "closed").length,
    /** Lets time pass, and returns for how much of it the guest did not hear or was not heard. */
    async silenceWithin(millis) {
      let silence = 0;
      for (let time = 0; time < millis; time += SAMPLE_MILLIS) {
        await clock.tickAsync(SAMPLE_MILLIS);
        if (!guest.hasSound()) silence += SAMPLE_MILLIS;
      }
      return silence;
    },
    async outage(millis) {
      line.isDown = true;
      await guest.silenceWithin(millis);
      line.isDown = false;
    },
    cutMedia: () => connections.forEach((connection) => { connection.isCut = true; }),
  };
  call.addEventListener("ended", ({ detail }) => {
    guest.ended = detail.reason;
    call.leave(true);
  });
  client.start().then(() => call.enter());
  guest.startMillis = await guest.silenceWithin(5_000 + 30 * roundTripMillis);
  return guest;
}

const atMost = (millis, limit) => assert.ok(millis <= limit, `${millis} ms is more than ${limit} ms`);

for (const roundTrip of [LAN, MOBILE, SATELLITE, 1_500]) {
  test(`nothing is replaced on a steady line with a round trip of ${roundTrip} ms`, async (t) => {
    const guest = await joinCall(t, roundTrip);
    atMost(guest.startMillis, 20 * roundTrip + SAMPLE_MILLIS);
    assert.equal(await guest.silenceWithin(30_000), 0);
    assert.deepEqual([guest.server.sockets.filter(({ node }) => node !== guest.server.nodes.node1).length, guest.connections.length, guest.server.bridge.joins], [0, 2, 1]);
  });
}

for (const roundTrip of [LAN, MOBILE, SATELLITE]) {
  test(`the sound returns with a line whose round trip is ${roundTrip} ms`, async (t) => {
    const guest = await joinCall(t, roundTrip);
    for (const millis of [500, 2_500, 2_500, 2_500, 8_000, 25_000]) {
      await guest.outage(millis);
      assert.equal(await guest.silenceWithin(20_000), 0, `after an outage of ${millis} ms`);
    }
    assert.deepEqual([guest.server.bridge.joins, guest.server.sessions, guest.openConnections()], [1, 1, 2]);
  });

  test(`a dead relay and a new address are overcome without a rejoin at ${roundTrip} ms`, async (t) => {
    const guest = await joinCall(t, roundTrip);
    guest.cutMedia();
    atMost(await guest.silenceWithin(20_000), 2_250 + 13 * roundTrip);
    guest.line.address++;
    atMost(await guest.silenceWithin(30_000), 2_250 + 22 * roundTrip);
    assert.deepEqual([guest.hasSound(), guest.server.bridge.joins, guest.server.sessions, guest.openConnections()], [true, 1, 1, 2]);
  });
}

test("connections that recover while their replacement is being established stay in use", async (t) => {
  const guest = await joinCall(t, MOBILE), old = [...guest.connections];
  guest.cutMedia();
  while (guest.connections.length < 4) await guest.silenceWithin(SAMPLE_MILLIS);
  assert.equal(guest.openConnections(), 4);
  for (const connection of old) connection.isCut = false;
  assert.equal(await guest.silenceWithin(10_000), 0);
  assert.deepEqual([guest.server.bridge.published, guest.openConnections()], [old[0], 2]);
});

test("a replacement that finds no path is followed by another", async (t) => {
  const guest = await joinCall(t, LAN);
  for (let time = 0; time < 10_000; time += SAMPLE_MILLIS) {
    const blocker = setInterval(guest.cutMedia, 5);
    await guest.silenceWithin(SAMPLE_MILLIS);
    clearInterval(blocker);
  }
  assert.equal(guest.call.health.summary, "reconnecting");
  atMost(await guest.silenceWithin(15_000), 11_000);
  assert.deepEqual([guest.hasSound(), guest.server.bridge.joins, guest.openConnections()], [true, 1, 2]);
});

for (const [name, change] of Object.entries({ "has no replacements": { features: "" }, "refuses the replacement": { replacementRefusal: "resource-constraint" } })) {
  test(`the page rejoins if the bridge ${name}, but not after an outage`, async (t) => {
    const guest = await joinCall(t, MOBILE, (server) => Object.assign(server.bridge, change));
    await guest.outage(2_500);
    assert.equal(await guest.silenceWithin(10_000), 0);
    guest.cutMedia();
    atMost(await guest.silenceWithin(15_000), 7_000);
    assert.deepEqual([guest.server.bridge.joins, guest.openConnections()], [2, 2]);
  });
}

for (const [fault, cause] of Object.entries({ killed: (server) => server.kill("node1"), silent: (server) => { server.nodes.node1.state = "silent"; } })) {
  test(`the session moves from a ${fault} node, and a message arrives once`, async (t) => {
    const guest = await joinCall(t, LAN);
    cause(guest.server);
    guest.call.chat.send("hello");
    assert.equal(await guest.silenceWithin(2_500), 0);
    assert.deepEqual([guest.server.session.socket.node, guest.server.bridge.chat, guest.server.bridge.joins], [guest.server.nodes.node2, ["hello"], 1]);
    assert.deepEqual([...guest.call.chat.messages.values()].map(({ state }) => state), ["delivered"]);
  });
}

test("a session that cannot be resumed is replaced, and the page rejoins", async (t) => {
  const guest = await joinCall(t, LAN);
  guest.server.session = null;
  guest.server.kill("node1");
  await guest.silenceWithin(3_000);
  assert.deepEqual([guest.hasSound(), guest.server.sessions, guest.server.bridge.joins], [true, 2, 2]);
});

test("a bridge that only pauses keeps the call", async (t) => {
  const guest = await joinCall(t, LAN);
  guest.server.bridge.isPaused = true;
  assert.equal(await guest.silenceWithin(5_000), 0);
  guest.server.bridge.resume();
  assert.equal(await guest.silenceWithin(5_000), 0);
  assert.equal(guest.server.bridge.joins, 1);
});

for (const [event, name] of [["restarts", "cb1"], ["is replaced", "cb2"]]) {
  test(`the page follows the call when its bridge ${event}`, async (t) => {
    const guest = await joinCall(t, LAN);
    guest.server.replaceBridge(name);
    guest.call.chat.send("hello");
    atMost(await guest.silenceWithin(10_000), 2_000);
    assert.deepEqual([[...guest.call.people.keys()], guest.server.bridge.chat, guest.openConnections()], [[`call@${name}.example.com/ann`], ["hello"], 2]);
  });
}

for (const [author, mark, people] of [["bridge", "", 0], ["server", '<withdrawn xmlns="urn:trestle:calls:0"/>', 1]]) {
  test(`a participant whose departure the ${author} reports is ${people ? "kept for a rejoin" : "dropped at once"}`, async (t) => {
    const guest = await joinCall(t, LAN);
    guest.server.send("presence", `type="unavailable" from="${guest.call.admission.call}/ann"`,
      `<x xmlns="http://jabber.org/protocol/muc#user"><item affiliation="none" role="none"/>${mark}</x>`);
    await guest.silenceWithin(5_000);
    assert.equal(guest.call.people.size, people);
  });

  test(`at a third-party bridge, the page ${people ? "rejoins" : "ends the call"} when the ${author} reports that the guest has left`, async (t) => {
    const guest = await joinCall(t, LAN, (server) => { server.bridge.isThirdParty = true; });
    guest.server.send("presence", `type="unavailable" from="${guest.call.admission.call}/bob"`,
      `<x xmlns="http://jabber.org/protocol/muc#user"><item affiliation="none" role="none"/><status code="110"/>${mark}</x>`);
    await guest.silenceWithin(5_000);
    assert.deepEqual([guest.ended, guest.server.bridge.joins], people ? ["", 2] : ["bridge", 1]);
  });
}

test("a join does not wait for its timeout when the call moves", async (t) => {
  const guest = await joinCall(t, LAN);
  guest.server.bridge.isPaused = true;
  guest.call.rejoin();
  await guest.silenceWithin(500);
  guest.server.replaceBridge("cb2");
  atMost(await guest.silenceWithin(10_000), 1_500);
});

for (const [condition, reason] of [["gone", "ended"], ["not-authorized", "revoked"], ["forbidden", "removed"], ["not-allowed", "locked"]]) {
  test(`a rejoin that is refused with ${condition} ends the call as ${reason}`, async (t) => {
    const guest = await joinCall(t, LAN);
    guest.server.ticketRefusal = condition;
    guest.server.replaceBridge("cb1");
    await guest.silenceWithin(2_000);
    assert.deepEqual([guest.ended, guest.openConnections()], [reason, 0]);
  });
}

test("a newcomer is told that the call is full", async (t) => {
  const guest = await joinCall(t, LAN, (server) => { server.bridge.joinRefusal = "resource-constraint"; });
  assert.equal(guest.ended, "full");
});

test("a participant waits for a bridge that has no room for it yet", async (t) => {
  const guest = await joinCall(t, LAN);
  guest.server.replaceBridge("cb2");
  guest.server.bridge.joinRefusal = "resource-constraint";
  await guest.silenceWithin(10_000);
  guest.server.bridge.joinRefusal = "";
  atMost(await guest.silenceWithin(5_000), 1_000);
});

test("the page gives up after three minutes without a server", async (t) => {
  const guest = await joinCall(t, LAN);
  for (const node of ["node1", "node2"]) guest.server.kill(node);
  await guest.silenceWithin(175_000);
  assert.equal(guest.ended, "");
  await guest.silenceWithin(15_000);
  assert.equal(guest.ended, "login");
});

test("the page gives up at once when its account is gone", async (t) => {
  const guest = await joinCall(t, LAN);
  guest.server.acceptsLogins = false;
  guest.server.kill("node1");
  await guest.silenceWithin(1_000);
  assert.equal(guest.ended, "signed-out");
});

test("a page that was logged out does not log in again, although its password is valid", async (t) => {
  const guest = await joinCall(t, LAN), { socket } = guest.server.session;
  socket.reply('<error xmlns="http://etherx.jabber.org/streams"><policy-violation/><text>this device was logged out, the password was changed</text></error>');
  socket.down(() => socket.close());
  await guest.silenceWithin(10_000);
  assert.deepEqual([guest.ended, guest.server.sockets.length], ["signed-out", 1]);
});

test("leaving during a recovery opens nothing more", async (t) => {
  const guest = await joinCall(t, MOBILE);
  guest.line.address++;
  await guest.silenceWithin(2_000);
  guest.call.leave(true);
  await guest.silenceWithin(30_000);
  assert.deepEqual([guest.openConnections(), guest.server.sockets.filter(({ readyState }) => readyState !== 3).length, guest.ended], [0, 0, ""]);
});

test("a page learns of another's failed media, and reports its own", async (t) => {
  const guest = await joinCall(t, LAN, (_, connections) => setInterval(() => connections.forEach((connection) => { connection.isCut = true; }), LAN));
  guest.server.send("presence", `type="unavailable" from="${guest.call.admission.call}/ann"`,
    '<x xmlns="http://jabber.org/protocol/muc#user"/><media-failed xmlns="urn:trestle:calls:0"/>');
  await guest.silenceWithin(45_000);
  assert.deepEqual([guest.call.unreachable, guest.server.bridge.leaveCause], ["?", "media"]);
});

test("a slow computer reduces video step by step, and restores it ever more cautiously", (t) => {
  const clock = installClock(t), reduction = new VideoReduction(2);
  const run = (seconds, codecMillis, isCpuLimited = false) => {
    for (let second = 0; second < seconds; second++) {
      clock.tick(1_000);
      reduction.add({ codecMillis, isCpuLimited });
      reduction.update();
    }
    return reduction.steps;
  };
  assert.deepEqual([run(60, 900), run(1, 2_000), run(4, 300)], [0, 0, 0], "ordinary load and one burst");
  assert.deepEqual([run(5, 1_500), run(60, 900), run(5, 300, true), run(20, 1_500)], [1, 1, 2, 2]);
  assert.deepEqual([run(30, 100), run(30, 100), run(30, 100)], [1, 1, 0]);
});

for (const [answering, expected] of [["selected", "stalled"], ["media", "working"]]) {
  test(`a connection to Janus without media is ${expected} while the ${answering} pair answers its checks`, async (t) => {
    const clock = installClock(t), pair = (id) => ({ id, type: "candidate-pair", bytesReceived: 0, responsesReceived: 0 });
    const pairs = { selected: pair("selected"), media: pair("media") }, video = { id: "video", type: "inbound-rtp", kind: "video", packetsReceived: 0 };
    globalThis.RTCPeerConnection = class extends EventTarget {
      connectionState = "connected";
      getStats = async () => new Map([pairs.selected, pairs.media, video].map((report) => [report.id, { ...report }]));
    };
    const ignore = () => undefined;
    const connection = new ServerConnection({}, { allow: (millis) => millis }, 5_000, { changed: ignore, sampled: ignore, measured: ignore, silent: ignore });
    connection.peer.dispatchEvent(new Event("connectionstatechange"));
    for (let time = 0; time < 5_000; time += SAMPLE_MILLIS) {
      pairs.media.bytesReceived += 1_000;
      video.packetsReceived++;
      await clock.tickAsync(SAMPLE_MILLIS);
    }
    assert.equal(connection.condition, "working");
    for (let second = 0; second < 3; second++) {
      pairs[answering].responsesReceived++;
      await clock.tickAsync(1_000);
    }
    assert.equal(connection.condition, expected);
  });
}

/** Two participants in a mesh, whose connections need this long after the offer or answer. Ann initiates the first session. */
function startMesh(t, connectMillis, signalingMillis) {
  const clock = installClock(t), line = new Line(connectMillis / MEDIA_ROUND_TRIPS), media = {}, ignore = () => undefined;
  globalThis.RTCPeerConnection = peerConnectionClass(line, []);
  for (const [ownJid, other] of [["bob", "ann"], ["ann", "bob"]]) {
    const people = new Map([[other, { here: ownJid === "ann", session: "1" }]]);
    const sendIq = async (type, to, jingle) => setTimeout(() => media[to].handleRequest(xml("iq", "jabber:client", { type, from: ownJid }, jingle)), signalingMillis);
    media[ownJid] = new MeshMedia({ client: { sendIq, answer: ignore, roundTrip: new RoundTrip() }, people, ownJid, sources: [], network: {},
      changed: ignore, measured: ignore, failed: ignore });
    people.get(other).here = true;
  }
  return { clock, states: () => [media.ann.remote("bob").state, media.bob.remote("ann").state] };
}

for (const signalingMillis of [LAN, 2_000]) {
  test(`slow computers connect in a mesh at the second attempt, with signaling that takes ${signalingMillis} ms`, async (t) => {
    const { clock, states } = startMesh(t, 21_000, signalingMillis);
    await clock.tickAsync(30_000);
    assert.deepEqual(states(), ["connecting", "connecting"]);
    await clock.tickAsync(12_000);
    assert.deepEqual(states(), ["connected", "connected"]);
  });
}
