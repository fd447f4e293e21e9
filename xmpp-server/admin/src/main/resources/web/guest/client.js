// An XMPP session that survives reconnects. It is resumed (XEP-0198) if possible, and otherwise started again.
import {authenticate} from './authentication.js';
import {openFirst} from './sockets.js';
import {CLIENT, XmppError, withTimeout, STANZAS, Stream, TIMEOUT_MILLIS, xml} from './xmpp.js';

const BIND = 'urn:ietf:params:xml:ns:xmpp-bind';
const MANAGEMENT = 'urn:xmpp:sm:3';
/** The resumption timeout in seconds. Other participants wait this long for a browser that has crashed. */
const RESUMPTION_SECONDS = 30;
const WATCH_MILLIS = 250;
/** An acknowledgement is requested after this time without input, and at this interval while stanzas are unacknowledged. */
const IDLE_MILLIS = 1_250, ACKNOWLEDGE_MILLIS = 5_000;
/** If that request is unanswered for this long, the session moves as soon as another connection can be opened. */
const SUSPECT_MILLIS = 750;
/** The timeouts of consecutive attempts to open a socket. They start short, because TCP retries slowly once the network is back. */
const OPEN_MILLIS = [2_000, 2_000, 3_000, 5_000, 10_000, TIMEOUT_MILLIS];
/** How long to keep reconnecting, in milliseconds. */
const RECONNECT_LIMIT_MILLIS = 180_000;

/** Errors that are specific to one server, so another server may accept the login. */
const SERVER_SPECIFIC_ERRORS = ['temporary-auth-failure', 'system-shutdown', 'see-other-host', 'see-other-uri', 'host-unknown', 'resource-constraint',
  'connection-timeout', 'internal-server-error', 'aborted'];

/**
 * Emits `presence`, `message` and `iq` with an element, `disconnected` when the connection is lost, `resumed` on resumption,
 * `replaced` when a new session replaces the old one, and `ended` when reconnecting has failed.
 */
export class Client extends EventTarget {
  /** @type {Stream | null} */
  #stream = null;
  /** @type {Map<string, {to: string, resolve: (answer: Element) => void, reject: (error: Error) => void}>} */
  #pendingRequests = new Map();
  #requestCount = 0;
  /** The resumption ID; empty if the session cannot be resumed. */
  #resumptionId = '';
  /** The XEP-0198 counts of stanzas received, and of stanzas that the server has acknowledged. */
  #received = 0;
  #acknowledged = 0;
  /** @type {Element[]} */
  #sent = [];
  #counting = false;
  #started = false;
  #closed = false;
  /** The index of the current server. Reconnection starts with the next one. */
  #host = 0;
  #timer = 0;
  /** When the last acknowledgement was requested. */
  #requestedAt = 0;
  /** The earliest time of the next attempt to replace a silent connection. */
  #replaceAt = 0;
  #failedOpens = 0;

  /**
   * @param {string[]} hosts with their ports, nearest first
   * @param {string} user a bare JID
   * @param {string} password
   * @param {import('./authentication.js').LoginToken} [token] makes the client obtain a login token, or log in with it if there is no password
   */
  constructor(hosts, user, password, token) {
    super();
    this.hosts = hosts;
    this.user = user;
    this.password = password;
    this.token = token;
    this.domain = user.split('@')[1].toLowerCase();
  }

  /** Logs in to the first server that accepts the login. */
  async start() {
    let firstError;
    for (const host of this.hosts) {
      try {
        await this.#connect(await openFirst([host], TIMEOUT_MILLIS));
        this.#started = true;
        this.#timer = setInterval(() => this.#watch(), WATCH_MILLIS);
        return;
      } catch (error) {
        firstError ??= error;
        if (isPermanent(error)) break;
      }
    }
    throw firstError;
  }

  /** Opens a socket to any server, beginning with the one after the current server. Resolves to null if none answers. */
  async #openNext() {
    const next = this.#host + 1, timeout = OPEN_MILLIS[Math.min(this.#failedOpens, OPEN_MILLIS.length - 1)], start = performance.now();
    const connection = await openFirst([...this.hosts.slice(next), ...this.hosts.slice(0, next)], timeout).catch(() => null);
    if (connection) this.#failedOpens = 0;
    else if (performance.now() - start >= timeout / 2) this.#failedOpens++;
    return connection;
  }

  /** @param {{socket: WebSocket, host: string}} connection */
  async #connect({socket, host}) {
    this.#host = this.hosts.indexOf(host);
    const stream = new Stream(socket, (element) => this.#receive(element), () => this.#reconnect(stream));
    try {
      await authenticate(stream, this);
      const resumed = this.#resumptionId ? await stream.exchange(xml('resume', MANAGEMENT, {previd: this.#resumptionId, h: this.#received})) : null;
      if (this.#closed) throw new Error('the client was closed');
      this.#stream = stream;
      if (resumed?.localName === 'resumed') {
        this.#acknowledge(resumed);
        for (const each of this.#sent) stream.send(each);
        return this.#emit('resumed');
      }
      await this.#startSession(stream);
    } catch (error) {
      this.#stream = null;
      stream.close();
      throw error;
    }
  }

  /** @param {Stream} stream */
  async #startSession(stream) {
    this.#resumptionId = '';
    this.#counting = false;
    this.#sent = [];
    for (const each of this.#pendingRequests.values()) each.reject(new Error('the session could not be resumed'));
    await this.sendIq('set', '', xml('bind', BIND));
    this.#counting = true;
    const enabled = await stream.exchange(xml('enable', MANAGEMENT, {resume: 'true', max: RESUMPTION_SECONDS}));
    this.#resumptionId = enabled.getAttribute('id') ?? '';
    this.#received = this.#acknowledged = 0;
    if (this.#started) this.#emit('replaced');
  }

  /**
   * @param {Stream} stream the closed or abandoned stream
   * @param {{socket: WebSocket, host: string} | null} [replacement] a socket that is already open
   */
  async #reconnect(stream, replacement = null) {
    if (stream !== this.#stream) return;
    this.#stream = null;
    this.#emit('disconnected');
    const end = performance.now() + RECONNECT_LIMIT_MILLIS;
    for (let attempts = 0; !this.#closed && performance.now() < end; attempts++) {
      const connection = (attempts ? null : replacement) ?? await this.#openNext();
      try {
        if (connection) return await this.#connect(connection);
        attempts += this.hosts.length - 1; // All servers have been tried.
      } catch (error) {
        if (isPermanent(error)) break;
      }
      // Try each server once immediately, then back off.
      const round = Math.floor((attempts + 1) / this.hosts.length);
      await new Promise((resolve) => setTimeout(resolve, Math.min(round ** 2 / 4, 5) * 1000 * (0.5 + Math.random())));
    }
    if (!this.#closed) this.#emit('ended');
  }

  /** Pings the server, because a dead server may leave the connection open. */
  #watch() {
    const stream = this.#stream;
    if (!stream || !this.#resumptionId) return;
    const now = performance.now(), sinceRequest = now - this.#requestedAt;
    if (this.#requestedAt > stream.lastReceivedAt) {
      if (sinceRequest > TIMEOUT_MILLIS) stream.drop();
      else if (sinceRequest > SUSPECT_MILLIS && now > this.#replaceAt) this.#replaceIfSilent(stream);
    } else if (now - stream.lastReceivedAt > IDLE_MILLIS || (this.#sent.length && sinceRequest > ACKNOWLEDGE_MILLIS)) {
      this.check();
    }
  }

  /** Tests the connection now. Stalled media is the earliest sign that the network or the server has changed. */
  check() {
    const stream = this.#stream;
    if (!stream || !this.#resumptionId || this.#requestedAt > stream.lastReceivedAt) return;
    this.#requestedAt = performance.now();
    stream.send(xml('r', MANAGEMENT));
  }

  /** Whether the server has left a request unanswered for so long that the client is looking for another connection. */
  get isSilent() {
    return !this.#stream || (this.#requestedAt > this.#stream.lastReceivedAt && performance.now() - this.#requestedAt > 2 * SUSPECT_MILLIS);
  }

  /**
   * Moves the session only if a new connection opens while the old one stays silent, so that a slow network does not interrupt it.
   * @param {Stream} stream
   */
  async #replaceIfSilent(stream) {
    const {lastReceivedAt} = stream;
    this.#replaceAt = Infinity;
    const replacement = await this.#openNext();
    this.#replaceAt = replacement ? performance.now() + SUSPECT_MILLIS : 0;
    if (replacement && stream === this.#stream && stream.lastReceivedAt === lastReceivedAt) {
      this.#reconnect(stream, replacement);
      stream.drop();
    } else {
      replacement?.socket.close();
    }
  }

  /** @param {string} type */
  #emit(type) {
    this.dispatchEvent(new Event(type));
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
  sendIq(type, to, content) {
    const id = `q${++this.#requestCount}`;
    /** @type {Promise<Element>} */
    const answer = new Promise((resolve, reject) => this.#pendingRequests.set(id, {to, resolve, reject}));
    this.send(xml('iq', CLIENT, {type, id, to: to || null}, content));
    return withTimeout(answer).finally(() => this.#pendingRequests.delete(id));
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

  /** Asks a server to invalidate the login token. If none can be reached, the token expires. */
  async revokeToken() {
    const {user, token} = this;
    const connection = token?.secret ? await this.#openNext() : null;
    if (!connection) return;
    const stream = new Stream(connection.socket, () => undefined, () => undefined);
    await authenticate(stream, {user, password: '', token}, true).catch(() => undefined);
    stream.close();
  }

  close() {
    this.#closed = true;
    clearInterval(this.#timer);
    this.#stream?.close();
    this.#stream = null;
  }

  /** @param {Element} element */
  #receive(element) {
    if (element.namespaceURI === MANAGEMENT) {
      if (element.localName === 'r') this.#stream?.send(xml('a', MANAGEMENT, {h: this.#received}));
      if (element.localName === 'a') this.#acknowledge(element);
      return;
    }
    if (element.namespaceURI !== CLIENT) return;
    this.#received++;
    const type = element.getAttribute('type');
    if (element.localName !== 'iq' || type === 'get' || type === 'set') {
      this.dispatchEvent(new CustomEvent(element.localName, {detail: element}));
      return;
    }
    const request = this.#pendingRequests.get(element.getAttribute('id') ?? '');
    // Accept a response only from the request's recipient.
    if (!request || (request.to && request.to !== element.getAttribute('from'))) return;
    const error = element.getElementsByTagNameNS(CLIENT, 'error')[0];
    if (type === 'result') request.resolve(element);
    else request.reject(new XmppError(error?.firstElementChild?.localName ?? 'undefined-condition'));
  }
}

/**
 * Returns whether every server would report the same error.
 * @param {unknown} error
 */
const isPermanent = (error) => error instanceof XmppError && !SERVER_SPECIFIC_ERRORS.includes(error.condition);
