// The media connection to one other participant: a Jingle session (XEP-0166) between their JIDs in the call.
import {ConnectionMonitor, totalOf} from './connection-monitor.js';
import {candidate, candidates, JINGLE, applyIceRestart, isIceRestart, toJingle, toSdp, transports} from './jingle.js';
import {kindOf, SOURCES} from './local-media.js';
import {QualityRating} from './quality.js';
import {RoundTrip} from './round-trip.js';
import {addSource, setEncoding, updateSenders} from './senders.js';
import {FRAME_RATES} from './video-reduction.js';
import {xml} from './xmpp.js';

/** In a larger call, the connections are sampled less often. */
const FEW_PEOPLE = 3;
/** The total outgoing video bitrate in bits per second, which most uplinks can carry. */
const UPLINK_BITS_PER_SECOND = 3_000_000;
/** This much silence from a peer that was sending audio triggers an ICE restart. Browsers take seconds to notice. */
const STALL_MILLIS = 500;
/** A peer whose audio has ended this long before the silence has no microphone, and may have nothing to send. */
const NO_MICROPHONE_MILLIS = 3_000;
/** The time that an ICE restart gets to succeed. It grows with each attempt, and after the last one the session has failed. */
const RESTART_MILLIS = [3_000, 4_000, 6_000], RESTART_ROUND_TRIPS = 6;
/** The interval at which an unanswered ICE restart is sent again. */
const RETRY_MILLIS = 750;
/**
 * A session that is not established within this time has failed. Browsers would wait much longer. A repeated attempt gets more time,
 * because either computer may only be slow.
 */
const CONNECT_MILLIS = 15_000, REPEATED_CONNECT_MILLIS = 30_000, CONNECT_ROUND_TRIPS = 14;

/** Implements `RemoteMedia`. Emits `change`, and `failed` once when the session cannot continue. */
export class Peer extends EventTarget {
  /** @type {import('./media-modes.js').RemoteMedia['tracks']} */
  tracks = {};
  /** @type {import('./quality.js').LinkState} */
  state = 'connecting';
  /** Whether the session has failed or was closed. */
  hasEnded = false;
  #monitor = new ConnectionMonitor();
  #rating = new QualityRating();
  /** The path to the peer, which includes the peer's line. That to the server stands in until it has been measured. */
  #roundTrip = new RoundTrip();
  #queue = Promise.resolve();
  /** The changes of the senders. They do not wait in the other queue, which is blocked while the server is unreachable. */
  #senderQueue = Promise.resolve();
  /** Whether video was lost since the senders were last updated. */
  #needsKeyFrame = false;
  /** @type {RTCIceCandidateInit[]} */
  #earlyCandidates = [];
  #createdAt = performance.now();
  #connectMillis;
  /** The ICE restarts since media last arrived. */
  #restarts = 0;
  /** The earliest time of the next ICE restart. It is infinite while one is being signaled. */
  #restartAt = 0;

  /**
   * @param {import('./media-modes.js').MediaContext} context
   * @param {string} jid the participant's JID
   * @param {string} sid the session ID
   * @param {boolean} initiates whether this side is the initiator
   * @param {boolean} isRepeated whether the previous session with this participant was never established
   */
  constructor(context, jid, sid, initiates, isRepeated) {
    super();
    this.#connectMillis = isRepeated ? REPEATED_CONNECT_MILLIS : CONNECT_MILLIS;
    this.context = context;
    this.jid = jid;
    this.sid = sid;
    this.initiates = initiates;
    this.connection = new RTCPeerConnection({...context.network, bundlePolicy: 'max-bundle'});
    this.connection.addEventListener('track', ({track, transceiver}) => {
      const source = SOURCES[this.connection.getTransceivers().indexOf(transceiver)];
      if (source && kindOf(source) === track.kind) this.tracks[source] = track;
      this.dispatchEvent(new Event('change'));
    });
    this.connection.addEventListener('icecandidate', ({candidate: found}) => {
      // Jingle ICE-UDP has no TCP candidates, and browsers would not answer them.
      if (found?.candidate && found.protocol !== 'tcp') this.#enqueue(() => { this.#request('transport-info', candidate(found)).catch(() => undefined); });
    });
    this.connection.addEventListener('connectionstatechange', () => this.#watch());
    this.#monitor.run(this.connection, {sampled: () => this.#watch(), measured: (measurement) => {
      this.#rating.add(totalOf(measurement.inbound.values()), measurement.outboundLoss, measurement.rttMillis);
      if (measurement.rttMillis) this.#roundTrip.add(measurement.rttMillis);
      context.measured(measurement);
    }}, () => context.people.size > FEW_PEOPLE);
  }

  get quality() {
    return this.#rating.value;
  }

  get #path() {
    return this.#roundTrip.millis ? this.#roundTrip : this.context.client.roundTrip;
  }

  /** Initiates the session. */
  call() {
    for (const source of this.context.sources) addSource(this.connection, source, this.context.track(source), {direction: 'sendrecv'});
    this.#enqueue(async () => {
      await this.connection.setLocalDescription();
      this.#request('session-initiate', ...this.#description()).catch((error) => this.#fail(error));
    });
  }

  /**
   * Handles a Jingle request from the peer.
   * @param {Element} jingle
   */
  handle(jingle) {
    const action = jingle.getAttribute('action');
    // Only the initiator makes offers, because a browser's offer differs from its answer, and only the first offer is transmitted
    // completely. The responder's `transport-replace` asks for an ICE restart.
    if (action === 'transport-replace' && this.initiates) return this.#restartIce();
    this.#enqueue(async () => {
      if (action === 'session-initiate') {
        await this.connection.setRemoteDescription({type: 'offer', sdp: toSdp(jingle, true)});
        for (const each of this.connection.getTransceivers()) each.direction = 'sendrecv';
        await updateSenders(this.connection, this.context);
        await this.connection.setLocalDescription();
        // The bridge would count an answer without a codec against this participant, although the peer has caused it.
        if (/^m=\w+ 0 /m.test(this.connection.localDescription?.sdp ?? '')) throw new Error('the peer has offered no usable codec');
        this.#request('session-accept', ...this.#description()).catch((error) => this.#fail(error));
      } else if (action === 'session-accept' && !this.connection.remoteDescription) {
        await this.connection.setRemoteDescription({type: 'answer', sdp: toSdp(jingle, false)});
      } else if (action === 'transport-replace') {
        if (isIceRestart(this.connection.remoteDescription?.sdp ?? '', jingle)) {
          await this.#refresh();
          await this.connection.setRemoteDescription({type: 'offer', sdp: this.#restartedSdp(jingle)});
          await this.connection.setLocalDescription();
          this.#restarted();
        }
        this.#request('transport-accept', ...this.#transports()).catch(() => undefined); // The peer retries.
      } else if (action === 'transport-accept' && this.connection.signalingState === 'have-local-offer') {
        if (!isIceRestart(this.connection.remoteDescription?.sdp ?? '', jingle)) return; // This repeats the answer to the previous restart.
        await this.connection.setRemoteDescription({type: 'answer', sdp: this.#restartedSdp(jingle)});
        this.#restarted();
      }
      this.#earlyCandidates.push(...candidates(jingle));
      if (!this.connection.remoteDescription || this.connection.signalingState !== 'stable') return;
      // Ignore candidates that this browser does not support.
      for (const each of this.#earlyCandidates.splice(0)) await this.connection.addIceCandidate(each).catch(() => undefined);
    });
  }

  /**
   * Sends the current local tracks, with a share of the uplink.
   * @param {number} peerCount the number of sessions that share the uplink
   */
  update(peerCount) {
    this.#senderQueue = this.#senderQueue.then(async () => {
      await updateSenders(this.connection, this.context);
      const needsKeyFrame = this.#needsKeyFrame && this.state === 'connected';
      if (needsKeyFrame) this.#needsKeyFrame = false;
      const videos = this.connection.getSenders().filter(({track}) => track?.kind === 'video');
      for (const sender of videos) {
        // An encoder starts again with a key frame. The receiver would take up to three seconds to ask for one.
        if (needsKeyFrame) await setEncoding(sender, {active: false});
        // A shared screen must stay legible, so it keeps its size and gets most of the bitrate.
        const isScreen = sender.track?.contentHint === 'detail', share = videos.length < 2 ? 1 : isScreen ? 0.75 : 0.25;
        // The slower of the two computers sets the size, because one encodes what the other decodes.
        const steps = isScreen ? 0 : Math.max(this.context.reduction(), this.context.people.get(this.jid)?.reduction ?? 0);
        await setEncoding(sender, {active: true, maxFramerate: FRAME_RATES[steps], maxBitrate: Math.round((UPLINK_BITS_PER_SECOND * share) / peerCount),
          scaleResolutionDownBy: 2 ** steps * (!isScreen && (peerCount > 2 || videos.length > 1) ? 2 : 1)});
      }
    }).catch(() => undefined); // The connection is closing.
  }

  loudness() {
    return this.connection.getReceivers().find(({track}) => track === this.tracks.microphone)?.getSynchronizationSources()[0]?.audioLevel ?? 0;
  }

  /** Derives the state from the connection and its traffic, and restarts ICE if the path is lost. */
  #watch() {
    if (this.hasEnded) return;
    const {silentMillis, audioSilentMillis} = this.#monitor;
    const isStalled = silentMillis >= this.#path.allow(STALL_MILLIS, 1) && audioSilentMillis - silentMillis < NO_MICROPHONE_MILLIS;
    if (this.connection.connectionState === 'connected' && !isStalled) {
      this.#restarts = 0;
      this.#setState('connected');
    } else if (this.state !== 'connecting') {
      this.#needsKeyFrame = true;
      this.#setState('reconnecting');
      this.#restartIce();
    } else if (performance.now() - this.#createdAt > this.#path.allow(this.#connectMillis, CONNECT_ROUND_TRIPS)) {
      // An earlier failure of ICE is not final: a relay refuses the first candidates, and others follow.
      this.#fail('no network path');
    }
  }

  #restartIce() {
    if (performance.now() < this.#restartAt || !this.connection.currentRemoteDescription) return;
    if (this.#restarts++ === RESTART_MILLIS.length) return this.#fail('ICE restarts found no network path');
    this.#restartAt = Infinity;
    this.context.client.check();
    if (!this.initiates) {
      this.#request('transport-replace', ...this.#transports()).catch(() => undefined).then(() => this.#restarted());
      return;
    }
    this.#enqueue(async () => {
      await this.#refresh();
      await this.connection.setLocalDescription(await this.connection.createOffer({iceRestart: true}));
      this.#repeatOffer();
    });
  }

  #restarted() {
    this.#restartAt = performance.now() + this.#path.allow(RESTART_MILLIS[Math.max(0, this.#restarts - 1)], RESTART_ROUND_TRIPS);
  }

  /** Repeats the offer until it is answered, because the call bridge may have lost its server too. */
  async #repeatOffer() {
    while (!this.hasEnded && this.connection.signalingState === 'have-local-offer') {
      this.#request('transport-replace', ...this.#transports()).catch(({condition}) => condition === 'item-not-found' && this.#fail(condition));
      await new Promise((resolve) => setTimeout(resolve, this.#path.allow(RETRY_MILLIS, 2)));
    }
  }

  /** Terminates the session explicitly, so that the peer does not wait for a timeout. */
  terminate() {
    this.context.client.send(xml('iq', 'jabber:client', {type: 'set', id: crypto.randomUUID(), to: this.jid},
      xml('jingle', JINGLE, {action: 'session-terminate', sid: this.sid}, xml('reason', JINGLE, {}, xml('success', JINGLE)))));
    this.close();
  }

  close() {
    this.hasEnded = true;
    if (this.state === 'connected') this.state = 'reconnecting';
    this.connection.close();
  }

  /** @param {import('./quality.js').LinkState} state */
  #setState(state) {
    if (this.state === state) return;
    this.state = state;
    this.dispatchEvent(new Event('change'));
  }

  /** @param {unknown} error */
  #fail(error) {
    if (this.hasEnded) return;
    console.warn(`the connection has failed: ${error}`);
    this.close();
    this.dispatchEvent(new Event('failed'));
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
      if (!this.hasEnded) await step();
    }).catch((error) => this.#fail(error));
  }
}
