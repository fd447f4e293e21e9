// Builds XMPP elements and runs an XMPP stream over WebSocket (RFC 7395).

export const CLIENT = 'jabber:client';
export const STANZAS = 'urn:ietf:params:xml:ns:xmpp-stanzas';
const FRAMING = 'urn:ietf:params:xml:ns:xmpp-framing';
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
  const element = document.implementation.createDocument(namespace, name).documentElement;
  for (const [key, value] of Object.entries(attributes)) if (value !== null && value !== undefined) element.setAttribute(key, String(value));
  element.append(...content);
  return element;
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
 * @param {Promise<T>} promise
 * @returns {Promise<T>}
 */
export function withTimeout(promise) {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(new Error('the request timed out')), TIMEOUT_MILLIS);
    promise.then(resolve, reject).finally(() => clearTimeout(timer));
  });
}

export class Stream {
  /** The callbacks for the next element that is not a stanza. @type {{resolve: (answer: Element) => void, reject: (error: Error) => void} | null} */
  #next = null;

  /**
   * @param {WebSocket} socket an open socket
   * @param {(stanza: Element) => void} onElement
   * @param {() => void} ended called once when the connection is lost
   */
  constructor(socket, onElement, ended) {
    this.onElement = onElement;
    this.ended = ended;
    this.socket = socket;
    this.socket.addEventListener('message', (event) => this.#receive(String(event.data)));
    this.socket.addEventListener('close', () => this.drop());
  }

  /**
   * Opens or restarts the stream, and returns its features.
   * @param {string} domain
   */
  async open(domain) {
    const features = await this.exchange(xml('open', FRAMING, {to: domain, version: '1.0'}));
    if (features.localName !== 'features') throw new XmppError(features.firstElementChild?.localName ?? features.localName);
    return features;
  }

  /**
   * Sends an element and returns the next element that is not a stanza.
   * @param {Element} element
   * @returns {Promise<Element>}
   */
  exchange(element) {
    const answer = this.next();
    this.send(element);
    return answer;
  }

  /**
   * Returns the next element that is not a stanza.
   * @returns {Promise<Element>}
   */
  next() {
    return withTimeout(new Promise((resolve, reject) => { this.#next = {resolve, reject}; }));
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
    this.#next?.reject(new Error('the connection was closed'));
    ended();
  }

  /** @param {string} text */
  #receive(text) {
    // Parse into a separate document, which is never rendered.
    const element = new DOMParser().parseFromString(text, 'text/xml').documentElement;
    if (element.namespaceURI === CLIENT) return this.onElement(element);
    if (element.namespaceURI === FRAMING) {
      if (element.localName === 'close') this.drop();
      return;
    }
    const next = this.#next;
    if (!next) return this.onElement(element);
    this.#next = null;
    next.resolve(element);
  }
}
