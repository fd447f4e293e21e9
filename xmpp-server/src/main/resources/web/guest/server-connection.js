// One peer connection to the call bridge's media server. It exchanges candidates and detects the loss of its network path.

const WATCH_MILLIS = 250;
/** A connection that is not established within this time has failed. Browsers would wait much longer. */
const CONNECT_LIMIT_MILLIS = 15_000;
/** The packets after which media has certainly started. From then on, the server sends at least one report per second. */
const MIN_PACKETS = 20;

/**
 * @typedef {object} ServerConnectionEvents
 * @property {(candidate: string) => void} candidate a local candidate; never called before the current step has finished
 * @property {() => void} changed the connection state has changed
 * @property {(error: unknown) => void} failed
 * @property {() => void} stalled nothing has arrived within the stall limit
 */

export class ServerConnection {
  /** The totals of all received streams. */
  packets = {received: 0, lost: 0};
  #events;
  #stallMillis;
  #established = false;
  #queue = Promise.resolve();
  /** The server's candidates that have arrived before its session description. @type {string[]} */
  #earlyCandidates = [];

  /**
   * @param {RTCConfiguration} network
   * @param {number} stallMillis
   * @param {ServerConnectionEvents} events
   */
  constructor(network, stallMillis, events) {
    this.#events = events;
    this.#stallMillis = stallMillis;
    this.peer = new RTCPeerConnection({...network, bundlePolicy: 'max-bundle'});
    this.peer.addEventListener('icecandidate', ({candidate}) => {
      if (candidate?.candidate && candidate.protocol !== 'tcp') this.enqueue(() => events.candidate(candidate.candidate));
    });
    this.peer.addEventListener('connectionstatechange', () => {
      // Before the first success, a failure is not final: a relay refuses the server's private address before its relay address arrives.
      if (this.#established && ['disconnected', 'failed'].includes(this.state)) events.failed(`the connection is ${this.state}`);
      this.#established ||= this.state === 'connected';
      events.changed();
    });
    this.#watch().catch((error) => this.state !== 'closed' && events.failed(error));
  }

  /** @returns {RTCPeerConnectionState} */
  get state() {
    return this.peer.connectionState;
  }

  /**
   * Runs steps sequentially, so that a candidate is sent after the session description to which it belongs.
   * @param {() => unknown} step
   */
  enqueue(step) {
    this.#queue = this.#queue.then(async () => {
      if (this.state !== 'closed') await step();
    }).catch((error) => {
      if (this.state !== 'closed') this.#events.failed(error);
    });
  }

  /**
   * @param {RTCSdpType} type
   * @param {string} sdp with the line ends that XML has left
   */
  async setRemote(type, sdp) {
    await this.peer.setRemoteDescription({type, sdp: `${sdp.trim().split(/\r?\n/).join('\r\n')}\r\n`});
    for (const candidate of this.#earlyCandidates.splice(0)) this.addCandidate(candidate);
  }

  /** @param {string} candidate */
  addCandidate(candidate) {
    if (!this.peer.remoteDescription) this.#earlyCandidates.push(candidate);
    else this.peer.addIceCandidate({candidate, sdpMLineIndex: 0}).catch(() => undefined); // Another candidate may work.
  }

  /** Detects a dead relay or server, which takes a browser seven seconds. A paused page does not count as a stall. */
  async #watch() {
    const start = performance.now();
    let bytes = 0, silentMillis = 0;
    for (;;) {
      await new Promise((resolve) => setTimeout(resolve, WATCH_MILLIS));
      if (this.state === 'closed') return;
      if (!this.#established && performance.now() - start > CONNECT_LIMIT_MILLIS) throw new Error('no network path');
      const now = await this.#statistics();
      this.packets = now.packets;
      silentMillis = now.bytes === bytes && now.sent + now.packets.received >= MIN_PACKETS ? silentMillis + WATCH_MILLIS : 0;
      bytes = now.bytes;
      if (silentMillis >= this.#stallMillis) return this.#events.stalled();
    }
  }

  async #statistics() {
    const total = {bytes: 0, sent: 0, packets: {received: 0, lost: 0}};
    for (const report of (await this.peer.getStats()).values()) {
      if (report.type === 'candidate-pair') total.bytes += report.bytesReceived ?? 0;
      if (report.type === 'outbound-rtp') total.sent += report.packetsSent ?? 0;
      if (report.type === 'inbound-rtp') {
        total.packets.received += report.packetsReceived ?? 0;
        total.packets.lost += report.packetsLost ?? 0;
      }
    }
    return total;
  }

  close() {
    this.peer.close();
  }
}
