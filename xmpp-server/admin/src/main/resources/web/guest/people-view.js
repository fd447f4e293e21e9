// The participants and the waiting guests in the side panel, with the controls of a moderator.
import {icon, initials, showDialog} from './controls.js';
import {nicknameOf} from './participant.js';
import {placeOf, troubleOf} from './stage.js';
import {toast} from '../shared/components.js';
import {el, fillIfChanged} from '../shared/dom.js';
import {formatNumber, t} from '../shared/i18n.js';

/**
 * @typedef {import('./call.js').Call} Call
 * @typedef {import('./call.js').Moderation} Moderation
 * @typedef {{nickname: string, name: string}} Target
 * @typedef {Target & {owner: boolean, moderator: boolean, audible: boolean, sharesScreen?: boolean, hand: number, trouble: string}} Row the local participant
 *     has no nickname here
 */

/**
 * @param {Call} call
 * @param {Moderation} action
 * @param {string} [nickname]
 */
const moderate = (call, action, nickname) => call.moderate(action, nickname).catch(({condition}) => {
  // Another moderator has been quicker, or the participant has left.
  if (condition !== 'item-not-found') toast(t(action === 'admit' && condition === 'resource-constraint' ? 'join.not.full' : 'join.moderate.failed'));
});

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
 * @param {string} name
 * @param {string} details
 */
const identity = (name, details) => [el('span', {class: 'avatar', 'aria-hidden': 'true'}, initials(name)),
  el('span', {class: 'person'}, el('bdi', {class: 'cut', title: name}, name), details && el('small', {}, details))];

export class PeopleView {
  #waiting = el('div', {class: 'waiting'});
  #list = el('ul', {});
  #settings = el('div', {class: 'lock'});
  element = el('div', {class: 'section'},
    el('div', {class: 'people', role: 'group', tabindex: '0', 'aria-label': t('join.people')}, this.#waiting, this.#list), this.#settings);
  #call;

  /** @param {Call} call */
  constructor(call) {
    this.#call = call;
  }

  update() {
    const call = this.#call, {people, own, self, name, waiting, locked, hasWaitingRoom} = call;
    /** @type {Row[]} */
    const rows = [{nickname: '', name, owner: self.owner, moderator: self.moderator, audible: own.isLive('microphone'), hand: placeOf(call, self.hand), trouble: ''},
      ...[...people].map(([jid, person]) => ({nickname: nicknameOf(jid), name: person.name, owner: person.owner, moderator: person.moderator,
        audible: person.audible, sharesScreen: person.sharesScreen, hand: placeOf(call, person.hand), trouble: troubleOf(call, jid)}))];
    rows.sort((one, other) => (one.hand || rows.length + 1) - (other.hand || rows.length + 1));
    fillIfChanged(this.#list, rows, () => rows.map((row) => this.#row(row)));
    fillIfChanged(this.#waiting, waiting, () => (waiting.length ? [el('h3', {}, t('join.waiting-room')),
      el('ul', {}, ...waiting.map((guest) => el('li', {}, ...identity(guest.name, ''), ...admissionButtons(call, guest))))] : []));
    fillIfChanged(this.#settings, [self.moderator, locked, hasWaitingRoom], () => (self.moderator ? [
      call.isExtended && el('button', {class: 'button', id: 'waiting-room', type: 'button', onclick: () => moderate(call, hasWaitingRoom ? 'waiting-room-off' : 'waiting-room-on')},
        t(hasWaitingRoom ? 'join.waiting-room.off' : 'join.waiting-room.on')),
      el('button', {class: 'button', id: 'lock', type: 'button', onclick: () => moderate(call, locked ? 'unlock' : 'lock')},
        icon('lock'), t(locked ? 'join.unlock' : 'join.lock')),
      el('p', {}, t('join.lock.why'))] : []));
  }

  /** @param {Row} row */
  #row(row) {
    const call = this.#call, {nickname, name, owner, moderator, audible, sharesScreen, hand, trouble} = row;
    const details = [!nickname && t('join.you'), owner ? t('join.owner') : moderator && t('join.moderator'), trouble].filter(Boolean).join(' · ');
    /** @param {Moderation} action */
    const direct = (action) => control(action, row, () => moderate(call, action, nickname));
    return el('li', {}, ...identity(name, details),
      hand > 0 && el('span', {class: 'raised'}, icon('hand'), el('span', {class: 'unseen'}, t('join.hand.raised')), formatNumber(hand)),
      !audible && el('span', {class: 'silent', role: 'img', 'aria-label': t('join.muted')}, icon('audio-off')),
      nickname && call.self.moderator && el('div', {class: 'moderation'}, (audible || sharesScreen) && direct('mute'), hand > 0 && direct('lower-hand'),
        call.isExtended && call.self.owner && !owner && direct(moderator ? 'demote' : 'promote'),
        !owner && (call.self.owner || !moderator) && control('remove', row, () => this.#confirmRemoval(row))));
  }

  /** @param {Target} target */
  #confirmRemoval({nickname, name}) {
    showDialog(t('join.remove.name', {name}), el('p', {}, t('join.remove.why')),
      el('div', {class: 'actions'}, el('button', {class: 'button'}, t('join.cancel')),
        el('button', {class: 'button danger', onclick: () => { moderate(this.#call, 'remove', nickname); }}, t('join.remove'))));
  }
}
