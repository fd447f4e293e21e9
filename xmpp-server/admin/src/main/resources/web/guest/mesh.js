// The media mode without a media server: one Jingle session with each other participant.
import {JINGLE} from './jingle.js';
import {Peer} from './peer.js';

/** The delays before a failed session is retried. The responder waits longer than the initiator. */
const INITIATOR_RETRY_MILLIS = 500, RESPONDER_RETRY_MILLIS = 3_000;
/**
 * The limit on one participant's requests, as a burst and the interval at which it refills. The answers count against the local
 * participant's own limit at the bridge, so the costs reflect their size.
 */
const BURST = 150, REFILL_MILLIS = 200;
const COSTS = new Map([['session-initiate', 25], ['transport-replace', 2]]);

/**
 * Implements `CallMedia`. A failure between two participants is retried for that pair only, because a rejoin would interrupt
 * the sessions that work.
 */
export class MeshMedia {
  /** The sessions by JID, each with the stay of the participant that it belongs to. @type {Map<string, {peer: Peer, stay: string}>} */
  #sessions = new Map();
  /** When the allowance of each sender will be complete again. @type {Map<string, number>} */
  #refilledAt = new Map();
  #context;

  /** @param {import('./media-modes.js').MediaContext} context */
  constructor(context) {
    this.#context = context;
    this.resumed(); // The newcomer initiates the sessions.
  }

  /** @param {string} jid */
  remote(jid) {
    return this.#sessions.get(jid)?.peer ?? null;
  }

  /** @param {string} jid */
  participantChanged(jid) {
    // A participant who has rejoined has discarded its session, and initiates a new one.
    if (this.#sessions.get(jid)?.stay !== this.#context.people.get(jid)?.session) this.participantLeft(jid);
    else this.remote(jid)?.update(this.#sessions.size); // The participant may ask for smaller video.
  }

  /** @param {string} jid */
  participantLeft(jid) {
    this.remote(jid)?.close();
    this.#sessions.delete(jid);
    this.tracksChanged();
  }

  tracksChanged() {
    for (const {peer} of this.#sessions.values()) peer.update(this.#sessions.size);
  }

  /**
   * Starts a session with each participant who has no working or pending one. A session that stalled together with the signaling has
   * lost its network or its relay, and a new one connects seconds sooner than an ICE restart.
   */
  resumed() {
    for (const [jid, {here}] of this.#context.people) {
      const peer = this.remote(jid);
      if (here && (!peer || peer.hasEnded || peer.state === 'reconnecting')) this.#open(jid, crypto.randomUUID(), true).call();
    }
  }

  /** @param {Element} iq */
  handleRequest(iq) {
    const {client, people, ownJid} = this.#context;
    const from = iq.getAttribute('from') ?? '', jingle = iq.firstElementChild;
    if (jingle?.namespaceURI !== JINGLE || !people.has(from)) return false;
    const sid = jingle.getAttribute('sid') ?? '', action = jingle.getAttribute('action');
    if (!this.#admits(from, COSTS.get(action ?? '') ?? 1)) return true;
    let peer = this.remote(from);
    if (action === 'session-initiate' && peer?.sid !== sid) {
      // Both sides initiated at once (XEP-0166 7.2.16); the lower JID wins.
      if (peer?.initiates && peer.state === 'connecting' && !peer.hasEnded && ownJid < from) {
        client.answer(iq, 'conflict');
        return true;
      }
      peer = this.#open(from, sid, false);
    } else if (action === 'session-initiate') {
      client.answer(iq); // A node has delivered the request again after a failover.
      return true;
    }
    if (peer?.sid !== sid || peer.hasEnded) {
      client.answer(iq, 'item-not-found');
      return true;
    }
    client.answer(iq);
    if (action === 'session-terminate') {
      peer.close();
      this.#retry(from, peer, RESPONDER_RETRY_MILLIS); // The call usually reports a departure at about the same time.
      this.#context.changed();
    } else {
      peer.handle(jingle);
    }
    return true;
  }

  /**
   * Charges a request to its sender, and returns false if it must be dropped without an answer.
   * @param {string} jid
   * @param {number} cost
   */
  #admits(jid, cost) {
    const now = performance.now();
    for (const [sender, time] of this.#refilledAt) if (time <= now) this.#refilledAt.delete(sender);
    const refilledAt = (this.#refilledAt.get(jid) ?? now) + cost * REFILL_MILLIS;
    if (refilledAt - now > BURST * REFILL_MILLIS) return false;
    this.#refilledAt.set(jid, refilledAt);
    return true;
  }

  close() {
    for (const {peer} of this.#sessions.values()) peer.terminate();
    this.#sessions.clear();
  }

  /**
   * Creates a session with a participant, replacing any previous one.
   * @param {string} jid
   * @param {string} sid
   * @param {boolean} initiates
   */
  #open(jid, sid, initiates) {
    const {people, changed, failed} = this.#context;
    const previous = this.remote(jid);
    previous?.close();
    const peer = new Peer(this.#context, jid, sid, initiates, previous?.state === 'connecting');
    this.#sessions.set(jid, {peer, stay: people.get(jid)?.session ?? ''});
    peer.addEventListener('change', () => {
      if (peer.state === 'connected') this.tracksChanged();
      changed();
    });
    peer.addEventListener('failed', () => {
      this.#retry(jid, peer, initiates ? INITIATOR_RETRY_MILLIS : RESPONDER_RETRY_MILLIS);
      failed();
    });
    return peer;
  }

  /**
   * Retries the session with a participant who is still listed.
   * @param {string} jid
   * @param {Peer} peer the ended session
   * @param {number} millis
   */
  #retry(jid, peer, millis) {
    setTimeout(() => {
      if (this.remote(jid) === peer && this.#context.people.get(jid)?.here) this.#open(jid, crypto.randomUUID(), true).call();
    }, millis);
  }
}
