// A line with delay and outages, and the WebSocket and the peer connection of a browser on that line. All of them follow the timers
// of the test's clock.

/** What Linux adds to the round-trip time for the first retransmission of TCP. */
const MIN_RETRANSMISSION_MILLIS = 200;
const SOCKET_ROUND_TRIPS = 3, PACKET_MILLIS = 20;
export const MEDIA_ROUND_TRIPS = 8;

export class Line {
  isDown = false;
  /** Changes when the browser moves to another network, which silently ends everything that was opened before. */
  address = 0;

  constructor(roundTripMillis) {
    this.roundTripMillis = roundTripMillis;
  }

  /** Returns a function that delivers in order, and retransmits with a growing delay while the line is down or `isLost` holds. */
  pipe(isLost) {
    const { address } = this, queue = [];
    const transmit = (packet, backoff) => setTimeout(() => {
      if (this.isDown || address !== this.address || isLost()) return setTimeout(() => transmit(packet, 2 * backoff), backoff - this.roundTripMillis / 2);
      packet.hasArrived = true;
      while (queue[0]?.hasArrived) queue.shift().deliver();
    }, this.roundTripMillis / 2);
    return (deliver) => transmit(queue[queue.push({ deliver }) - 1], this.roundTripMillis + MIN_RETRANSMISSION_MILLIS);
  }

  /** Runs a handshake, and then `done`. */
  handshake(roundTrips, isLost, done) {
    const send = this.pipe(isLost), step = (left) => (left ? send(() => step(left - 1)) : done());
    step(2 * roundTrips);
  }
}

/** Returns the class `WebSocket`, whose instances connect to the nodes of a simulated server. */
export const socketClass = (line, server) => class extends EventTarget {
  static OPEN = 1;
  readyState = 0;

  constructor(url) {
    super();
    this.node = server.nodes[new URL(url).host];
    const isLost = () => this.node.state === "silent";
    this.up = line.pipe(isLost);
    this.down = line.pipe(isLost);
    server.sockets.push(this);
    line.handshake(SOCKET_ROUND_TRIPS, isLost, () => {
      if (this.node.state === "killed") return this.close();
      if (this.readyState) return;
      this.readyState = 1;
      this.dispatchEvent(new Event("open"));
    });
  }

  send(text) {
    this.up(() => this.node.state === "killed" || server.receive(this, text));
  }

  /** Sends from the server's end. */
  reply(data) {
    this.down(() => this.readyState === 1 && this.dispatchEvent(new MessageEvent("message", { data })));
  }

  close() {
    if (this.readyState === 3) return;
    this.readyState = 3;
    setTimeout(() => this.dispatchEvent(new Event("close")));
  }
};

/** Returns the class `RTCPeerConnection`. Its session description is its index in `all`, by which the simulated bridge finds it. */
export const peerConnectionClass = (line, all) => class extends EventTarget {
  signalingState = "stable";
  connectionState = "new";
  /** Whether the media server has closed the connection, or its relay has died. */
  isCut = false;
  #address = line.address;
  #transceivers = [];
  #packets = 0;
  #timer = setInterval(() => { this.#packets += Number(this.carriesMedia); }, PACKET_MILLIS);

  constructor() {
    super();
    this.index = all.push(this) - 1;
  }

  get carriesMedia() {
    return this.connectionState === "connected" && !this.isCut && !line.isDown && this.#address === line.address;
  }

  addTransceiver(track) {
    const kind = track.kind ?? track, sender = { track: null, replaceTrack: async () => undefined };
    return this.#transceivers[this.#transceivers.push({ mid: String(this.#transceivers.length), sender, receiver: { track: { kind, connection: this } } }) - 1];
  }

  getTransceivers() {
    return this.#transceivers;
  }

  getSenders() {
    return [];
  }

  async setLocalDescription() {
    this.localDescription = { sdp: String(this.index) };
  }

  async setRemoteDescription(description) {
    if (description.type === "offer") this.addTransceiver("audio");
    this.remoteDescription = description;
    line.handshake(MEDIA_ROUND_TRIPS, () => this.isCut || this.#address !== line.address, () => {
      if (this.signalingState === "closed") return;
      this.connectionState = "connected";
      this.dispatchEvent(new Event("connectionstatechange"));
    });
  }

  async getStats() {
    return new Map([["audio", { id: "audio", type: "inbound-rtp", kind: "audio", mid: "0", packetsReceived: this.#packets }]]);
  }

  close() {
    this.signalingState = this.connectionState = "closed";
    clearInterval(this.#timer);
  }
};
