// The chat in the side panel.
import {MAX_MESSAGE_CHARS} from './chat.js';
import {icon} from './controls.js';
import {splitLinks} from './links.js';
import {el, fill} from '../shared/dom.js';
import {t} from '../shared/i18n.js';

export class ChatView {
  #list = el('ol', {'data-empty': t('join.chat.empty')});
  #log = el('div', {class: 'messages', role: 'log', tabindex: '0', 'aria-label': t('join.chat')}, this.#list);
  #input = el('input', {id: 'message', dir: 'auto', autocomplete: 'off', maxlength: MAX_MESSAGE_CHARS, placeholder: t('join.chat.message'),
    'aria-label': t('join.chat.message')});
  /** The list item of each message, by its key. @type {Map<string, HTMLElement>} */
  #items = new Map();
  #chat;

  /**
   * @param {import('./chat.js').Chat} chat
   * @param {AbortSignal} signal removes the listener
   */
  constructor(chat, signal) {
    this.#chat = chat;
    this.element = el('div', {class: 'section chat'}, this.#log,
      el('form', {class: 'compose', onsubmit: (/** @type {SubmitEvent} */ event) => {
        event.preventDefault();
        chat.send(this.#input.value);
        this.#input.value = '';
        this.#input.focus();
      }}, this.#input, el('button', {class: 'round', 'aria-label': t('join.chat.send'), title: t('join.chat.send')}, icon('send'))));
    chat.addEventListener('message', (event) => this.#show(/** @type {CustomEvent} */ (event).detail), {signal});
    for (const message of chat.messages.values()) this.#show(message);
  }

  focus() {
    this.#log.scrollTop = this.#log.scrollHeight;
    this.#input.focus();
  }

  /** @param {import('./chat.js').ChatMessage} message */
  #show({key, name, isGuest, text, time, own, state}) {
    const atEnd = this.#log.scrollHeight - this.#log.scrollTop - this.#log.clientHeight < 40;
    let item = this.#items.get(key);
    if (!item) {
      item = this.#list.appendChild(el('li', {}));
      this.#items.set(key, item);
      fill(item, el('span', {class: 'sender'}, el('bdi', {class: 'cut'}, own ? t('join.you') : name),
        isGuest && el('span', {class: 'guest'}, t('join.guest')),
        el('time', {}, new Date(time).toLocaleTimeString(document.documentElement.lang, {timeStyle: 'short'}))),
      el('p', {dir: 'auto'}, ...splitLinks(text).map((part) =>
        (part.url ? el('a', {href: part.url, target: '_blank', rel: 'noopener noreferrer', dir: 'ltr'}, part.text) : part.text))));
    }
    item.className = `${own ? 'mine' : 'theirs'} ${state}`;
    if (state === 'refused') item.append(el('small', {}, t('join.chat.refused')));
    for (const [old, element] of this.#items) {
      if (this.#chat.messages.has(old)) break;
      element.remove();
      this.#items.delete(old);
    }
    if (atEnd || own) this.#log.scrollTop = this.#log.scrollHeight;
  }
}
