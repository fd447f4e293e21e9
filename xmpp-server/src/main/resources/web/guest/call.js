// A call: tracks the participants that the call bridge announces, with one session for each (docs/reference/call-bridges.md).
import {Client} from './client.js';
import {JINGLE} from './jingle.js';
import {Peer} from './peer.js';
import {checkRelays, selectIceServers} from './relays.js';
import {CLIENT, XmppError, withTimeout, STANZAS, xml} from './xmpp.js';

const CALLS = 'urn:trestle:calls:0';
const NICK = 'http://jabber.org/protocol/nick';
const PING = 'urn:xmpp:ping';
const ROOM = 'http://jabber.org/protocol/muc';
const SERVICES = 'urn:xmpp:extdisco:2';
/** The timeout for reaching a participant, in milliseconds. */
const LATE = 45_000;
/** The interval between checks for stalled media, in milliseconds. */
const LOOK = 100;
/** The delays before a failed session is retried. The responder waits longer than the initiator. */
const AGAIN = 1_000, AGAIN_LATER = 8_000;

/** @typedef {import('./relays.js').Verdict} Verdict */
/**
 * @typedef {object} Ticket the response of /api/join
 * @property {string} call the call's JID
 * @property {string} name
 * @property {string} user
 * @property {string} password
 * @property {string} case
 * @property {string[]} others the failover servers, with their ports
 */
/**
 * @typedef {object} Person
 * @property {string} name
 * @property {boolean} audible
 * @property {string} shows `camera`, `screen` or `nothing`
 * @property {boolean} here false if the call reports a departure while media still arrives
 * @property {Peer | null} peer
 */

/**
 * Emits `change`, `away` and `back`. Emits `over` with a {@link Verdict} when the server or the call drops this client, or no
 * participant can be reached.
 */
export class Call extends EventTarget {
  /** The participants by their JID in the call. @type {Map<string, Person>} */
  people = new Map();
  #inside = false;
  #reached = false;
  /** When this client dropped out of the call, and the timer for rejoining. */
  #outSince = 0;
  #return = 0;
  #parted = false;
  /** The participants announced since the last join. @type {Set<string>} */
  #named = new Set();
  #timer = 0;
  /** The result of the relay check. @type {Verdict | null} */
  #verdict = null;

  /**
   * @param {Ticket} ticket
   * @param {string} name the local display name
   * @param {import('./devices.js').Devices} own
   * @param {RTCIceTransportPolicy} policy
   */
  constructor(ticket, name, own, policy) {
    super();
    this.ticket = ticket;
    this.name = name;
    this.own = own;
    this.place = `${ticket.call}/${ticket.user.split('@')[0]}`;
    this.client = new Client([location.host, ...ticket.others], ticket.user, ticket.password);
    this.way = {client: this.client, network: /** @type {RTCConfiguration} */ ({iceTransportPolicy: policy}),
      track: (/** @type {string} */ kind) => own.track(kind), refresh: () => this.#refresh()};
    /** @param {(element: Element) => void} take */
    const taking = (take) => (/** @type {Event} */ event) => take(/** @type {CustomEvent<Element>} */ (event).detail);
    this.client.addEventListener('presence', taking((presence) => this.#presence(presence)));
    this.client.addEventListener('iq', taking((iq) => this.#asked(iq)));
    this.client.addEventListener('away', () => this.#tell('away'));
    this.client.addEventListener('over', () => this.#over('login'));
    this.client.addEventListener('anew', () => this.#enter());
    this.client.addEventListener('back', () => {
      this.#tell('back');
      this.#refresh(); // The new server then pushes later changes.
      this.#reachAll();
    });
    own.addEventListener('audio', this.#changed);
    own.addEventListener('video', this.#changed);
  }

  /** Logs in, fetches the relays and joins the call. */
  async enter() {
    await this.client.start();
    this.#timer = setInterval(() => { for (const {peer} of this.people.values()) peer?.watch(); }, LOOK);
    const inside = new Promise((done, failed) => {
      this.addEventListener('back', done, {once: true});
      this.addEventListener('over', failed, {once: true});
    });
    await this.#enter();
    await withTimeout(inside).catch(() => { throw new XmppError('bridge'); });
    checkRelays(this.way.network.iceServers ?? []).then((verdict) => {
      this.#verdict = verdict;
      if (verdict) this.#stuck();
    });
  }

  async #enter() {
    this.#inside = false;
    this.#named.clear();
    await this.#refresh();
    this.#show();
  }

  get #server() {
    return this.ticket.user.split('@')[1];
  }

  /** Fetches the available relays. */
  async #refresh() {
    const answer = await this.client.ask('get', this.#server, xml('services', SERVICES)).catch(() => null);
    if (answer) this.way.network.iceServers = selectIceServers(answer);
  }

  leave() {
    this.#inside = false;
    this.own.removeEventListener('audio', this.#changed);
    this.own.removeEventListener('video', this.#changed);
    for (const person of this.people.values()) person.peer?.terminate();
    this.people.clear();
    clearTimeout(this.#return);
    clearInterval(this.#timer);
    this.#part();
    this.client.close();
  }

  /** Sends presence with the local media state. */
  #show() {
    this.client.send(xml('presence', CLIENT, {to: this.place}, xml('x', ROOM), xml('nick', NICK, {}, this.name),
      xml('media', CALLS, {audio: this.own.isOn('audio') ? 'on' : 'off', video: this.own.shows})));
  }

  #changed = (/** @type {Event} */ {type}) => {
    this.#show();
    for (const {peer} of this.people.values()) peer?.replace(type);
    this.#share();
  };

  /** Scales video down as the call grows, except for a shared screen, which must stay legible. */
  #share() {
    const count = this.people.size;
    for (const {peer} of this.people.values()) peer?.limit(count, this.own.shows !== 'screen' && count > 2 ? 2 : 1);
  }

  /** @param {string} what */
  #tell(what) {
    this.dispatchEvent(new Event(what));
  }

  /**
   * @param {Verdict['cause']} cause
   * @param {number} code
   */
  #over(cause, code = 0) {
    this.dispatchEvent(new CustomEvent('over', {detail: {cause, code}}));
  }

  /** @param {Element} presence */
  #presence(presence) {
    const from = presence.getAttribute('from') ?? '', type = presence.getAttribute('type');
    if (!from.startsWith(`${this.ticket.call}/`)) return;
    if (from === this.place) return type ? this.#out(presence) : this.#entered();
    if (type) return this.#gone(from);
    const person = this.people.get(from) ?? {name: '', audible: true, shows: 'camera', here: true, peer: null};
    const media = presence.getElementsByTagNameNS(CALLS, 'media')[0];
    person.name = presence.getElementsByTagNameNS(NICK, 'nick')[0]?.textContent?.trim().slice(0, 80) || '?';
    person.audible = media?.getAttribute('audio') !== 'off';
    person.shows = media?.getAttribute('video') ?? 'camera';
    person.here = true;
    this.people.set(from, person);
    this.#named.add(from);
    this.#tell('change');
  }

  /**
   * Handles dropping out of the call. Unless the call itself removed this client, the bridge has lost its server, so the join is
   * retried.
   * @param {Element} presence
   */
  #out(presence) {
    if (this.#parted && presence.getAttribute('type') === 'unavailable') return; // This echoes the client's own leave.
    const meant = presence.getElementsByTagNameNS(`${ROOM}#user`, 'x').length + presence.getElementsByTagNameNS(STANZAS, 'registration-required').length;
    this.#inside = false;
    this.#outSince ||= performance.now();
    if (meant || performance.now() - this.#outSince > LATE) return this.#over('bridge');
    clearTimeout(this.#return);
    this.#return = setTimeout(() => {
      this.#part(); // A bridge lists the participants only to a new occupant.
      this.#parted = true;
      this.#enter();
    }, AGAIN);
  }

  #part() {
    this.client.send(xml('presence', CLIENT, {to: this.place, type: 'unavailable'}));
  }

  /** Completes the join. The call sends the client's own presence last. */
  #entered() {
    if (this.#inside) return;
    this.#inside = true;
    this.#outSince = 0;
    this.#parted = false;
    for (const jid of [...this.people.keys()]) if (!this.#named.has(jid)) this.#gone(jid);
    this.#tell('back');
    // The newcomer initiates the sessions.
    this.#reachAll();
    if (this.#verdict) this.#stuck(); // The relay check may have failed while disconnected.
  }

  /** Starts a session with each participant who has no live or pending one. */
  #reachAll() {
    for (const [jid, {here, peer}] of this.people) if (here && (!peer || ['failed', 'closed'].includes(peer.state))) this.#reach(jid);
  }

  /** @param {string} jid */
  #reach(jid) {
    this.#with(jid, crypto.randomUUID(), true).call();
    setTimeout(() => this.#stuck(), LATE);
  }

  /**
   * Handles a departure. A participant whose media still arrives has only lost a server and is kept.
   * @param {string} jid
   */
  #gone(jid) {
    const person = this.people.get(jid);
    if (!person) return;
    person.here = false;
    if (!person.peer?.lives) {
      person.peer?.close();
      this.people.delete(jid);
    }
    this.#tell('change');
  }

  /**
   * Creates a session with a participant, replacing any previous one.
   * @param {string} jid
   * @param {string} sid
   * @param {boolean} initiates
   */
  #with(jid, sid, initiates) {
    const person = /** @type {Person} */ (this.people.get(jid));
    person.peer?.close();
    const peer = new Peer(this.way, jid, sid, initiates);
    person.peer = peer;
    peer.addEventListener('change', () => this.#follow(jid, person, peer));
    return peer;
  }

  /**
   * @param {string} jid
   * @param {Person} person
   * @param {Peer} peer
   */
  #follow(jid, person, peer) {
    if (person.peer !== peer) return;
    if (peer.state === 'connected') {
      this.#reached = true;
      this.#share();
    } else if (peer.missing || (!person.here && peer.state !== 'connecting' && !peer.lives)) {
      return this.#gone(jid);
    } else if (peer.state === 'failed') {
      this.#again(jid, peer, peer.initiates ? AGAIN : AGAIN_LATER);
    }
    this.#tell('change');
  }

  /**
   * Retries the session with a participant who is still listed. This also detects participants who have left.
   * @param {string} jid
   * @param {Peer} peer the ended session
   * @param {number} pause in milliseconds
   */
  #again(jid, peer, pause) {
    setTimeout(() => {
      const person = this.people.get(jid);
      if (person?.peer === peer && person.here && this.#inside) this.#reach(jid);
    }, pause);
  }

  /** Ends the call if no participant was ever reached, with the relay check's cause if there is one. */
  #stuck() {
    if (!this.#inside || this.#reached || (!this.people.size && !this.#verdict)) return;
    this.#over(this.#verdict?.cause ?? (this.way.network.iceServers?.length ? 'media' : 'network'), this.#verdict?.code);
  }

  /** @param {Element} iq */
  #asked(iq) {
    const from = iq.getAttribute('from') ?? '', jingle = iq.firstElementChild;
    const person = this.people.get(from);
    if (jingle?.namespaceURI === PING) return this.client.answer(iq);
    if (jingle?.namespaceURI === SERVICES && from === this.#server) {
      this.client.answer(iq);
      return this.#refresh();
    }
    if (jingle?.namespaceURI !== JINGLE || !person) return this.client.answer(iq, 'service-unavailable');
    const sid = jingle.getAttribute('sid') ?? '', action = jingle.getAttribute('action');
    if (action === 'session-initiate') {
      const ours = person.peer;
      // Both sides initiated at once (XEP-0166 7.2.16); the lower JID wins.
      if (ours?.initiates && ['new', 'connecting'].includes(ours.state) && this.place < from) return this.client.answer(iq, 'conflict');
      this.#with(from, sid, false);
    }
    if (person.peer?.sid !== sid) return this.client.answer(iq, 'item-not-found');
    this.client.answer(iq);
    if (action !== 'session-terminate') return person.peer.take(jingle);
    person.peer.close();
    // The call usually reports the departure at about the same time.
    if (person.here) this.#again(from, person.peer, AGAIN_LATER);
    else this.people.delete(from);
    this.#tell('change');
  }
}
