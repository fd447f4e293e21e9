// A moderator's requests, and the dialogs that confirm those which cannot be undone.
import {showDialog} from './controls.js';
import {nicknameOf} from './participant.js';
import {toast} from '../shared/components.js';
import {el} from '../shared/dom.js';
import {t} from '../shared/i18n.js';

/** @typedef {import('./call.js').Call} Call */

/**
 * @param {Call} call
 * @param {import('./call.js').Moderation} action
 * @param {string} [nickname]
 */
export const moderate = (call, action, nickname) => call.moderate(action, nickname).catch(({condition}) => {
  // Another moderator has been quicker, or the participant has left.
  if (condition !== 'item-not-found') toast(t(action.startsWith('admit') && condition === 'resource-constraint' ? 'join.not.full' : 'join.moderate.failed'));
});

/**
 * Returns what the server has verified about a person, or an empty string.
 * @param {import('./participant.js').Identity} person
 */
export const identityOf = ({identity, account}) => (identity === 'guest' ? t('join.guest') : identity && (account || t('join.verified')));

/**
 * Returns whether the local participant may end the call for everyone.
 * @param {Call} call
 */
export const mayEnd = ({features, self, people}) =>
  features.includes('hosting') && self.moderator && (self.owner || ![...people.values()].some(({owner}) => owner));

const cancelButton = () => el('button', {class: 'button'}, t('join.cancel'));

/** @param {Call} call */
const endButton = (call) => el('button', {class: 'button danger', onclick: () => { moderate(call, 'end'); }}, t('join.end'));

/**
 * @param {Call} call
 * @param {{nickname: string, name: string}} target
 */
export function confirmRemoval(call, {nickname, name}) {
  showDialog(t('join.remove.name', {name}), el('p', {}, t('join.remove.why')), el('div', {class: 'actions'}, cancelButton(),
    el('button', {class: 'button danger', onclick: () => { moderate(call, 'remove', nickname); }}, t('join.remove'))));
}

/** @param {Call} call */
export function confirmEnd(call) {
  showDialog(t('join.end.title'), el('p', {}, t('join.end.why')), el('div', {class: 'actions'}, cancelButton(), endButton(call)));
}

/**
 * Leaves the call. The last moderator first chooses a successor, or ends the call.
 * @param {Call} call
 * @param {(successor?: string) => void} leave
 */
export function leaveOrHandOver(call, leave) {
  const others = [...call.people];
  if (!mayEnd(call) || !others.length || others.some(([, {moderator}]) => moderator)) return leave();
  // Without a choice, the bridge appoints a user, but never a guest.
  const users = others.filter(([, {identity}]) => identity === 'user'), guests = others.filter(([, {identity}]) => identity !== 'user');
  const successor = el('select', {id: 'successor'}, !users.length && el('option', {value: ''}, t('join.hand-over.nobody')),
    ...[...users, ...guests].map(([jid, person]) => el('option', {value: nicknameOf(jid)}, `${person.name} (${identityOf(person)})`)));
  showDialog(t('join.hand-over'), el('div', {class: 'field'}, el('label', {for: 'successor'}, t('join.hand-over.who')), successor),
    el('div', {class: 'actions'}, el('button', {class: 'button main', type: 'button', onclick: () => leave(successor.value)}, t('join.leave')), endButton(call), cancelButton()));
}
