// The media mode without a media server: one Jingle session with each other participant.
import {JINGLE} from './jingle.js';
import {Peer} from './peer.js';

/** The interval between checks for stalled media. */
const WATCH_MILLIS = 100;
/** The delays before a failed session is retried. The responder waits longer than the initiator. */
const INITIATOR_RETRY_MILLIS = 1_000, RESPONDER_RETRY_MILLIS = 8_000;

/**
 * Implements `CallMedia`. A failure between two participants is retried for that pair only, because a rejoin would interrupt
 * the sessions that work.
 */
export class MeshMedia {
  /** The sessions by JID, each with the stay of the participant that it belongs to. @type {Map<string, {peer: Peer, stay: string}>} */
  #sessions = new Map();
  #context;
  #timer;

  /** @param {import('./media-modes.js').MediaContext} context */
  constructor(context) {
    this.#context = context;
    this.#timer = setInterval(() => { for (const {peer} of this.#sessions.values()) peer.watch(); }, WATCH_MILLIS);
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
  }

  /** @param {string} jid */
  participantLeft(jid) {
    this.remote(jid)?.close();
    this.#sessions.delete(jid);
    this.#divideUplink();
  }

  /** @param {string} kind */
  trackChanged(kind) {
    for (const {peer} of this.#sessions.values()) peer.replace(kind);
    this.#divideUplink();
  }

  /** Starts a session with each participant who has no live or pending one. */
  resumed() {
    for (const [jid, {here}] of this.#context.people) {
      if (here && ['failed', 'closed'].includes(this.remote(jid)?.state ?? 'closed')) this.#open(jid, crypto.randomUUID(), true).call();
    }
  }

  /** @param {Element} iq */
  handleRequest(iq) {
    const {client, people, ownJid} = this.#context;
    const from = iq.getAttribute('from') ?? '', jingle = iq.firstElementChild;
    if (jingle?.namespaceURI !== JINGLE || !people.has(from)) return false;
    const sid = jingle.getAttribute('sid') ?? '', action = jingle.getAttribute('action');
    let peer = this.remote(from);
    if (action === 'session-initiate' && peer?.sid !== sid) {
      // Both sides initiated at once (XEP-0166 7.2.16); the lower JID wins.
      if (peer?.initiates && ['new', 'connecting'].includes(peer.state) && ownJid < from) {
        client.answer(iq, 'conflict');
        return true;
      }
      peer = this.#open(from, sid, false);
    } else if (action === 'session-initiate') {
      client.answer(iq); // A node has delivered the request again after a failover.
      return true;
    }
    client.answer(iq, peer?.sid === sid ? undefined : 'item-not-found');
    if (peer?.sid !== sid) return true;
    if (action === 'session-terminate') {
      peer.close();
      this.#retry(from, peer, RESPONDER_RETRY_MILLIS); // The call usually reports a departure at about the same time.
      this.#context.changed();
    } else {
      peer.handle(jingle);
    }
    return true;
  }

  handleNotice() {
    // The bridge has nothing to say about media that it does not carry.
  }

  close() {
    clearInterval(this.#timer);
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
    const {client, network, refresh, own, people, changed} = this.#context;
    this.remote(jid)?.close();
    const peer = new Peer({client, network, refresh, track: (kind) => own.track(kind)}, jid, sid, initiates);
    this.#sessions.set(jid, {peer, stay: people.get(jid)?.session ?? ''});
    peer.addEventListener('change', () => {
      if (this.remote(jid) !== peer) return;
      if (peer.state === 'connected') this.#divideUplink();
      if (peer.state === 'failed') this.#retry(jid, peer, initiates ? INITIATOR_RETRY_MILLIS : RESPONDER_RETRY_MILLIS);
      changed();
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
      // ICE fails briefly when a relay refuses the first candidates, and recovers when others arrive.
      if (!['failed', 'closed'].includes(peer.state)) return;
      if (this.remote(jid) === peer && this.#context.people.get(jid)?.here) this.#open(jid, crypto.randomUUID(), true).call();
    }, millis);
  }

  /** Scales video down as the call grows, except for a shared screen, which must stay legible. */
  #divideUplink() {
    const count = this.#sessions.size;
    for (const {peer} of this.#sessions.values()) peer.limit(count, this.#context.own.shows !== 'screen' && count > 2 ? 2 : 1);
  }
}
