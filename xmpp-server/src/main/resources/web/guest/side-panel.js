// The panel beside the call, which shows either the participants, with the owner's controls, or the chat.
import {MAX_MESSAGE_CHARS} from './chat.js';
import {icon, initials} from './controls.js';
import {toast} from '../shared/components.js';
import {el, fill, fillIfChanged} from '../shared/dom.js';
import {formatNumber, t} from '../shared/i18n.js';

/** @typedef {'people' | 'chat'} Section */

export class SidePanel {
  #call;
  /** @type {Section | null} */
  #open = null;
  #unread = 0;
  #title = el('h2', {id: 'panel-title'});
  #list = el('ul', {class: 'people'});
  #lock = el('div', {class: 'lock'});
  #log = el('ol', {class: 'messages', role: 'log', tabindex: '0', 'aria-label': t('join.chat')});
  #input = el('input', {id: 'message', dir: 'auto', autocomplete: 'off', maxlength: MAX_MESSAGE_CHARS, placeholder: t('join.chat.message'),
    'aria-label': t('join.chat.message')});
  /** The list item of each message, by its key. @type {Map<string, HTMLElement>} */
  #items = new Map();
  /** @type {Record<Section, HTMLElement>} */
  #sections;
  /** @type {Record<Section, HTMLButtonElement>} */
  #toggles = {people: this.#toggle('people'), chat: this.#toggle('chat')};

  /**
   * @param {import('./call.js').Call} call
   * @param {AbortSignal} signal removes the listeners
   */
  constructor(call, signal) {
    this.#call = call;
    this.#sections = {
      people: el('div', {class: 'section'}, this.#list, this.#lock),
      chat: el('div', {class: 'section'}, this.#log,
        el('form', {class: 'compose', onsubmit: (/** @type {SubmitEvent} */ event) => {
          event.preventDefault();
          call.chat.send(this.#input.value);
          this.#input.value = '';
        }}, this.#input, el('button', {class: 'round', 'aria-label': t('join.chat.send'), title: t('join.chat.send')}, icon('send'))))};
    this.#log.dataset.empty = t('join.chat.empty');
    this.element = el('aside', {class: 'panel', id: 'panel', 'aria-labelledby': 'panel-title',
      onkeydown: (/** @type {KeyboardEvent} */ {key}) => key === 'Escape' && this.#show(null)},
    el('header', {}, this.#title,
      el('button', {class: 'round', type: 'button', 'aria-label': t('join.close'), title: t('join.close'), onclick: () => this.#show(null)}, icon('close'))),
    this.#sections.people, this.#sections.chat);
    /** The buttons that open the sections. */
    this.toggles = el('div', {class: 'toggles'}, this.#toggles.people, call.isSpace && this.#toggles.chat);
    call.addEventListener('change', () => this.#draw(), {signal});
    call.own.addEventListener('audio', () => this.#draw(), {signal});
    call.chat.addEventListener('message', (event) => this.#message(/** @type {CustomEvent} */ (event).detail), {signal});
    this.#draw();
  }

  /** @param {Section} section */
  #toggle(section) {
    return el('button', {class: 'toggle', type: 'button', 'aria-controls': 'panel', onclick: () => this.#show(this.#open === section ? null : section)});
  }

  /** @param {Section | null} section */
  #show(section) {
    const previous = this.#open;
    this.#open = section;
    if (section === 'chat') this.#unread = 0;
    this.#draw();
    if (section === 'chat') {
      this.#log.scrollTop = this.#log.scrollHeight;
      this.#input.focus();
    } else if (!section && previous) {
      this.#toggles[previous].focus();
    }
  }

  #draw() {
    const {people, own, owner, locked, name} = this.#call;
    const counts = {people: people.size + 1, chat: this.#unread};
    this.element.hidden = !this.#open;
    for (const section of /** @type {Section[]} */ (['people', 'chat'])) {
      this.#sections[section].hidden = section !== this.#open;
      this.#toggles[section].setAttribute('aria-expanded', String(section === this.#open));
      fillIfChanged(this.#toggles[section], counts[section], () => [icon(section), el('span', {class: 'label'}, t(`join.${section}`)),
        counts[section] > 0 && el('span', {class: section === 'chat' ? 'count unread' : 'count'}, formatNumber(counts[section]))]);
    }
    if (this.#open) fill(this.#title, t(`join.${this.#open}`));
    const rows = [{jid: '', name, owner, audible: own.isOn('audio')},
      ...[...people].map(([jid, person]) => ({jid, name: person.name, owner: person.owner, audible: person.audible}))];
    fillIfChanged(this.#list, rows, () => rows.map((row) => this.#row(row)));
    fillIfChanged(this.#lock, [owner, locked], () => (owner ? [
      el('button', {class: 'button', id: 'lock', type: 'button', onclick: () => this.#moderate(locked ? 'unlock' : 'lock')},
        icon('lock'), t(locked ? 'join.unlock' : 'join.lock')),
      el('p', {}, t('join.lock.why'))] : []));
  }

  /** @param {{jid: string, name: string, owner: boolean, audible: boolean}} person the JID is empty for the local participant */
  #row({jid, name, owner, audible}) {
    const roles = [!jid && t('join.you'), owner && t('join.owner')].filter(Boolean).join(' · ');
    /**
     * @param {'mute' | 'remove'} action
     * @param {() => unknown} onclick
     */
    const control = (action, onclick) => el('button', {class: `button little ${action}`, id: `${action}-${jid}`, type: 'button',
      'aria-label': t(`join.${action}.name`, {name}), onclick}, t(`join.${action}`));
    const moderates = jid && this.#call.owner;
    return el('li', {}, el('span', {class: 'avatar', 'aria-hidden': 'true'}, initials(name)),
      el('span', {class: 'person'}, el('bdi', {class: 'cut', title: name}, name), roles && el('small', {}, roles)),
      !audible && el('span', {class: 'silent', role: 'img', 'aria-label': t('join.muted')}, icon('audio-off')),
      moderates && audible && control('mute', () => this.#moderate('mute', jid)),
      moderates && !owner && control('remove', () => this.#confirmRemoval(jid, name)));
  }

  /**
   * @param {string} jid
   * @param {string} name
   */
  #confirmRemoval(jid, name) {
    const dialog = el('dialog', {class: 'dialog', 'aria-labelledby': 'removal'}, el('form', {method: 'dialog'},
      el('h2', {id: 'removal'}, t('join.remove.name', {name})), el('p', {}, t('join.remove.why')),
      el('div', {class: 'actions'}, el('button', {class: 'button'}, t('join.cancel')),
        el('button', {class: 'button danger', onclick: () => this.#moderate('remove', jid)}, t('join.remove')))));
    dialog.addEventListener('close', () => dialog.remove());
    document.body.append(dialog);
    dialog.showModal();
  }

  /** @type {(...request: Parameters<import('./call.js').Call['moderate']>) => void} */
  #moderate = (action, jid) => { this.#call.moderate(action, jid).catch(() => toast(t('join.moderate.failed'))); };

  /** @param {import('./chat.js').ChatMessage} message */
  #message({key, name, text, time, own, state}) {
    const atEnd = this.#log.scrollHeight - this.#log.scrollTop - this.#log.clientHeight < 40;
    const item = this.#items.get(key) ?? this.#log.appendChild(el('li', {}));
    this.#items.set(key, item);
    item.className = `${own ? 'mine' : 'theirs'} ${state}`;
    fill(item, el('span', {class: 'sender'}, el('bdi', {class: 'cut'}, own ? t('join.you') : name),
      el('time', {}, time.toLocaleTimeString(document.documentElement.lang, {timeStyle: 'short'}))),
    el('p', {dir: 'auto'}, text), state === 'refused' && el('small', {}, t('join.chat.refused')));
    for (const [old, element] of this.#items) {
      if (this.#call.chat.messages.has(old)) break;
      element.remove();
      this.#items.delete(old);
    }
    if (atEnd || own) this.#log.scrollTop = this.#log.scrollHeight;
    if (!own && this.#open !== 'chat') this.#unread++;
    this.#draw();
  }
}
