// An XMPP session that survives reconnects. It is resumed (XEP-0198) if possible, and otherwise started again.
import {openFirst} from './sockets.js';
import {CLIENT, XmppError, withTimeout, STANZAS, Stream, TIMEOUT_MILLIS, xml} from './xmpp.js';

const BIND = 'urn:ietf:params:xml:ns:xmpp-bind';
const MANAGEMENT = 'urn:xmpp:sm:3';
/** The resumption timeout in seconds. Other participants wait this long for a browser that has crashed. */
const AWAY = 30;
const WATCH_MILLIS = 250;
/** An acknowledgement is requested after this time without input, and at this interval while stanzas are unacknowledged. */
const IDLE_MILLIS = 1_250, ACKNOWLEDGE_MILLIS = 5_000;
/** If that request is unanswered for this long, the session moves as soon as another connection can be opened. */
const SUSPECT_MILLIS = 1_500;
/** How long to keep reconnecting, in milliseconds. */
const LONGEST = 180_000;

/** Errors that are specific to one server, so another server may accept the login. */
const ELSEWHERE = ['temporary-auth-failure', 'system-shutdown', 'see-other-host', 'see-other-uri', 'host-unknown', 'resource-constraint',
  'connection-timeout', 'internal-server-error', 'aborted'];

/**
 * Emits `presence`, `message` and `iq` with an element, `away` on disconnect, `back` on resumption, `anew` when a new session replaces the old
 * one, and `over` when reconnecting has failed.
 */
export class Client extends EventTarget {
  /** @type {Stream | null} */
  #stream = null;
  /** @type {Map<string, {to: string, done: (answer: Element) => void, failed: (why: Error) => void}>} */
  #waiting = new Map();
  #count = 0;
  /** The resumption ID; empty if the session cannot be resumed. */
  #id = '';
  /** The XEP-0198 counts of stanzas received, and of stanzas that the server has acknowledged. */
  #taken = 0;
  #acknowledged = 0;
  /** @type {Element[]} */
  #sent = [];
  #counting = false;
  #known = false;
  #left = false;
  /** The index of the current server. Reconnection starts with the next one. */
  #host = 0;
  #timer = 0;
  /** When the last acknowledgement was requested. */
  #requestedAt = 0;
  /** The earliest time of the next attempt to replace a silent connection. */
  #replaceAt = 0;

  /**
   * @param {string[]} hosts with their ports, nearest first
   * @param {string} user a bare JID
   * @param {string} password
   */
  constructor(hosts, user, password) {
    super();
    this.hosts = hosts;
    this.user = user;
    this.password = password;
    this.domain = user.split('@')[1].toLowerCase();
  }

  /** Logs in to the first server that accepts the login. */
  async start() {
    let why;
    for (const host of this.hosts) {
      try {
        await this.#connect(await openFirst([host], TIMEOUT_MILLIS));
        this.#known = true;
        this.#timer = setInterval(() => this.#watch(), WATCH_MILLIS);
        return;
      } catch (failed) {
        why ??= failed;
        if (isOurs(failed)) break;
      }
    }
    throw why;
  }

  /** Opens a socket to any server, beginning with the one after the current server. Resolves to null if none answers. */
  #openNext() {
    const next = this.#host + 1;
    return openFirst([...this.hosts.slice(next), ...this.hosts.slice(0, next)], TIMEOUT_MILLIS).catch(() => null);
  }

  /** @param {{socket: WebSocket, host: string}} connection */
  async #connect({socket, host}) {
    this.#host = this.hosts.indexOf(host);
    const stream = new Stream(socket, (element) => this.#came(element), () => this.#lost(stream));
    try {
      await stream.logIn(this.user, this.password);
      const resumed = this.#id ? await stream.exchange(xml('resume', MANAGEMENT, {previd: this.#id, h: this.#taken})) : null;
      if (this.#left) throw new Error('left');
      this.#stream = stream;
      if (resumed?.localName === 'resumed') {
        this.#acknowledge(resumed);
        for (const each of this.#sent) stream.send(each);
        return this.#tell('back');
      }
      await this.#begin(stream);
    } catch (failed) {
      this.#stream = null;
      stream.close();
      throw failed;
    }
  }

  /** @param {Stream} stream */
  async #begin(stream) {
    this.#id = '';
    this.#counting = false;
    this.#sent = [];
    for (const each of this.#waiting.values()) each.failed(new Error('lost'));
    await this.ask('set', '', xml('bind', BIND));
    this.#counting = true;
    const enabled = await stream.exchange(xml('enable', MANAGEMENT, {resume: 'true', max: AWAY}));
    this.#id = enabled.getAttribute('id') ?? '';
    this.#taken = this.#acknowledged = 0;
    if (this.#known) this.#tell('anew');
  }

  /**
   * @param {Stream} stream the closed or abandoned stream
   * @param {{socket: WebSocket, host: string} | null} [replacement] a socket that is already open
   */
  async #lost(stream, replacement = null) {
    if (stream !== this.#stream) return;
    this.#stream = null;
    this.#tell('away');
    const end = performance.now() + LONGEST;
    for (let tries = 0; !this.#left && performance.now() < end; tries++) {
      const connection = (tries ? null : replacement) ?? await this.#openNext();
      try {
        if (connection) return await this.#connect(connection);
        tries += this.hosts.length - 1; // All servers have been tried.
      } catch (failed) {
        if (isOurs(failed)) break;
      }
      // Try each server once immediately, then back off.
      const round = Math.floor((tries + 1) / this.hosts.length);
      await new Promise((done) => setTimeout(done, Math.min(round, 5) * 1000 * (0.5 + Math.random())));
    }
    if (!this.#left) this.#tell('over');
  }

  /** Pings the server, because a dead server may leave the connection open. */
  #watch() {
    const stream = this.#stream;
    if (!stream || !this.#id) return;
    const now = performance.now(), sinceRequest = now - this.#requestedAt;
    if (this.#requestedAt > stream.heard) {
      if (sinceRequest > TIMEOUT_MILLIS) stream.drop();
      else if (sinceRequest > SUSPECT_MILLIS && now > this.#replaceAt) this.#replaceIfSilent(stream);
    } else if (now - stream.heard > IDLE_MILLIS || (this.#sent.length && sinceRequest > ACKNOWLEDGE_MILLIS)) {
      this.#requestedAt = now;
      stream.send(xml('r', MANAGEMENT));
    }
  }

  /**
   * Moves the session only if a new connection opens while the old one stays silent, so that a slow network does not interrupt it.
   * @param {Stream} stream
   */
  async #replaceIfSilent(stream) {
    const {heard} = stream;
    this.#replaceAt = Infinity;
    const replacement = await this.#openNext();
    this.#replaceAt = performance.now() + SUSPECT_MILLIS;
    if (replacement && stream === this.#stream && stream.heard === heard) {
      this.#lost(stream, replacement);
      stream.drop();
    } else {
      replacement?.socket.close();
    }
  }

  /** @param {string} what */
  #tell(what) {
    this.dispatchEvent(new Event(what));
  }

  /** @param {Element} element carries the server's handled count */
  #acknowledge(element) {
    const count = Number(element.getAttribute('h'));
    this.#sent.splice(0, count - this.#acknowledged);
    this.#acknowledged = count;
  }

  /** @param {Element} stanza */
  send(stanza) {
    if (this.#counting) this.#sent.push(stanza);
    this.#stream?.send(stanza);
  }

  /**
   * Sends an IQ request and returns the result.
   * @param {'get' | 'set'} type
   * @param {string} to empty for the user's own account
   * @param {Element} content
   * @returns {Promise<Element>}
   */
  ask(type, to, content) {
    const id = `q${++this.#count}`;
    /** @type {Promise<Element>} */
    const answer = new Promise((done, failed) => this.#waiting.set(id, {to, done, failed}));
    this.send(xml('iq', CLIENT, {type, id, to: to || null}, content));
    return withTimeout(answer).finally(() => this.#waiting.delete(id));
  }

  /**
   * @param {Element} request
   * @param {string} [condition] the RFC 6120 error condition, if the request is rejected
   */
  answer(request, condition) {
    const id = request.getAttribute('id'), to = request.getAttribute('from');
    this.send(condition
      ? xml('iq', CLIENT, {type: 'error', id, to}, xml('error', CLIENT, {type: 'cancel'}, xml(condition, STANZAS)))
      : xml('iq', CLIENT, {type: 'result', id, to}));
  }

  close() {
    this.#left = true;
    clearInterval(this.#timer);
    this.#stream?.close();
    this.#stream = null;
  }

  /** @param {Element} element */
  #came(element) {
    if (element.namespaceURI === MANAGEMENT) {
      if (element.localName === 'r') this.#stream?.send(xml('a', MANAGEMENT, {h: this.#taken}));
      if (element.localName === 'a') this.#acknowledge(element);
      return;
    }
    if (element.namespaceURI !== CLIENT) return;
    this.#taken++;
    const type = element.getAttribute('type');
    if (element.localName !== 'iq' || type === 'get' || type === 'set') {
      this.dispatchEvent(new CustomEvent(element.localName, {detail: element}));
      return;
    }
    const asked = this.#waiting.get(element.getAttribute('id') ?? '');
    // Accept a response only from the request's recipient.
    if (!asked || (asked.to && asked.to !== element.getAttribute('from'))) return;
    const error = element.getElementsByTagNameNS(CLIENT, 'error')[0];
    if (type === 'result') asked.done(element);
    else asked.failed(new XmppError(error?.firstElementChild?.localName ?? 'undefined-condition'));
  }
}

/**
 * Returns whether every server would report the same error.
 * @param {unknown} failed
 */
const isOurs = (failed) => failed instanceof XmppError && !ELSEWHERE.includes(failed.condition);
