// An XMPP session that survives reconnects. It is resumed (XEP-0198) if possible, and otherwise started again.
import {authenticate, isRefusal} from './authentication.js';
import {ConnectionSupervisor, isPermanent} from './connection-supervisor.js';
import {RoundTrip} from './round-trip.js';
import {openFirst} from './sockets.js';
import {CLIENT, XmppError, withTimeout, STANZAS, Stream, TIMEOUT_MILLIS, xml} from './xmpp.js';

const BIND = 'urn:ietf:params:xml:ns:xmpp-bind';
const MANAGEMENT = 'urn:xmpp:sm:3';
/** The resumption timeout in seconds. Other participants wait this long for a browser that has crashed. */
const RESUMPTION_SECONDS = 30;
/** The text of the stream error for a revoked login. Its condition, `policy-violation`, has other causes too. */
const LOGGED_OUT = /^this device was logged out/;

/**
 * Emits `presence`, `message` and `iq` with an element, `disconnected` when the connection is lost, `resumed` on resumption,
 * `replaced` when a new session replaces the old one, `logged-out` when the server has ended the login, and `ended` when
 * reconnecting has failed for another reason.
 */
export class Client extends EventTarget {
  /** The path to the server, as the requests measure it. */
  roundTrip = new RoundTrip();
  #supervisor;
  /** @type {Stream | null} */
  #stream = null;
  /** @type {Map<string, {to: string, sentAt: number, resolve: (answer: Element) => void, reject: (error: Error) => void}>} */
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
  /** The index of the current server. Reconnection starts with the next one. */
  #host = 0;

  /**
   * @param {string[]} hosts with their ports, nearest first
   * @param {string} user a bare JID
   * @param {string} password
   * @param {import('./authentication.js').LoginToken} [token] makes the client exchange the password for a login token, or log in with that token
   */
  constructor(hosts, user, password, token) {
    super();
    this.hosts = hosts;
    this.user = user;
    this.password = password;
    this.token = token;
    this.domain = user.split('@')[1].toLowerCase();
    this.#supervisor = new ConnectionSupervisor(this.roundTrip, {
      hostCount: hosts.length,
      isResumable: () => Boolean(this.#resumptionId),
      hasUnacknowledged: () => this.#sent.length > 0,
      probe: () => this.#stream?.send(xml('r', MANAGEMENT)),
      open: (timeoutMillis) => this.#openNext(timeoutMillis),
      logIn: (connection) => this.#connect(connection),
      disconnect: () => this.#disconnect(),
      giveUp: (failure) => this.#emit(isRefusal(failure) ? 'logged-out' : 'ended')});
  }

  /** Logs in to the first server that accepts the login. */
  async start() {
    let firstError;
    for (const host of this.hosts) {
      try {
        await this.#connect(await openFirst([host], TIMEOUT_MILLIS));
        this.#started = true;
        return;
      } catch (error) {
        firstError ??= error;
        if (isPermanent(error)) break;
      }
    }
    throw firstError;
  }

  /**
   * Opens a socket to any server, beginning with the one after the current server.
   * @param {number} timeoutMillis
   */
  #openNext(timeoutMillis) {
    const next = this.#host + 1;
    return openFirst([...this.hosts.slice(next), ...this.hosts.slice(0, next)], timeoutMillis);
  }

  /** @param {import('./connection-supervisor.js').Connection} connection */
  async #connect({socket, host}) {
    this.#host = this.hosts.indexOf(host);
    const stream = new Stream(socket, (element) => this.#receive(element), () => {
      if (stream !== this.#stream) return;
      if (!this.#counting) this.#rejectRequests(); // The request to bind is not sent again.
      this.#supervisor.lost();
    });
    try {
      await authenticate(stream, this);
      if (this.token) this.password = ''; // With the password, the client could log in again after a revocation.
      const resumed = this.#resumptionId ? await stream.exchange(xml('resume', MANAGEMENT, {previd: this.#resumptionId, h: this.#received})) : null;
      if (this.#supervisor.isClosed) throw new Error('the client was closed');
      this.#stream = stream;
      if (resumed?.localName === 'resumed') {
        this.#acknowledge(resumed);
        for (const each of this.#sent) stream.send(each);
        this.#supervisor.connected();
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
    this.#rejectRequests();
    await this.sendIq('set', '', xml('bind', BIND));
    this.#counting = true;
    const enabled = await stream.exchange(xml('enable', MANAGEMENT, {resume: 'true', max: RESUMPTION_SECONDS}));
    this.#resumptionId = enabled.getAttribute('id') ?? '';
    this.#received = this.#acknowledged = 0;
    this.#supervisor.connected();
    if (this.#started) this.#emit('replaced');
  }

  #rejectRequests() {
    for (const each of this.#pendingRequests.values()) each.reject(new Error('the session could not be resumed'));
  }

  #disconnect() {
    const stream = this.#stream;
    this.#stream = null;
    stream?.drop();
    this.#emit('disconnected');
  }

  /** Tests the connection now. Stalled media is the earliest sign that the network or the server has changed. */
  check() {
    this.#supervisor.check();
  }

  /** Whether the server has left a request unanswered for so long that the client is looking for another connection. */
  get isSilent() {
    return this.#supervisor.isSilent;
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
    const answer = new Promise((resolve, reject) => this.#pendingRequests.set(id, {to, sentAt: performance.now(), resolve, reject}));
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

  close() {
    this.#supervisor.close();
    this.#stream?.close();
    this.#stream = null;
  }

  /** @param {Element} element */
  #receive(element) {
    this.#supervisor.received();
    if (element.namespaceURI === MANAGEMENT) {
      if (element.localName === 'r') this.#stream?.send(xml('a', MANAGEMENT, {h: this.#received}));
      if (element.localName === 'a') this.#acknowledge(element);
      return;
    }
    if (element.localName === 'error' && LOGGED_OUT.test(element.textContent ?? '')) {
      this.close();
      return this.#emit('logged-out');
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
    this.roundTrip.add(performance.now() - request.sentAt);
    const error = element.getElementsByTagNameNS(CLIENT, 'error')[0];
    if (type === 'result') request.resolve(element);
    else request.reject(new XmppError(error?.firstElementChild?.localName ?? 'undefined-condition'));
  }
}
