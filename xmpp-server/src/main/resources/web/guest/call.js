// A call: joins it, tracks the participants that the call bridge announces, and recovers from failures by rejoining. The media
// belongs to a module from media-modes.js. The protocol is described in docs/reference/call-bridges.md.
import {CALLS, JoinError, REFUSALS, requestTicket} from './admission.js';
import {Chat} from './chat.js';
import {MEDIA_MODES} from './media-modes.js';
import {checkRelays, selectIceServers} from './relays.js';
import {CLIENT, XmppError, xml} from './xmpp.js';

const NICK = 'http://jabber.org/protocol/nick';
const PING = 'urn:xmpp:ping';
const ROOM = 'http://jabber.org/protocol/muc';
const SERVICES = 'urn:xmpp:extdisco:2';
/** The interval between pings to the call bridge, and the time after which an unanswered ping suggests a failure. */
const PING_MILLIS = 1_000, PING_TIMEOUT_MILLIS = 600;
const JOIN_TIMEOUT_MILLIS = 5_000, RETRY_MILLIS = 400;
/** How long the page tries to enter a call, and to return to one. */
const ENTER_LIMIT_MILLIS = 30_000, REJOIN_LIMIT_MILLIS = 180_000;
/** How long the tile of a participant stays after a rejoin, while that participant rejoins too. */
const REJOIN_GRACE_MILLIS = 10_000;
/** The call is given up if no participant has ever been reached for this long. */
const MEDIA_TIMEOUT_MILLIS = 45_000;
/** The refusals that a retry cannot overcome. */
const PERMANENT_ERRORS = ['not-allowed', 'forbidden', 'gone', 'jid-malformed'];

/**
 * @typedef {object} Person
 * @property {string} name
 * @property {boolean} audible
 * @property {string} shows `camera`, `screen` or `nothing`
 * @property {boolean} owner
 * @property {string} session changes when the participant rejoins
 * @property {boolean} here false if the bridge does not list the participant, who may be rejoining
 * @property {number} keepUntil the time until which a participant who is not listed is still shown
 */

/** @param {Event} event */
const elementOf = (event) => /** @type {CustomEvent<Element>} */ (event).detail;

/** @param {Element} stanza */
const conditionOf = (stanza) => stanza.getElementsByTagNameNS(CLIENT, 'error')[0]?.firstElementChild?.localName ?? '';

/** Emits `change`, `disconnected`, `reconnected` and `muted`, and `ended` with a {@link JoinError} when the call has ended for this participant. */
export class Call extends EventTarget {
  /** The other participants by their JID in the call. @type {Map<string, Person>} */
  people = new Map();
  /** @type {import('./media-modes.js').CallMedia | null} */
  media = null;
  chat = new Chat(this);
  owner = false;
  locked = false;
  #listeners = new AbortController();
  #timer = 0;
  /** Counts the completed joins, so that late answers from an earlier stay are ignored. */
  #joinCount = 0;
  #isJoined = false;
  #connected = true;
  #recovering = false;
  /** The bridge's proof that this participant has entered, which the server exchanges for a new ticket. */
  #receipt = '';
  /** The join in flight, with the participants announced so far. @type {{named: Set<string>, finish: (failure?: Error) => void} | null} */
  #joining = null;
  /** Since when media has been expected, as long as neither a participant nor a media server has ever been reached. */
  #unreachedSince = 0;
  #reached = false;
  /** Whether other participants were present at the first join. */
  #foundOthers = false;

  /**
   * @param {import('./client.js').Client} client a client that has logged in
   * @param {import('./admission.js').Admission} admission
   * @param {{name: string, own: import('./devices.js').Devices, policy: RTCIceTransportPolicy}} participant
   */
  constructor(client, admission, {name, own, policy}) {
    super();
    const {signal} = this.#listeners;
    this.client = client;
    this.admission = admission;
    this.name = name;
    this.own = own;
    /** @type {RTCConfiguration} */
    this.network = {iceTransportPolicy: policy};
    client.addEventListener('presence', (event) => this.#presence(elementOf(event)), {signal});
    client.addEventListener('message', (event) => this.#message(elementOf(event)), {signal});
    client.addEventListener('iq', (event) => this.#request(elementOf(event)), {signal});
    client.addEventListener('ended', () => this.#end(new JoinError('login')), {signal});
    client.addEventListener('disconnected', () => this.#connection(false), {signal});
    client.addEventListener('replaced', () => {
      this.#connected = true;
      this.rejoin();
    }, {signal});
    client.addEventListener('resumed', () => {
      this.#connection(true);
      this.#refreshRelays(); // The new server then pushes later changes.
      this.media?.resumed();
    }, {signal});
    for (const kind of ['audio', 'video']) {
      own.addEventListener(kind, () => {
        if (this.#isJoined) this.#announce();
        this.media?.trackChanged(kind);
      }, {signal});
    }
  }

  /** Whether the packaged bridge hosts the call. A third-party bridge has no tickets, chat or moderation. */
  get isSpace() {
    return Boolean(this.admission.ticket);
  }

  get #ownJid() {
    return `${this.admission.call}/${this.admission.nickname}`;
  }

  /** Joins the call. Rejects with a {@link JoinError}. */
  async enter() {
    await this.#recover(ENTER_LIMIT_MILLIS, true);
    if (this.#listeners.signal.aborted) return;
    this.#foundOthers = this.people.size > 0;
    this.#timer = setInterval(() => this.#tick(), PING_MILLIS);
    checkRelays(this.network.iceServers ?? []).then((verdict) => {
      if (verdict && !this.#reached) this.#end(new JoinError(verdict.cause, verdict.code));
    });
  }

  /** Discards the media connections and joins again, on whichever bridge hosts the call now. This is the one recovery operation. */
  rejoin() {
    this.#isJoined = false;
    this.#emit('disconnected');
    this.#rejoinIfMoved();
  }

  /** Asks the server where the call is, and rejoins if this participant is not in the call there. */
  #rejoinIfMoved() {
    if (!this.#recovering) this.#recover(REJOIN_LIMIT_MILLIS, false).catch((failure) => this.#end(failure));
  }

  /**
   * @param {number} limitMillis
   * @param {boolean} hasTicket whether the admission is still unused
   */
  async #recover(limitMillis, hasTicket) {
    const deadline = performance.now() + limitMillis;
    this.#recovering = true;
    try {
      for (let fresh = hasTicket; !this.#listeners.signal.aborted; fresh = false) {
        try {
          if (!fresh && !await this.#renew()) return;
          await this.#refreshRelays();
          await this.#join(!fresh);
          if (this.#isJoined) return;
        } catch (failure) {
          if (failure instanceof JoinError) throw failure;
          if (failure instanceof XmppError && PERMANENT_ERRORS.includes(failure.condition)) throw new JoinError(REFUSALS[failure.condition]);
          // Media between participants may still flow, so the page keeps trying for as long as it does.
          if (performance.now() > deadline && ![...this.people.keys()].some((jid) => this.#hasMedia(jid))) {
            throw new JoinError(hasTicket ? 'bridge' : 'service');
          }
          await new Promise((resolve) => setTimeout(resolve, RETRY_MILLIS));
        }
      }
    } finally {
      this.#recovering = false;
    }
  }

  /** Obtains a new ticket. Returns false if it is not needed, because the bridge was only slow. */
  async #renew() {
    if (!this.isSpace) return true;
    const next = await requestTicket(this.client, {ticket: this.#receipt || this.admission.ticket}).catch((failure) => {
      const condition = failure instanceof XmppError ? failure.condition : '';
      if (condition === 'not-authorized') throw new JoinError('bridge');
      throw condition === 'resource-constraint' && !this.#receipt ? new JoinError('full') : failure;
    });
    if (this.#isJoined && next.instance === this.admission.instance) return false;
    this.#isJoined = false;
    // A call that has moved has another JID. Its participants keep their nicknames, and so their tiles.
    const people = [...this.people];
    this.people.clear();
    for (const [jid, person] of people) this.people.set(`${next.call}/${jid.split('/')[1]}`, person);
    this.admission = next;
    return true;
  }

  /**
   * Sends the join presence and waits for the bridge's answer.
   * @param {boolean} again
   * @returns {Promise<void>}
   */
  #join(again) {
    // A third-party bridge lists the participants only to a new occupant.
    if (again && !this.isSpace) this.#sendUnavailable();
    return new Promise((resolve, reject) => {
      const timeout = setTimeout(() => finish(new Error('the call bridge did not answer')), JOIN_TIMEOUT_MILLIS);
      /** @param {Error} [failure] */
      const finish = (failure) => {
        clearTimeout(timeout);
        this.#joining = null;
        if (failure) reject(failure);
        else resolve();
      };
      this.#joining = {named: new Set(), finish};
      this.#announce(this.admission.ticket);
    });
  }

  /**
   * Completes a join. The connections of the previous stay are discarded only here, so they work for as long as possible.
   * @param {Element | undefined} joined absent on a third-party bridge
   */
  #completeJoin(joined) {
    const named = this.#joining?.named;
    for (const [jid, person] of this.people) {
      if (named && !named.has(jid)) Object.assign(person, {here: false, keepUntil: performance.now() + REJOIN_GRACE_MILLIS});
    }
    this.#joinCount++;
    this.#isJoined = true;
    this.#receipt = joined?.getAttribute('receipt') ?? '';
    this.locked = joined?.getAttribute('locked') === 'true';
    const createMedia = MEDIA_MODES[joined?.getAttribute('mode') ?? 'mesh'];
    if (!createMedia) return this.#fail(new JoinError('bridge'));
    const {client, people, own, network} = this, joinCount = this.#joinCount;
    this.media?.close();
    this.media = createMedia({client, people, own, network, callJid: this.admission.call, ownJid: this.#ownJid,
      session: joined?.parentElement?.getAttribute('session') ?? '',
      refresh: () => this.#refreshRelays(), changed: () => this.#changed(), rejoin: () => joinCount === this.#joinCount && this.rejoin()});
    this.#joining?.finish();
    this.chat.resend();
    this.#emit('reconnected');
    this.#changed();
  }

  leave() {
    if (this.#listeners.signal.aborted) return;
    this.#listeners.abort();
    clearInterval(this.#timer);
    this.#isJoined = false;
    this.media?.close();
    this.people.clear();
    this.#sendUnavailable();
    this.client.close();
  }

  /**
   * Asks the bridge to moderate; only the owner may.
   * @param {'mute' | 'remove' | 'lock' | 'unlock'} action
   * @param {string} [jid] the participant to mute or remove
   */
  moderate(action, jid) {
    return this.client.sendIq('set', this.admission.call, xml('moderate', CALLS, {action, nickname: jid?.split('/')[1]}));
  }

  /**
   * Sends presence with the local media state.
   * @param {string} [ticket]
   */
  #announce(ticket) {
    this.client.send(xml('presence', CLIENT, {to: this.#ownJid}, xml('x', ROOM), xml('nick', NICK, {}, this.name),
      xml('media', CALLS, {audio: this.own.isOn('audio') ? 'on' : 'off', video: this.own.shows}), ticket ? xml('ticket', CALLS, {}, ticket) : ''));
  }

  #sendUnavailable() {
    this.client.send(xml('presence', CLIENT, {to: this.#ownJid, type: 'unavailable'}));
  }

  async #refreshRelays() {
    const answer = await this.client.sendIq('get', this.client.domain, xml('services', SERVICES)).catch(() => null);
    if (answer) this.network.iceServers = selectIceServers(answer);
  }

  #tick() {
    if ([...this.people.values()].some(({here}) => !here)) this.#changed();
    // A page that was alone at first cannot tell whose network is at fault, unless it has a media server to reach.
    const expectsMedia = this.media?.reachesServer !== undefined || (this.#foundOthers && this.people.size > 0);
    this.#unreachedSince = expectsMedia && !this.#reached ? this.#unreachedSince || performance.now() : 0;
    if (this.#unreachedSince && performance.now() - this.#unreachedSince > MEDIA_TIMEOUT_MILLIS) {
      this.#end(new JoinError(this.network.iceServers?.length ? 'media' : 'network'));
    }
    if (!this.isSpace || !this.#isJoined || !this.#connected) return;
    const joinCount = this.#joinCount;
    const late = setTimeout(() => joinCount === this.#joinCount && this.#rejoinIfMoved(), PING_TIMEOUT_MILLIS);
    this.client.sendIq('get', this.admission.call, xml('ping', PING)).then(() => clearTimeout(late), (failure) => {
      // A bridge that has restarted does not know its participants (XEP-0410).
      if (joinCount === this.#joinCount && this.#isJoined && failure instanceof XmppError && failure.condition === 'not-acceptable') this.rejoin();
    });
  }

  /** @param {string} jid */
  #hasMedia(jid) {
    return ['connected', 'disconnected'].includes(this.media?.remote(jid)?.state ?? '');
  }

  /** Drops the participants who are gone. One whose media still arrives has only lost a server, and is kept. */
  #changed() {
    this.#reached ||= this.media?.reachesServer ?? false;
    for (const [jid, {here, keepUntil}] of this.people) {
      this.#reached ||= this.#hasMedia(jid);
      if (!here && !this.#hasMedia(jid) && performance.now() >= keepUntil) this.#drop(jid);
    }
    this.#emit('change');
  }

  /** @param {string} jid */
  #drop(jid) {
    this.people.delete(jid);
    this.media?.participantLeft(jid);
  }

  /** @param {Element} presence */
  #presence(presence) {
    const from = presence.getAttribute('from') ?? '', type = presence.getAttribute('type');
    if (!from.startsWith(`${this.admission.call}/`)) return;
    // The bridge adds this element. A departure without it comes from a server that has lost the bridge.
    const deliberate = presence.getElementsByTagNameNS(`${ROOM}#user`, 'x').length > 0;
    if (from === this.#ownJid) return this.#ownPresence(presence, deliberate);
    const known = this.people.get(from);
    if (!type) {
      const media = presence.getElementsByTagNameNS(CALLS, 'media')[0], participant = presence.getElementsByTagNameNS(CALLS, 'participant')[0];
      this.people.set(from, {
        name: presence.getElementsByTagNameNS(NICK, 'nick')[0]?.textContent?.trim().slice(0, 80) || '?',
        audible: media?.getAttribute('audio') !== 'off', shows: media?.getAttribute('video') ?? 'camera',
        owner: this.isSpace && participant?.getAttribute('owner') === 'true', session: participant?.getAttribute('session') ?? '', here: true, keepUntil: 0});
      this.#joining?.named.add(from);
      if (this.#isJoined) this.media?.participantChanged(from);
    } else if (deliberate) {
      this.#drop(from);
    } else if (known) {
      Object.assign(known, {here: false, keepUntil: this.isSpace ? performance.now() + REJOIN_GRACE_MILLIS : 0});
    }
    this.#changed();
  }

  /**
   * @param {Element} presence
   * @param {boolean} deliberate
   */
  #ownPresence(presence, deliberate) {
    const type = presence.getAttribute('type'), condition = conditionOf(presence);
    if (!type) {
      const joined = presence.getElementsByTagNameNS(CALLS, 'joined')[0];
      this.owner = this.isSpace && presence.getElementsByTagNameNS(CALLS, 'participant')[0]?.getAttribute('owner') === 'true';
      if (this.isSpace ? !joined : this.#isJoined) return;
      this.#completeJoin(joined);
      const media = presence.getElementsByTagNameNS(CALLS, 'media')[0];
      // A device may have changed while the join was in flight.
      if (media?.getAttribute('video') !== this.own.shows || (media.getAttribute('audio') === 'on') !== this.own.isOn('audio')) this.#announce();
    } else if (presence.querySelector('status[code="307"]')) {
      this.#fail(new JoinError('removed'));
    } else if (type === 'unavailable') {
      if (this.#isJoined && deliberate && !this.isSpace) this.#end(new JoinError('bridge'));
      else if (this.#isJoined) this.rejoin();
    } else if (!this.isSpace && condition === 'registration-required') {
      this.#fail(new JoinError('bridge'));
    } else if (this.#joining) {
      const full = condition === 'resource-constraint' && !this.#receipt;
      this.#joining.finish(full ? new JoinError('full') : new XmppError(condition));
    } else if (condition === 'policy-violation') {
      setTimeout(() => this.#isJoined && this.#announce(), PING_MILLIS);
    } else if (this.#isJoined) {
      this.rejoin();
    }
  }

  /** @param {Element} message */
  #message(message) {
    const from = message.getAttribute('from') ?? '', notice = message.firstElementChild;
    if (!this.isSpace || from.split('/')[0] !== this.admission.call) return;
    if (message.getAttribute('type') !== 'headline') return this.chat.receive(message);
    if (from !== this.admission.call || !notice) return;
    const name = notice.namespaceURI === CALLS ? notice.localName : '';
    if (name === 'rejoin') {
      this.rejoin();
    } else if (name === 'locked') {
      this.locked = notice.getAttribute('value') === 'true';
      this.#changed();
    } else if (name === 'muted') {
      if (this.own.isOn('audio')) this.own.toggle('audio');
      this.#emit('muted');
    } else {
      this.media?.handleNotice(notice);
    }
  }

  /** @param {Element} iq */
  #request(iq) {
    const from = iq.getAttribute('from') ?? '', namespace = iq.firstElementChild?.namespaceURI;
    if (namespace === PING) return this.client.answer(iq);
    if (namespace === SERVICES && from === this.client.domain) {
      this.client.answer(iq);
      this.#refreshRelays();
    } else if (from.split('/')[0] !== this.admission.call || !this.media?.handleRequest(iq)) {
      this.client.answer(iq, 'service-unavailable');
    }
  }

  /** @param {boolean} connected whether the XMPP session has a connection */
  #connection(connected) {
    this.#connected = connected;
    this.#emit(connected && this.#isJoined ? 'reconnected' : 'disconnected');
  }

  /** @param {JoinError} failure ends the join in flight, or else the call */
  #fail(failure) {
    if (this.#joining) this.#joining.finish(failure);
    else this.#end(failure);
  }

  /** @param {unknown} failure */
  #end(failure) {
    if (!this.#listeners.signal.aborted) this.dispatchEvent(new CustomEvent('ended', {detail: failure}));
  }

  /** @param {string} type */
  #emit(type) {
    this.dispatchEvent(new Event(type));
  }
}
