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
/** The silence after which the signaling connection is tested. */
const EARLY_SILENCE_MILLIS = 500;

/**
 * @typedef {object} ServerConnectionEvents
 * @property {(candidate: string) => void} candidate a local candidate; never called before the current step has finished
 * @property {() => void} changed the connection state has changed
 * @property {(measurement: import('./connection-monitor.js').Measurement) => void} measured
 * @property {() => void} silent nothing has arrived for a moment
 * @property {(error: unknown) => void} failed
 * @property {() => void} stalled nothing has arrived within the stall limit
 */

export class ServerConnection {
  #events;
  #monitor = new ConnectionMonitor();
  #hasStalled = false;
  #established = false;
  #queue = Promise.resolve();
  /** The server's candidates that have arrived before its session description. @type {string[]} */
  #earlyCandidates = [];

  /**
   * @param {RTCConfiguration} network
   * @param {{connectMillis: number, stallMillis: number}} limits how long the connection may take to be established, and may be silent
   * @param {ServerConnectionEvents} events
   */
  constructor(network, {connectMillis, stallMillis}, events) {
    this.#events = events;
    this.peer = new RTCPeerConnection({...network, bundlePolicy: 'max-bundle'});
    this.peer.addEventListener('icecandidate', ({candidate}) => {
      if (candidate?.candidate && candidate.protocol !== 'tcp') this.enqueue(() => events.candidate(candidate.candidate));
    });
    this.peer.addEventListener('connectionstatechange', () => {
      // Before the first success, a failure is not final: a relay refuses the server's private address before its relay address arrives.
      const state = this.peer.connectionState;
      if (this.#established && ['disconnected', 'failed'].includes(state)) events.failed(`the connection is ${state}`);
      this.#established ||= state === 'connected';
      events.changed();
    });
    const deadline = performance.now() + connectMillis;
    this.#monitor.run(this.peer, {measured: events.measured, sampled: () => this.#watch(deadline, stallMillis)});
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

  /**
   * Detects a dead relay or server, which takes a browser seven seconds.
   * @param {number} deadline
   * @param {number} stallMillis
   */
  #watch(deadline, stallMillis) {
    const silence = this.#silentMillis;
    if (silence === EARLY_SILENCE_MILLIS) this.#events.silent();
    if (this.#hasStalled || (this.#established ? silence < stallMillis : performance.now() < deadline)) return;
    this.#hasStalled = true;
    if (this.#established) this.#events.stalled();
    else this.#events.failed('no network path');
  }

  close() {
    this.peer.close();
  }
}
