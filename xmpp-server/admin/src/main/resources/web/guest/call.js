// A call: tracks the participants that the call bridge announces. membership.js decides about joining and rejoining, and the media
// belongs to a module from media-modes.js. The protocol is described in docs/reference/spaces-protocol.md.
import {CALLS, JoinError, requestTicket} from './admission.js';
import {Announcement} from './announcement.js';
import {Chat} from './chat.js';
import {MEDIA_MODES} from './media-modes.js';
import {Membership} from './membership.js';
import {nicknameOf, readIdentity, readPerson} from './participant.js';
import {assess} from './quality.js';
import {QualityReport, REPORT_MILLIS} from './quality-report.js';
import {checkRelays, selectIceServers} from './relays.js';
import {VideoReduction} from './video-reduction.js';
import {CLIENT, xml} from './xmpp.js';

const PING = 'urn:xmpp:ping';
const OCCUPANT = 'http://jabber.org/protocol/muc#user';
const SERVICES = 'urn:xmpp:extdisco:2';
/** The interval between pings to the call bridge. */
const PING_MILLIS = 1_000;
/** How long the tile of a participant stays after a rejoin, while that participant rejoins too. */
const REJOIN_GRACE_MILLIS = 10_000;
/** The call is given up if no participant has ever been reached for this long. */
const MEDIA_TIMEOUT_MILLIS = 45_000;
/** The causes of an end that mean that no media has connected. */
const MEDIA_FAILURES = ['media', 'network', 'relay'];

/**
 * @typedef {'mute' | 'mute-all' | 'remove' | 'lower-hand' | 'admit' | 'admit-all' | 'refuse' | 'promote' | 'demote' | 'lock' | 'unlock'
 *     | 'waiting-room-on' | 'waiting-room-off' | 'end'} Moderation
 * @typedef {{nickname: string, name: string} & import('./participant.js').Identity} WaitingGuest
 */

/** @param {Event} event */
const elementOf = (event) => /** @type {CustomEvent<Element>} */ (event).detail;

/** @param {Element} stanza */
const conditionOf = (stanza) => stanza.getElementsByTagNameNS(CLIENT, 'error')[0]?.firstElementChild?.localName ?? '';

/** Emits `change`, `muted`, `unreachable`, `hand-lowered` and `video-reduced`, and `ended` with a {@link JoinError} when the call has ended for this participant. */
export class Call extends EventTarget {
  /** The other participants by their JID in the call. @type {Map<string, import('./participant.js').Person>} */
  people = new Map();
  /** @type {import('./media-modes.js').CallMedia | null} */
  media = null;
  chat = new Chat(this);
  /** The local participant as the bridge describes it. */
  self = readPerson(xml('presence', CLIENT), false);
  locked = false;
  hasWaitingRoom = false;
  /** Whether the local participant is in the waiting room. */
  isWaiting = false;
  /** The guests in the waiting room, which only moderators learn. @type {WaitingGuest[]} */
  waiting = [];
  /** The optional parts of the protocol that the bridge offers. @type {string[]} */
  features = [];
  health = assess(true, undefined, []);
  /** The name of the participant who has left last, if that was because its media failed. */
  unreachable = '';
  #mediaFailed = false;
  #announcement;
  #report = new QualityReport();
  #mode = '';
  #ticks = 0;
  #listeners = new AbortController();
  #timer = 0;
  #membership;
  #reduction = new VideoReduction(navigator.hardwareConcurrency || 2);
  #connected = true;
  /** The participants that the bridge has announced since the latest join presence. @type {Set<string> | null} */
  #named = null;
  /** Completes {@link enter}. @type {(value?: undefined) => void} */
  #entered = () => undefined;
  /** Since when media has been expected, as long as neither a participant nor a media server has ever been reached. */
  #unreachedSince = 0;
  #reached = false;
  /** Whether other participants were present at the first join. */
  #foundOthers = false;

  /**
   * @param {import('./client.js').Client} client a client that has logged in
   * @param {import('./admission.js').Admission} admission
   * @param {{name: string, own: import('./local-media.js').LocalMedia, hand: boolean, policy: RTCIceTransportPolicy}} participant
   */
  constructor(client, admission, {name, own, hand, policy}) {
    super();
    const {signal} = this.#listeners;
    this.client = client;
    this.#membership = new Membership(admission, client.roundTrip, {
      requestTicket: (ticket) => requestTicket(client, {ticket}),
      refreshRelays: () => this.#refreshRelays(),
      sendJoin: (again) => this.#sendJoin(again),
      ping: () => client.sendIq('get', this.admission.call, xml('ping', PING)),
      checkConnection: () => client.check(),
      hasMedia: () => [...this.people.keys()].some((jid) => this.#hasMedia(jid)),
      renewed: () => this.#readdressPeople(),
      interrupted: () => this.#changed(),
      ended: (failure) => {
        this.#mediaFailed = MEDIA_FAILURES.includes(failure.reason);
        this.dispatchEvent(new CustomEvent('ended', {detail: failure}));
        this.#entered();
      }});
    this.name = name;
    this.own = own;
    this.#announcement = Object.assign(new Announcement(name, own), {hand});
    /** @type {RTCConfiguration} */
    this.network = {iceTransportPolicy: policy};
    client.addEventListener('presence', (event) => this.#presence(elementOf(event)), {signal});
    client.addEventListener('message', (event) => this.#message(elementOf(event)), {signal});
    client.addEventListener('iq', (event) => this.#request(elementOf(event)), {signal});
    client.addEventListener('ended', () => this.#end(new JoinError('login')), {signal});
    client.addEventListener('logged-out', () => this.#end(new JoinError('signed-out')), {signal});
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
    own.addEventListener('change', () => {
      this.media?.tracksChanged();
      this.#changed();
    }, {signal});
  }

  get admission() {
    return this.#membership.admission;
  }

  get receipt() {
    return this.#membership.receipt;
  }

  get #isJoined() {
    return this.#membership.isJoined;
  }

  /** Whether the packaged bridge hosts the call. A third-party bridge has no tickets, chat or moderation. */
  get isSpace() {
    return Boolean(this.admission.ticket);
  }

  /** Whether the bridge has raised hands, a waiting room and moderators. */
  get isExtended() {
    return this.#announcement.isExtended;
  }

  get hand() {
    return this.#announcement.hand;
  }

  set hand(raised) {
    this.#announcement.hand = raised;
    this.#changed();
  }

  get #ownJid() {
    return `${this.admission.call}/${this.admission.nickname}`;
  }

  /** Joins the call. Resolves when the participant is in the call or waits, or when the call has ended for it. */
  async enter() {
    await new Promise((resolve) => {
      this.#entered = resolve;
      this.#membership.start();
    });
    if (!this.#membership.stays || this.#listeners.signal.aborted) return;
    this.#timer = setInterval(() => this.#tick(), PING_MILLIS);
    checkRelays(this.network.iceServers ?? []).then((verdict) => {
      if (verdict && !this.#reached) this.#end(new JoinError(verdict.cause, verdict.code));
    });
  }

  /** Joins again with new media connections, on whichever bridge hosts the call now. */
  rejoin() {
    this.#membership.rejoin();
  }

  /** A call that has moved has another JID. Its participants keep their nicknames, and so their tiles. */
  #readdressPeople() {
    const people = [...this.people];
    this.people.clear();
    for (const [jid, person] of people) this.people.set(`${this.admission.call}/${nicknameOf(jid)}`, person);
  }

  /** @param {boolean} again */
  #sendJoin(again) {
    // A third-party bridge lists the participants only to a new occupant.
    if (again && !this.isSpace) this.#sendUnavailable();
    this.#named = new Set();
    this.client.send(this.#announcement.presence(this.#ownJid, this.admission.ticket));
  }

  /**
   * Completes a join. The connections of the previous stay are discarded only here, so they work for as long as possible.
   * @param {Element | undefined} joined absent on a third-party bridge
   */
  #completeJoin(joined) {
    const named = this.#named;
    this.#named = null;
    for (const [jid, person] of this.people) {
      if (named && !named.has(jid)) Object.assign(person, {here: false, keepUntil: performance.now() + REJOIN_GRACE_MILLIS});
    }
    if (this.media) this.#report.reconnects++;
    else this.#foundOthers = this.people.size > 0;
    this.#membership.accepted(joined?.getAttribute('receipt') ?? '');
    this.isWaiting = false;
    this.waiting = [];
    this.features = joined?.getAttribute('features')?.split(' ') ?? [];
    this.locked = joined?.getAttribute('locked') === 'true';
    this.hasWaitingRoom = joined?.getAttribute('waiting-room') === 'true';
    this.#announcement.isExtended = joined?.hasAttribute('waiting-room') ?? false;
    this.#mode = joined?.getAttribute('mode') ?? 'mesh';
    const createMedia = MEDIA_MODES[this.#mode];
    if (!createMedia) return this.#end(new JoinError('bridge'));
    const {client, people, network} = this, {stays} = this.#membership;
    this.media?.close();
    this.media = null;
    if (joined?.getAttribute('muted') === 'true' && this.own.isOn('audio')) this.#mute();
    this.media = createMedia({client, people, network, callJid: this.admission.call, ownJid: this.#ownJid,
      session: joined?.parentElement?.getAttribute('session') ?? '', sources: this.#announcement.sources, track: (source) => this.#announcement.track(source),
      canReplace: this.features.includes('replacement'), reduction: () => this.#reduction.steps,
      refresh: () => this.#refreshRelays(), changed: () => this.#changed(), replaced: () => { this.#report.reconnects++; },
      measured: (measurement) => {
        this.#report.add(measurement);
        this.#reduction.add(measurement);
      },
      failed: () => {
        this.#report.failures++;
        this.#sendReport();
        this.#changed();
      },
      rejoin: () => stays === this.#membership.stays && this.rejoin()});
    this.#entered();
    this.chat.resend();
  }

  /** @param {Element} waiting the bridge's answer to a guest whom a moderator has yet to admit */
  #wait(waiting) {
    this.#membership.accepted(waiting.getAttribute('receipt') ?? '');
    this.isWaiting = true;
    this.media?.close();
    this.media = null;
    this.people.clear();
    this.#entered();
  }

  /**
   * Leaves the call, and closes the client.
   * @param {boolean} final whether the admission ends too. Otherwise a reloaded page can use it.
   * @param {string} [successor] the nickname of the participant to whom the last moderator hands over
   */
  leave(final, successor) {
    if (this.#listeners.signal.aborted) return;
    this.#listeners.abort();
    clearInterval(this.#timer);
    this.#sendReport();
    this.#membership.end();
    this.#entered();
    this.media?.close();
    this.people.clear();
    this.#sendUnavailable(final ? xml('leave', CALLS, {successor: successor || null, cause: this.#mediaFailed ? 'media' : null}) : '');
    this.client.close();
  }

  /**
   * Asks the bridge to moderate, which only a moderator may.
   * @param {Moderation} action
   * @param {string} [nickname] the participant or the waiting guest concerned
   */
  moderate(action, nickname) {
    const guests = action === 'admit-all' ? this.waiting.map((guest) => xml('guest', CALLS, {nickname: guest.nickname})) : [];
    return this.client.sendIq('set', this.admission.call, xml('moderate', CALLS, {action, nickname}, ...guests));
  }

  /** @param {Element | string} [content] */
  #sendUnavailable(content = '') {
    this.client.send(xml('presence', CLIENT, {to: this.#ownJid, type: 'unavailable'}, content));
  }

  #sendReport() {
    if (this.isSpace) this.#report.send(this.client, this.admission.call, this.#mode);
  }

  async #refreshRelays() {
    const answer = await this.client.sendIq('get', this.client.domain, xml('services', SERVICES)).catch(() => null);
    if (answer) this.network.iceServers = selectIceServers(answer);
  }

  #tick() {
    if (this.isSpace && this.#isJoined && !this.isWaiting) this.#announcement.verify(this.self);
    this.#adaptVideo();
    this.#changed();
    if (++this.#ticks % (REPORT_MILLIS / PING_MILLIS) === 0) {
      this.#sendReport();
      if (this.isWaiting) this.#refreshRelays(); // The admission can come at any time, and the media then starts at once.
    }
    // A page that was alone at first cannot tell whose network is at fault, unless it has a media server to reach.
    const expectsMedia = this.media?.server !== undefined || (this.#foundOthers && this.people.size > 0);
    this.#unreachedSince = expectsMedia && !this.#reached ? this.#unreachedSince || performance.now() : 0;
    if (this.#unreachedSince && performance.now() - this.#unreachedSince > MEDIA_TIMEOUT_MILLIS) {
      this.#end(new JoinError(this.network.iceServers?.length ? 'media' : 'network'));
    }
    if (this.#connected) this.#membership.ping();
  }

  #adaptVideo() {
    const before = this.#reduction.steps;
    this.#reduction.update();
    if (this.#reduction.steps === before) return;
    this.#announcement.reduction = this.#reduction.steps;
    this.media?.tracksChanged();
    if (!before) this.#emit('video-reduced');
  }

  /** @param {string} jid */
  #hasMedia(jid) {
    return this.media?.remote(jid)?.state === 'connected';
  }

  /**
   * Drops the participants who are gone, assesses the connections, and announces any change of the local state. A participant whose
   * media still arrives has only lost a server, and is kept.
   */
  #changed() {
    if (this.#listeners.signal.aborted) return;
    this.#reached ||= this.media?.server?.state === 'connected';
    for (const [jid, {here, keepUntil}] of this.people) {
      this.#reached ||= this.#hasMedia(jid);
      if (!here && !this.#hasMedia(jid) && performance.now() >= keepUntil) this.#drop(jid);
    }
    this.health = assess(this.#isJoined && this.#connected && !this.client.isSilent, this.media?.server, [...this.people].map(([jid, person]) => {
      const remote = this.media?.remote(jid);
      return {jid, state: remote?.state ?? (person.here ? 'connecting' : 'reconnecting'), quality: remote?.quality ?? '', reported: person.quality};
    }));
    // A good connection is not announced, because every presence goes to all participants.
    this.#announcement.quality = this.health.own === 'good' ? '' : this.health.own;
    if (this.#isJoined && this.#announcement.hasChanged) this.client.send(this.#announcement.presence(this.#ownJid));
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
    // A server that has lost the bridge omits this element, or marks it.
    const details = presence.getElementsByTagNameNS(OCCUPANT, 'x').item(0);
    const deliberate = details !== null && !details.getElementsByTagNameNS(CALLS, 'withdrawn').length;
    const known = this.people.get(from);
    if (from === this.#ownJid) {
      this.#ownPresence(presence, deliberate);
    } else if (!type) {
      this.people.set(from, readPerson(presence, this.isSpace));
      this.#named?.add(from);
      if (this.#isJoined) this.media?.participantChanged(from);
    } else if (deliberate) {
      if (known) this.unreachable = presence.getElementsByTagNameNS(CALLS, 'media-failed').length ? known.name : '';
      this.#drop(from);
      if (known && this.unreachable) this.#emit('unreachable');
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
      const [joined, waiting] = ['joined', 'waiting'].map((name) => presence.getElementsByTagNameNS(CALLS, name)[0]);
      this.self = readPerson(presence, this.isSpace);
      if (!this.self.moderator) this.waiting = [];
      if (this.isSpace && waiting) this.#wait(waiting);
      else if (this.isSpace ? joined : !this.#isJoined) this.#completeJoin(joined);
    } else if (presence.querySelector('status[code="307"]')) {
      this.#end(new JoinError(['refused', 'revoked', 'replaced'].find((name) => presence.getElementsByTagNameNS(CALLS, name).length) ?? 'removed'));
    } else if (type === 'unavailable') {
      if (this.#isJoined && deliberate && !this.isSpace) this.#end(new JoinError('bridge'));
      else this.rejoin();
    } else if (!this.isSpace && condition === 'registration-required') {
      this.#end(new JoinError('bridge'));
    } else if (this.#membership.isJoining) {
      this.#membership.refused(condition);
    } else if (condition === 'policy-violation') {
      setTimeout(() => this.#announcement.refused(), PING_MILLIS);
    } else {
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
    } else if (name === 'waiting-room') {
      this.hasWaitingRoom = notice.getAttribute('value') === 'true';
    } else if (name === 'waiting') {
      this.waiting = [...notice.children].map((guest) => ({nickname: guest.getAttribute('nickname') ?? '', name: guest.getAttribute('name') ?? '',
        ...readIdentity(guest)}));
    } else if (name === 'muted') {
      this.#mute();
    } else if (name === 'hand-lowered') {
      this.hand = false;
      this.#emit(name);
    }
    this.#changed();
  }

  #mute() {
    if (this.own.silence()) this.#emit('muted');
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
    if (!connected) this.#report.reconnects++;
    this.#changed();
  }

  /** @param {JoinError} failure */
  #end(failure) {
    this.#membership.end(failure);
  }

  /** @param {string} type */
  #emit(type) {
    this.dispatchEvent(new Event(type));
  }
}
