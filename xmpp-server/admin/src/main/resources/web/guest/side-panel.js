// The panel beside the stage, which shows either the participants or the chat.
import {ChatView} from './chat-view.js';
import {icon} from './controls.js';
import {PeopleView} from './people-view.js';
import {el, fillIfChanged} from '../shared/dom.js';
import {formatNumber, t} from '../shared/i18n.js';

/** @typedef {'people' | 'chat'} Section */

export class SidePanel {
  /** @type {Section | null} */
  open = null;
  /** The buttons that open the sections. @type {Record<Section, HTMLButtonElement>} */
  toggles = {people: this.#toggle('people'), chat: this.#toggle('chat')};
  #call;
  #unread = 0;
  #title = el('h2', {id: 'panel-title'});
  #sections;

  /**
   * @param {import('./call.js').Call} call
   * @param {AbortSignal} signal removes the listeners
   */
  constructor(call, signal) {
    this.#call = call;
    this.#sections = {people: new PeopleView(call, signal), chat: new ChatView(call.chat, signal)};
    this.element = el('section', {class: 'panel', id: 'panel', 'aria-labelledby': 'panel-title',
      onkeydown: (/** @type {KeyboardEvent} */ {key}) => key === 'Escape' && this.show(null)},
    el('header', {}, this.#title,
      el('button', {class: 'round', type: 'button', 'aria-label': t('join.close'), title: t('join.close'), onclick: () => this.show(null)}, icon('close'))),
    this.#sections.people.element, this.#sections.chat.element);
    this.toggles.chat.hidden = !call.isSpace;
    call.chat.addEventListener('message', (event) => {
      if (!(/** @type {CustomEvent} */ (event).detail.own) && this.open !== 'chat') this.#unread++;
      this.update();
    }, {signal});
  }

  /** @param {Section} section */
  #toggle(section) {
    return el('button', {class: 'toggle', type: 'button', title: t(`join.${section}`), 'aria-controls': 'panel',
      onclick: () => this.show(this.open === section ? null : section)});
  }

  /** @param {Section | null} section */
  show(section) {
    const previous = this.open;
    this.open = section;
    if (section === 'chat') this.#unread = 0;
    this.update();
    if (section) this.focus();
    else if (previous) this.toggles[previous].focus();
  }

  focus() {
    if (this.open) this.#sections[this.open].focus();
  }

  update() {
    const {open} = this, counts = {people: this.#call.people.size + 1, chat: this.#unread};
    this.element.hidden = !open;
    for (const section of /** @type {Section[]} */ (['people', 'chat'])) {
      this.#sections[section].element.hidden = section !== open;
      this.toggles[section].setAttribute('aria-expanded', String(section === open));
      fillIfChanged(this.toggles[section], counts[section], () => [icon(section), el('span', {class: 'label'}, t(`join.${section}`)),
        counts[section] > 0 && el('span', {class: section === 'chat' ? 'count unread' : 'count'}, formatNumber(counts[section]))]);
    }
    fillIfChanged(this.#title, open, () => [open && t(`join.${open}`)]);
    if (open === 'people') this.#sections.people.update();
  }
}
