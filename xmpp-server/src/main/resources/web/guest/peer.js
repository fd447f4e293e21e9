// The media connection to one other participant: a Jingle session (XEP-0166) between their JIDs in the call.
import {candidate, candidates, JINGLE, applyIceRestart, toJingle, toSdp, transports} from './jingle.js';
import {XmppError, xml} from './xmpp.js';

const KINDS = ['audio', 'video'];
/** The error conditions that mean that the participant has left. */
const NOBODY = ['service-unavailable', 'recipient-unavailable', 'item-not-found', 'remote-server-timeout'];
/** The total outgoing video bitrate in bits per second, which most uplinks can carry. */
const UPWARDS = 3_000_000;
/** Media that stalls for this many milliseconds triggers an ICE restart. Browsers take seconds to notice. */
const STILL = 500;
/** The minimum time between ICE restarts, in milliseconds. */
const REST = 3_000;

/**
 * @typedef {object} Way the signaling and media dependencies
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
  /** Whether the session failed because the participant has left. */
  missing = false;
  #work = Promise.resolve();
  /** @type {RTCIceCandidateInit[]} */
  #early = [];
  /** The timestamp of the last media packet, and when it was noticed. */
  #came = {last: 0, seen: 0};
  /** The time of the last ICE restart. */
  #renewedAt = -Infinity;

  /**
   * @param {Way} way
   * @param {string} jid the participant's JID
   * @param {string} sid the session ID
   * @param {boolean} initiates whether this side is the initiator
   */
  constructor(way, jid, sid, initiates) {
    super();
    this.way = way;
    this.jid = jid;
    this.sid = sid;
    this.initiates = initiates;
    this.connection = new RTCPeerConnection({...way.network, bundlePolicy: 'max-bundle'});
    this.connection.addEventListener('track', ({track}) => {
      this.stream.addTrack(track);
      this.dispatchEvent(new Event('change'));
    });
    this.connection.addEventListener('icecandidate', ({candidate: found}) => {
      // Jingle ICE-UDP has no TCP candidates, and browsers would not answer them.
      if (found?.candidate && found.protocol === 'udp') this.#then(() => { this.#ask('transport-info', candidate(found)).catch(() => undefined); });
    });
    this.connection.addEventListener('connectionstatechange', () => this.#is(this.connection.connectionState));
  }

  /** Initiates the session. */
  call() {
    for (const kind of KINDS) this.connection.addTransceiver(this.way.track(kind) ?? kind, {direction: 'sendrecv'});
    this.#then(async () => {
      await this.connection.setLocalDescription();
      this.#ask('session-initiate', ...this.#description()).catch((why) => this.#failed(why));
    });
  }

  /**
   * Handles a Jingle request from the peer.
   * @param {Element} jingle
   */
  take(jingle) {
    this.#then(async () => {
      const action = jingle.getAttribute('action');
      if (action === 'session-initiate') {
        await this.connection.setRemoteDescription({type: 'offer', sdp: toSdp(jingle, true)});
        for (const each of this.connection.getTransceivers()) {
          each.direction = 'sendrecv';
          await each.sender.replaceTrack(this.way.track(each.receiver.track.kind));
        }
        await this.connection.setLocalDescription();
        this.#ask('session-accept', ...this.#description()).catch((why) => this.#failed(why));
      } else if (action === 'session-accept') {
        await this.connection.setRemoteDescription({type: 'answer', sdp: toSdp(jingle, false)});
      } else if (action === 'transport-replace') {
        // Both sides restarted ICE at once; the initiator wins.
        if (this.initiates && this.connection.signalingState !== 'stable') return;
        this.#renews();
        await this.#refresh();
        await this.connection.setRemoteDescription({type: 'offer', sdp: this.#renewed(jingle)});
        await this.connection.setLocalDescription();
        this.#ask('transport-accept', ...this.#transports()).catch(() => undefined); // The peer retries.
      } else if (action === 'transport-accept' && this.connection.signalingState === 'have-local-offer') {
        await this.connection.setRemoteDescription({type: 'answer', sdp: this.#renewed(jingle)});
      }
      this.#early.push(...candidates(jingle));
      if (!this.connection.remoteDescription) return;
      // Ignore candidates that this browser does not support.
      for (const each of this.#early.splice(0)) await this.connection.addIceCandidate(each).catch(() => undefined);
    });
  }

  /**
   * Replaces or removes the outgoing track of this kind.
   * @param {string} kind
   */
  async replace(kind) {
    for (const each of this.connection.getTransceivers()) {
      if (each.receiver.track.kind === kind) await each.sender.replaceTrack(this.way.track(kind));
    }
  }

  /**
   * Divides the uplink among the participants.
   * @param {number} people
   * @param {number} smaller the factor by which to scale the video down
   */
  async limit(people, smaller) {
    const sender = this.connection.getSenders().find(({track}) => track?.kind === 'video');
    const how = sender?.getParameters();
    if (!sender || !how?.encodings?.length) return;
    how.encodings[0].maxBitrate = Math.round(UPWARDS / people);
    how.encodings[0].scaleResolutionDownBy = smaller;
    await sender.setParameters(how).catch(() => undefined); // The connection is closing.
  }

  /** Returns the peer's audio level, from 0 to 1. */
  loudness() {
    const heard = this.connection.getReceivers().find((each) => each.track.kind === 'audio');
    return heard?.getSynchronizationSources()[0]?.audioLevel ?? 0;
  }

  /** Whether media is flowing or may recover shortly. */
  get lives() {
    return ['connected', 'disconnected'].includes(this.state);
  }

  /** Restarts ICE if media has stalled, since a relay may have failed. */
  watch() {
    const last = Math.max(0, ...this.connection.getReceivers().flatMap((each) => each.getSynchronizationSources()).map(({timestamp}) => timestamp));
    const now = performance.now();
    if (last !== this.#came.last) this.#came = {last, seen: now};
    else if (last && now - this.#came.seen > STILL && now - this.#renewedAt > REST) this.#renew();
  }

  /** Performs an ICE restart. */
  #renew() {
    this.#renews();
    this.#then(async () => {
      if (this.connection.signalingState !== 'stable') return;
      await this.#refresh();
      await this.connection.setLocalDescription(await this.connection.createOffer({iceRestart: true}));
      this.#insist();
    });
  }

  /** Suppresses further restarts until media arrives, since the peer may have turned off all of its devices. */
  #renews() {
    this.#came.seen = Infinity;
    this.#renewedAt = performance.now();
  }

  /** Repeats the offer until it is answered, because the call bridge may have lost its server too. */
  async #insist() {
    while (this.state !== 'closed' && this.connection.signalingState === 'have-local-offer') {
      this.#ask('transport-replace', ...this.#transports()).catch(() => undefined);
      await new Promise((done) => setTimeout(done, STILL));
    }
  }

  /** Terminates the session explicitly, so that the peer does not wait for a timeout. */
  terminate() {
    this.way.client.send(xml('iq', 'jabber:client', {type: 'set', id: crypto.randomUUID(), to: this.jid},
      xml('jingle', JINGLE, {action: 'session-terminate', sid: this.sid}, xml('reason', JINGLE, {}, xml('success', JINGLE)))));
    this.close();
  }

  close() {
    this.state = 'closed';
    this.connection.close();
  }

  /** @param {RTCPeerConnectionState} state */
  #is(state) {
    if (this.state === 'closed') return;
    this.state = state;
    if (state === 'disconnected') this.#renew();
    this.dispatchEvent(new Event('change'));
  }

  /** @param {unknown} why */
  #failed(why) {
    if (this.state === 'closed') return;
    console.warn('the session with', this.jid, 'stopped:', why);
    this.missing = why instanceof XmppError && NOBODY.includes(why.condition);
    this.#is('failed');
  }

  #description() {
    return toJingle(this.connection.localDescription?.sdp ?? '', this.initiates);
  }

  /** Removes failed relays. Browsers switch immediately only to a candidate with the same top priority as the old one. */
  async #refresh() {
    await this.way.refresh();
    this.connection.setConfiguration({...this.way.network, bundlePolicy: 'max-bundle'});
  }

  /** @param {Element} jingle contains the peer's new transport */
  #renewed(jingle) {
    return applyIceRestart(this.connection.remoteDescription?.sdp ?? '', jingle);
  }

  #transports() {
    return transports(this.connection.localDescription?.sdp ?? '');
  }

  /**
   * @param {string} action
   * @param {...Element} content
   */
  #ask(action, ...content) {
    return this.way.client.ask('set', this.jid, xml('jingle', JINGLE, {action, sid: this.sid}, ...content));
  }

  /**
   * Runs steps sequentially, in the order of submission.
   * @param {() => unknown} step
   */
  #then(step) {
    this.#work = this.#work.then(async () => {
      if (this.state !== 'closed') await step();
    }).catch((why) => this.#failed(why));
  }
}
