// The media connection to one other participant: a Jingle session (XEP-0166) between their JIDs in the call.
import {candidate, candidates, JINGLE, applyIceRestart, toJingle, toSdp, transports} from './jingle.js';
import {xml} from './xmpp.js';

const KINDS = ['audio', 'video'];
/** The total outgoing video bitrate in bits per second, which most uplinks can carry. */
const UPLINK_BITS_PER_SECOND = 3_000_000;
/** Media that stalls for this many milliseconds triggers an ICE restart. Browsers take seconds to notice. */
const STALL_MILLIS = 500;
/** The minimum time between ICE restarts, in milliseconds. */
const RESTART_INTERVAL_MILLIS = 3_000;

/**
 * @typedef {object} PeerContext the signaling and media dependencies
 * @property {import('./client.js').Client} client
 * @property {RTCConfiguration} network
 * @property {(kind: string) => MediaStreamTrack | null} track returns a local track
 * @property {() => Promise<void>} refresh fetches the available relays
 */

/** Emits `change`. */
export class Peer extends EventTarget {
  stream = new MediaStream();
  /** @type {RTCPeerConnectionState} */
  state = 'new';
  #queue = Promise.resolve();
  /** @type {RTCIceCandidateInit[]} */
  #earlyCandidates = [];
  /** The timestamp of the last media packet, and when it was noticed. */
  #lastPacket = {last: 0, seen: 0};
  /** The time of the last ICE restart. */
  #restartedAt = -Infinity;

  /**
   * @param {PeerContext} context
   * @param {string} jid the participant's JID
   * @param {string} sid the session ID
   * @param {boolean} initiates whether this side is the initiator
   */
  constructor(context, jid, sid, initiates) {
    super();
    this.context = context;
    this.jid = jid;
    this.sid = sid;
    this.initiates = initiates;
    this.connection = new RTCPeerConnection({...context.network, bundlePolicy: 'max-bundle'});
    this.connection.addEventListener('track', ({track}) => {
      this.stream.addTrack(track);
      this.dispatchEvent(new Event('change'));
    });
    this.connection.addEventListener('icecandidate', ({candidate: found}) => {
      // Jingle ICE-UDP has no TCP candidates, and browsers would not answer them.
      if (found?.candidate && found.protocol === 'udp') this.#enqueue(() => { this.#request('transport-info', candidate(found)).catch(() => undefined); });
    });
    this.connection.addEventListener('connectionstatechange', () => this.#setState(this.connection.connectionState));
  }

  /** Initiates the session. */
  call() {
    for (const kind of KINDS) this.connection.addTransceiver(this.context.track(kind) ?? kind, {direction: 'sendrecv'});
    this.#enqueue(async () => {
      await this.connection.setLocalDescription();
      this.#request('session-initiate', ...this.#description()).catch((error) => this.#failed(error));
    });
  }

  /**
   * Handles a Jingle request from the peer.
   * @param {Element} jingle
   */
  handle(jingle) {
    this.#enqueue(async () => {
      const action = jingle.getAttribute('action');
      if (action === 'session-initiate') {
        await this.connection.setRemoteDescription({type: 'offer', sdp: toSdp(jingle, true)});
        for (const each of this.connection.getTransceivers()) {
          each.direction = 'sendrecv';
          await each.sender.replaceTrack(this.context.track(each.receiver.track.kind));
        }
        await this.connection.setLocalDescription();
        this.#request('session-accept', ...this.#description()).catch((error) => this.#failed(error));
      } else if (action === 'session-accept') {
        await this.connection.setRemoteDescription({type: 'answer', sdp: toSdp(jingle, false)});
      } else if (action === 'transport-replace') {
        // Both sides restarted ICE at once; the initiator wins.
        if (this.initiates && this.connection.signalingState !== 'stable') return;
        this.#markRestart();
        await this.#refresh();
        await this.connection.setRemoteDescription({type: 'offer', sdp: this.#restartedSdp(jingle)});
        await this.connection.setLocalDescription();
        this.#request('transport-accept', ...this.#transports()).catch(() => undefined); // The peer retries.
      } else if (action === 'transport-accept' && this.connection.signalingState === 'have-local-offer') {
        await this.connection.setRemoteDescription({type: 'answer', sdp: this.#restartedSdp(jingle)});
      }
      this.#earlyCandidates.push(...candidates(jingle));
      if (!this.connection.remoteDescription) return;
      // Ignore candidates that this browser does not support.
      for (const each of this.#earlyCandidates.splice(0)) await this.connection.addIceCandidate(each).catch(() => undefined);
    });
  }

  /**
   * Replaces or removes the outgoing track of this kind.
   * @param {string} kind
   */
  async replace(kind) {
    for (const each of this.connection.getTransceivers()) {
      if (each.receiver.track.kind === kind) await each.sender.replaceTrack(this.context.track(kind));
    }
  }

  /**
   * Divides the uplink among the participants.
   * @param {number} participantCount
   * @param {number} scaleDown the factor by which to scale the video down
   */
  async limit(participantCount, scaleDown) {
    const sender = this.connection.getSenders().find(({track}) => track?.kind === 'video');
    const parameters = sender?.getParameters();
    if (!sender || !parameters?.encodings?.length) return;
    parameters.encodings[0].maxBitrate = Math.round(UPLINK_BITS_PER_SECOND / participantCount);
    parameters.encodings[0].scaleResolutionDownBy = scaleDown;
    await sender.setParameters(parameters).catch(() => undefined); // The connection is closing.
  }

  /** Returns the peer's audio level, from 0 to 1. */
  loudness() {
    const receiver = this.connection.getReceivers().find((each) => each.track.kind === 'audio');
    return receiver?.getSynchronizationSources()[0]?.audioLevel ?? 0;
  }

  /** Restarts ICE if media has stalled, since a relay may have failed. */
  watch() {
    const last = Math.max(0, ...this.connection.getReceivers().flatMap((each) => each.getSynchronizationSources()).map(({timestamp}) => timestamp));
    const now = performance.now();
    if (last !== this.#lastPacket.last) this.#lastPacket = {last, seen: now};
    else if (last && now - this.#lastPacket.seen > STALL_MILLIS && now - this.#restartedAt > RESTART_INTERVAL_MILLIS) this.#restartIce();
  }

  /** Performs an ICE restart. */
  #restartIce() {
    this.#markRestart();
    this.#enqueue(async () => {
      if (this.connection.signalingState !== 'stable') return;
      await this.#refresh();
      await this.connection.setLocalDescription(await this.connection.createOffer({iceRestart: true}));
      this.#repeatOffer();
    });
  }

  /** Suppresses further restarts until media arrives, since the peer may have turned off all of its devices. */
  #markRestart() {
    this.#lastPacket.seen = Infinity;
    this.#restartedAt = performance.now();
  }

  /** Repeats the offer until it is answered, because the call bridge may have lost its server too. */
  async #repeatOffer() {
    while (this.state !== 'closed' && this.connection.signalingState === 'have-local-offer') {
      this.#request('transport-replace', ...this.#transports()).catch(() => undefined);
      await new Promise((resolve) => setTimeout(resolve, STALL_MILLIS));
    }
  }

  /** Terminates the session explicitly, so that the peer does not wait for a timeout. */
  terminate() {
    this.context.client.send(xml('iq', 'jabber:client', {type: 'set', id: crypto.randomUUID(), to: this.jid},
      xml('jingle', JINGLE, {action: 'session-terminate', sid: this.sid}, xml('reason', JINGLE, {}, xml('success', JINGLE)))));
    this.close();
  }

  close() {
    this.state = 'closed';
    this.connection.close();
  }

  /** @param {RTCPeerConnectionState} state */
  #setState(state) {
    if (this.state === 'closed') return;
    this.state = state;
    if (state === 'disconnected') this.#restartIce();
    this.dispatchEvent(new Event('change'));
  }

  /** @param {unknown} error */
  #failed(error) {
    if (this.state === 'closed') return;
    console.warn('the session with', this.jid, 'stopped:', error);
    this.#setState('failed');
  }

  #description() {
    return toJingle(this.connection.localDescription?.sdp ?? '', this.initiates);
  }

  /** Removes failed relays. Browsers switch immediately only to a candidate with the same top priority as the old one. */
  async #refresh() {
    await this.context.refresh();
    this.connection.setConfiguration({...this.context.network, bundlePolicy: 'max-bundle'});
  }

  /** @param {Element} jingle contains the peer's new transport */
  #restartedSdp(jingle) {
    return applyIceRestart(this.connection.remoteDescription?.sdp ?? '', jingle);
  }

  #transports() {
    return transports(this.connection.localDescription?.sdp ?? '');
  }

  /**
   * @param {string} action
   * @param {...Element} content
   */
  #request(action, ...content) {
    return this.context.client.sendIq('set', this.jid, xml('jingle', JINGLE, {action, sid: this.sid}, ...content));
  }

  /**
   * Runs steps sequentially, in the order of submission.
   * @param {() => unknown} step
   */
  #enqueue(step) {
    this.#queue = this.#queue.then(async () => {
      if (this.state !== 'closed') await step();
    }).catch((error) => this.#failed(error));
  }
}
