// One peer connection to the call bridge's media server. It exchanges candidates and detects the loss of its network path.
import {ConnectionMonitor} from './connection-monitor.js';

/** The packets after which media has certainly started. From then on, the server sends at least one report per second. */
const MIN_PACKETS = 20;
/** The silence that the interval between those reports does not explain. */
const SILENCE_MILLIS = 1_250;
/**
 * Without steady traffic for this long, a silence counts only after this tolerance. A connection that sends no video receives only
 * the server's reports, and the first of them can take three seconds.
 */
const STEADY_MILLIS = 2_000, SPARSE_TOLERANCE_MILLIS = 2_500;
/** The silence after which a replacement is worth its cost. */
const STALL_MILLIS = 1_750;
/** The silence after which the signaling connection is tested. */
const EARLY_SILENCE_MILLIS = 500;

/**
 * @typedef {object} ServerConnectionEvents
 * @property {(candidate: string) => void} candidate a local candidate; never called before the current step has finished
 * @property {() => void} changed the connection state has changed
 * @property {() => void} sampled the condition may have changed
 * @property {(measurement: import('./connection-monitor.js').Measurement) => void} measured
 * @property {() => void} silent nothing has arrived for a moment
 * @property {(error: unknown) => void} failed a step of the negotiation has failed
 */

export class ServerConnection {
  #events;
  #monitor = new ConnectionMonitor(true);
  #roundTrip;
  #deadline;
  #established = false;
  #queue = Promise.resolve();
  /** The server's candidates that have arrived before its session description. @type {string[]} */
  #earlyCandidates = [];

  /**
   * @param {RTCConfiguration} network
   * @param {import('./round-trip.js').RoundTrip} roundTrip
   * @param {number} connectMillis how long the connection may take to be established
   * @param {ServerConnectionEvents} events
   */
  constructor(network, roundTrip, connectMillis, events) {
    this.#events = events;
    this.#roundTrip = roundTrip;
    this.#deadline = performance.now() + connectMillis;
    this.peer = new RTCPeerConnection({...network, bundlePolicy: 'max-bundle'});
    this.peer.addEventListener('icecandidate', ({candidate}) => {
      if (candidate?.candidate && candidate.protocol !== 'tcp') this.enqueue(() => events.candidate(candidate.candidate));
    });
    this.peer.addEventListener('connectionstatechange', () => {
      this.#established ||= this.peer.connectionState === 'connected';
      events.changed();
    });
    this.#monitor.run(this.peer, {measured: events.measured, sampled: () => {
      if (this.#silentMillis === EARLY_SILENCE_MILLIS) events.silent();
      events.sampled();
    }});
  }

  /**
   * Detects a dead relay or server, which takes a browser seven seconds.
   * @returns {import('./media-recovery.js').Condition}
   */
  get condition() {
    // Before the first success, a failure is not final: a relay refuses the server's private address before its relay address arrives.
    if (!this.#established) return performance.now() < this.#deadline ? 'pending' : 'stalled';
    if (this.peer.connectionState !== 'connected' || this.#silentMillis >= this.#roundTrip.allow(STALL_MILLIS, 1)) return 'stalled';
    return this.state === 'connected' ? 'working' : 'pending';
  }

  /** @returns {import('./quality.js').LinkState} */
  get state() {
    if (!this.#established) return 'connecting';
    return this.peer.connectionState === 'connected' && this.#silentMillis < SILENCE_MILLIS ? 'connected' : 'reconnecting';
  }

  get #silentMillis() {
    const {packets, silentMillis, steadyMillis} = this.#monitor;
    return packets < MIN_PACKETS ? 0 : silentMillis - (steadyMillis < STEADY_MILLIS ? SPARSE_TOLERANCE_MILLIS : 0);
  }

  get #isClosed() {
    return this.peer.signalingState === 'closed';
  }

  /**
   * Runs steps sequentially, so that a candidate is sent after the session description to which it belongs.
   * @param {() => unknown} step
   */
  enqueue(step) {
    this.#queue = this.#queue.then(async () => {
      if (!this.#isClosed) await step();
    }).catch((error) => {
      if (!this.#isClosed) this.#events.failed(error);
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

  close() {
    this.peer.close();
  }
}
