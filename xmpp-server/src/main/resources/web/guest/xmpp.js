// Builds XMPP elements and runs an XMPP stream over WebSocket (RFC 7395).

export const CLIENT = 'jabber:client';
export const STANZAS = 'urn:ietf:params:xml:ns:xmpp-stanzas';
const FRAMING = 'urn:ietf:params:xml:ns:xmpp-framing';
const SASL = 'urn:ietf:params:xml:ns:xmpp-sasl';
/** The timeout for one response, in milliseconds. */
export const TIMEOUT_MILLIS = 20_000;

/**
 * Creates an element. Strings are inserted as text.
 * @param {string} name
 * @param {string} namespace
 * @param {Record<string, string | number | null | undefined>} [attributes] those without a value are omitted
 * @param {...(Element | string)} content
 */
export function xml(name, namespace, attributes = {}, ...content) {
  const made = document.implementation.createDocument(namespace, name).documentElement;
  for (const [key, value] of Object.entries(attributes)) if (value !== null && value !== undefined) made.setAttribute(key, String(value));
  made.append(...content);
  return made;
}

/** An error response from the peer. */
export class XmppError extends Error {
  /** @param {string} condition the RFC 6120 error condition */
  constructor(condition) {
    super(condition);
    this.condition = condition;
  }
}

/**
 * Adds a timeout to a promise.
 * @template T
 * @param {Promise<T>} what
 * @returns {Promise<T>}
 */
export function withTimeout(what) {
  return new Promise((done, failed) => {
    const late = setTimeout(() => failed(new Error('no answer')), TIMEOUT_MILLIS);
    what.then(done, failed).finally(() => clearTimeout(late));
  });
}

export class Stream {
  /** The callbacks for the next element that is not a stanza. @type {{done: (answer: Element) => void, failed: (why: Error) => void} | null} */
  #next = null;
  /** When data was last received, in milliseconds. */
  heard = performance.now();

  /**
   * @param {WebSocket} socket an open socket
   * @param {(stanza: Element) => void} take
   * @param {() => void} ended called once when the connection is lost
   */
  constructor(socket, take, ended) {
    this.take = take;
    this.ended = ended;
    this.socket = socket;
    this.socket.addEventListener('message', (event) => this.#came(String(event.data)));
    this.socket.addEventListener('close', () => this.drop());
  }

  /**
   * @param {string} user a bare JID
   * @param {string} password
   */
  async logIn(user, password) {
    const [name, domain] = user.split('@');
    await this.#open(domain);
    const answer = await this.exchange(xml('auth', SASL, {mechanism: 'PLAIN'}, btoa(String.fromCharCode(...new TextEncoder().encode(`\0${name}\0${password}`)))));
    if (answer.localName !== 'success') throw new XmppError(answer.firstElementChild?.localName ?? 'not-authorized');
    await this.#open(domain);
  }

  /** @param {string} domain */
  async #open(domain) {
    const features = await this.exchange(xml('open', FRAMING, {to: domain, version: '1.0'}));
    if (features.localName !== 'features') throw new XmppError(features.firstElementChild?.localName ?? features.localName);
  }

  /**
   * Sends an element and returns the next element that is not a stanza.
   * @param {Element} element
   * @returns {Promise<Element>}
   */
  exchange(element) {
    /** @type {Promise<Element>} */
    const answer = new Promise((done, failed) => { this.#next = {done, failed}; });
    this.send(element);
    return withTimeout(answer);
  }

  /** @param {Element} element */
  send(element) {
    if (this.socket.readyState === WebSocket.OPEN) this.socket.send(new XMLSerializer().serializeToString(element));
  }

  /** Closes the stream gracefully. */
  close() {
    this.ended = () => undefined;
    this.send(xml('close', FRAMING));
    this.socket.close();
  }

  /** Abandons the connection immediately, because a dead socket can take minutes to report its closure. */
  drop() {
    const {ended} = this;
    this.ended = () => undefined;
    this.socket.close();
    this.#next?.failed(new Error('closed'));
    ended();
  }

  /** @param {string} text */
  #came(text) {
    this.heard = performance.now();
    // Parse into a separate document, which is never rendered.
    const element = new DOMParser().parseFromString(text, 'text/xml').documentElement;
    if (element.namespaceURI === CLIENT) return this.take(element);
    if (element.namespaceURI === FRAMING) {
      if (element.localName === 'close') this.drop();
      return;
    }
    const next = this.#next;
    if (!next) return this.take(element);
    this.#next = null;
    next.done(element);
  }
}
