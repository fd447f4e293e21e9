// The text chat of a call. The bridge has no history, so a participant sees only the messages that were sent since its admission.
// The tab keeps them across a reload.
import {CLIENT, xml} from './xmpp.js';

export const MAX_MESSAGE_CHARS = 2000;
const MAX_MESSAGES = 500;

/**
 * @typedef {object} ChatMessage
 * @property {string} key the sender's nickname and the message ID, by which a duplicate is recognized
 * @property {string} name the sender's name
 * @property {string} text
 * @property {boolean} [isGuest] whether the sender is a guest, whose name nobody has verified
 * @property {number} time in milliseconds since the epoch
 * @property {boolean} own
 * @property {'sending' | 'delivered' | 'refused'} state
 */

/** Emits `message` with a {@link ChatMessage} that is new or has changed its state. */
export class Chat extends EventTarget {
  /** @type {Map<string, ChatMessage>} */
  messages = new Map();
  #call;

  /** @param {import('./call.js').Call} call */
  constructor(call) {
    super();
    this.#call = call;
  }

  /** @param {string} text */
  send(text) {
    // XML cannot carry these characters, and the server would close the stream.
    const sanitized = text.replace(/[^\t\n\r\u0020-\ud7ff\ue000-\ufffd\u{10000}-\u{10ffff}]/gu, '').trim();
    if (!sanitized) return;
    const key = `${this.#call.admission.nickname}/${crypto.randomUUID()}`;
    /** @type {ChatMessage} */
    const message = {key, name: this.#call.name, text: sanitized, time: Date.now(), own: true, state: 'sending'};
    this.#store(message);
    this.#transmit(message);
  }

  /** @param {ChatMessage[]} messages those from before a reload */
  restore(messages) {
    for (const message of messages) this.#store(message);
  }

  /** Sends the messages again that the bridge has not confirmed. */
  resend() {
    for (const message of this.messages.values()) if (message.state === 'sending') this.#transmit(message);
  }

  /** @param {ChatMessage} message */
  #transmit({key, text}) {
    const {client, admission} = this.#call;
    client.send(xml('message', CLIENT, {type: 'groupchat', to: admission.call, id: key.split('/')[1]}, xml('body', CLIENT, {}, text)));
  }

  /** @param {Element} stanza a message or an error from the call */
  receive(stanza) {
    const from = stanza.getAttribute('from') ?? '', failed = stanza.getAttribute('type') === 'error';
    const key = `${failed ? this.#call.admission.nickname : from.split('/')[1]}/${stanza.getAttribute('id') ?? crypto.randomUUID()}`;
    const known = this.messages.get(key);
    if (failed) {
      // After any other error, the page rejoins and sends the message again.
      const final = stanza.querySelector('policy-violation, bad-request');
      if (final && known?.state === 'sending') this.#store({...known, state: 'refused'});
    } else if (known) {
      if (known.state !== 'delivered') this.#store({...known, state: 'delivered'});
    } else {
      const text = stanza.getElementsByTagNameNS(CLIENT, 'body')[0]?.textContent ?? '';
      const sender = this.#call.people.get(from);
      this.#store({key, name: sender?.name ?? '?', isGuest: sender?.identity === 'guest', text, time: Date.now(), own: false, state: 'delivered'});
    }
  }

  /** @param {ChatMessage} message */
  #store(message) {
    this.messages.set(message.key, message);
    if (this.messages.size > MAX_MESSAGES) this.messages.delete([...this.messages.keys()][0]);
    this.dispatchEvent(new CustomEvent('message', {detail: message}));
  }
}
