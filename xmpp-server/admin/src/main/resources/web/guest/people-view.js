// The participants and the waiting guests in the side panel, with the controls of a moderator.
import {icon, initials} from './controls.js';
import {confirmEnd, confirmRemoval, identityOf, mayEnd, moderate} from './moderation.js';
import {nicknameOf} from './participant.js';
import {placeOf, troubleOf} from './stage.js';
import {el, fill, fillIfChanged} from '../shared/dom.js';
import {formatNumber, t} from '../shared/i18n.js';

/**
 * @typedef {import('./call.js').Call} Call
 * @typedef {import('./call.js').Moderation} Moderation
 * @typedef {import('./participant.js').Identity} Identity
 * @typedef {{nickname: string, name: string}} Target
 * @typedef {Target & Identity & {owner: boolean, moderator: boolean, audible: boolean, sharesScreen: boolean, hand: number, trouble: string}} Row the local
 *     participant has no nickname here
 */

/**
 * @param {Moderation} action
 * @param {Target} target
 * @param {() => unknown} onclick
 * @param {string} [place] distinguishes the ID, by which the button keeps the focus
 */
const control = (action, {nickname, name}, onclick, place = 'list') => el('button', {class: `button little ${action}`, id: `${place}-${action}-${nickname}`,
  type: 'button', 'aria-label': t(`join.${action}.name`, {name}), onclick}, t(`join.${action}`));

/**
 * Returns the buttons that admit and refuse a waiting guest.
 * @param {Call} call
 * @param {Target} guest
 * @param {string} [place]
 */
export const admissionButtons = (call, guest, place) =>
  /** @type {const} */ (['admit', 'refuse']).map((action) => control(action, guest, () => moderate(call, action, guest.nickname), place));

/**
 * Shows what the server has verified about a person. It stands apart from the name, which a guest can choose freely.
 * @param {Identity} person
 */
export const identityMark = (person) => (person.identity === 'user'
  ? el('span', {class: 'verified', title: person.account && t('join.sso.user', {user: person.account})}, icon('verified'), el('span', {class: 'cut'}, identityOf(person)))
  : person.identity && el('span', {class: 'guest'}, identityOf(person)));

/**
 * @param {Target & Identity} person
 * @param {string} details
 */
const describe = (person, details) => [el('span', {class: 'avatar', 'aria-hidden': 'true'}, initials(person.name)),
  el('span', {class: 'person'}, el('bdi', {class: 'cut', title: person.name}, person.name),
    el('small', {}, identityMark(person), details && el('span', {class: 'cut'}, details)))];

export class PeopleView {
  #settings = el('div', {class: 'host'});
  #waiting = el('div', {class: 'waiting'});
  #list = el('ul', {});
  #group = el('div', {class: 'people', role: 'group', tabindex: '0', 'aria-label': t('join.people')}, this.#settings, this.#waiting, this.#list);
  element = el('div', {class: 'section'}, this.#group);
  /** The list items by nickname. Each is redrawn only when its own participant changes, so a busy call does not swallow clicks. @type {Map<string, HTMLElement>} */
  #items = new Map();
  /** The nickname of the participant whose menu is open. */
  #menu = '';
  #call;

  /**
   * @param {Call} call
   * @param {AbortSignal} signal
   */
  constructor(call, signal) {
    this.#call = call;
    addEventListener('pointerdown', ({target}) => {
      if (this.#menu && !(/** @type {Element} */ (target).closest('.menu, .more'))) this.#showMenu('');
    }, {signal});
    this.element.addEventListener('keydown', (event) => {
      if (event.key !== 'Escape' || !this.#menu) return;
      event.stopPropagation(); // The panel stays open.
      this.#closeMenu();
    });
  }

  focus() {
    this.#group.focus();
  }

  update() {
    this.#showSettings();
    this.#showWaiting();
    this.#showParticipants();
  }

  #showSettings() {
    const call = this.#call, {self, locked, hasWaitingRoom, isExtended, features} = call;
    /** @type {(id: string, words: string, onclick: () => unknown, title?: string) => HTMLElement} */
    const button = (id, words, onclick, title) => el('button', {class: 'button little', id, type: 'button', title, onclick}, words);
    fillIfChanged(this.#settings, [self.moderator, locked, hasWaitingRoom, features, mayEnd(call)], () => (self.moderator ? [
      isExtended && button('waiting-room', t(hasWaitingRoom ? 'join.waiting-room.off' : 'join.waiting-room.on'),
        () => moderate(call, hasWaitingRoom ? 'waiting-room-off' : 'waiting-room-on')),
      button('lock', t(locked ? 'join.unlock' : 'join.lock'), () => moderate(call, locked ? 'unlock' : 'lock'), t('join.lock.why')),
      features.includes('hosting') && button('mute-all', t('join.mute-all'), () => moderate(call, 'mute-all')),
      mayEnd(call) && button('end', t('join.end'), () => confirmEnd(call))] : []));
  }

  #showWaiting() {
    const call = this.#call, {waiting, features} = call;
    fillIfChanged(this.#waiting, waiting, () => (waiting.length ? [
      el('header', {}, el('h3', {}, t('join.waiting-room')), waiting.length > 1 && features.includes('hosting')
        && el('button', {class: 'button little', id: 'admit-all', type: 'button', onclick: () => moderate(call, 'admit-all')}, t('join.admit-all', {count: formatNumber(waiting.length)}))),
      el('ul', {}, ...waiting.map((guest) => el('li', {}, ...describe(guest, ''), ...admissionButtons(call, guest))))] : []));
  }

  /** Lists the raised hands in their order, then the local participant, and then the others by name. */
  #showParticipants() {
    const call = this.#call, {people, own, self} = call;
    /** @type {(nickname: string, person: import('./participant.js').Person, trouble: string) => Row} */
    const rowOf = (nickname, {name, identity, account, owner, moderator, audible, sharesScreen, hand}, trouble) =>
      ({nickname, name, identity, account, owner, moderator, audible, sharesScreen, hand: placeOf(call, hand), trouble});
    const rows = [rowOf('', {...self, name: call.name, audible: own.isLive('microphone')}, ''),
      ...[...people].map(([jid, person]) => rowOf(nicknameOf(jid), person, troubleOf(call, jid))).sort((one, other) => one.name.localeCompare(other.name))];
    rows.sort((one, other) => (one.hand || rows.length + 1) - (other.hand || rows.length + 1));
    this.#items = new Map(rows.map((row) => {
      const item = this.#items.get(row.nickname) ?? el('li', {});
      fillIfChanged(item, [row, self.owner, self.moderator, this.#menu === row.nickname], () => this.#row(row));
      return [row.nickname, item];
    }));
    const items = [...this.#items.values()], shown = this.#list.children;
    if (items.length !== shown.length || items.some((item, index) => item !== shown[index])) fill(this.#list, ...items);
  }

  /** @param {Row} row */
  #row(row) {
    const call = this.#call, {nickname, name, owner, moderator, audible, sharesScreen, hand, trouble} = row;
    const details = [!nickname && t('join.you'), owner ? t('join.owner') : moderator && t('join.moderator'), trouble].filter(Boolean).join(' · ');
    const moderates = Boolean(nickname) && call.self.moderator, actions = moderates ? this.#actions(row) : [], isOpen = this.#menu === nickname;
    const mute = t('join.mute.name', {name}), more = t('join.more.name', {name});
    return [...describe(row, details),
      hand > 0 && el('span', {class: 'raised'}, icon('hand'), el('span', {class: 'unseen'}, t('join.hand.raised')), formatNumber(hand)),
      moderates && (audible || sharesScreen)
        ? el('button', {class: 'round', id: `list-mute-${nickname}`, type: 'button', 'aria-label': mute, title: mute, onclick: () => moderate(call, 'mute', nickname)},
          icon(audible ? 'audio' : 'screen'))
        : !audible && el('span', {class: 'silent', role: 'img', 'aria-label': t('join.muted')}, icon('audio-off')),
      actions.length > 0 && el('button', {class: 'round more', id: `more-${nickname}`, type: 'button', 'aria-label': more, title: more, 'aria-expanded': String(isOpen),
        onclick: () => this.#showMenu(isOpen ? '' : nickname)}, icon('more')),
      actions.length > 0 && isOpen && el('div', {class: 'menu', role: 'group', 'aria-label': more}, ...actions.map((action) => control(action, row, () => {
        this.#closeMenu();
        if (action === 'remove') confirmRemoval(call, row);
        else moderate(call, action, nickname);
      })))];
  }

  /**
   * Returns the actions in the menu of a participant.
   * @param {Row} row
   */
  #actions({owner, moderator, hand}) {
    const {self, isExtended} = this.#call;
    /** @type {Moderation[]} */
    const actions = hand ? ['lower-hand'] : [];
    if (isExtended && self.owner && !owner) actions.push(moderator ? 'demote' : 'promote');
    if (!owner && (self.owner || !moderator)) actions.push('remove');
    return actions;
  }

  /** @param {string} nickname empty closes the menu */
  #showMenu(nickname) {
    this.#menu = nickname;
    this.#showParticipants();
    this.#list.querySelector('.menu')?.scrollIntoView({block: 'nearest'});
  }

  #closeMenu() {
    document.getElementById(`more-${this.#menu}`)?.focus();
    this.#showMenu('');
  }
}
