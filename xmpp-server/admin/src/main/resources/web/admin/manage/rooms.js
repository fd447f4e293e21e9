// The page for multi-user chat rooms: search, inspect and destroy.
import {el} from '../../shared/dom.js';
import {emptyState} from '../../shared/components.js';
import {formatBytes, formatNumber, t} from '../../shared/i18n.js';
import {execute} from '../api.js';
import {detailsDialog, formDialog} from './ui/dialogs.js';
import {textField} from './ui/fields.js';
import {button, card, facts, forAdmins, identifier, showPage, yesOrNo} from './ui/layout.js';
import {pagedList, pageOf, slice} from './ui/paged-list.js';
import {rowAction} from './ui/table.js';

/** @typedef {{room: string, name?: string, bytes: number, occupants: number, persistent: boolean, creator?: string}} Room */

/** @param {import('./ui/layout.js').View} view */
export function show(view) {
  // The list is not polled, because sorting by size reads every room.
  const list = pagedList({
    signal: view.signal, params: view.params,
    filters: [{name: 'search', label: t('rooms.search')}, {name: 'sort', sorts: true, label: t('sort'), options: [['', t('rooms.by-address')], ['size', t('rooms.by-size')]]}],
    load: async ({filters, offset, limit}, query) => pageOf(await query('xmpp room list', {sort: 'address', ...filters, offset, limit}), 'rooms'),
    table: {label: t('nav.rooms'), actions, columns: [
      {name: t('address'), cell: ({room, name}) => el('div', {}, identifier(room), name && el('div', {class: 'detail'}, el('bdi', {}, name)))},
      {name: t('room.kind'), cell: (room) => t(room.persistent ? 'room.persistent' : 'room.temporary')},
      {name: t('room.creator'), cell: (room) => room.creator && identifier(room.creator)},
      {name: t('room.occupants'), number: true, live: true, cell: (room) => formatNumber(room.occupants)},
      {name: t('room.size'), number: true, cell: (room) => formatBytes(room.bytes)}]},
    empty: () => emptyState(t('rooms.none'), el('span', {}, t('rooms.none.why')))});

  /**
   * The details contain the occupants' real JIDs, which a read-only account may not see.
   * @param {Room} room
   * @returns {import('./ui/layout.js').Part[]}
   */
  function actions({room}) {
    return forAdmins(
      rowAction('details', t('details'), room, () => detailsDialog(room, () => execute('xmpp room show', {room}), details)),
      rowAction('delete', t('delete'), room, () => destroy(room).then(list.refresh)));
  }

  showPage(view, {title: t('nav.rooms'), lead: t('rooms.lead'), actions: [button(t('refresh'), list.refresh)]}, card('', list.element));
}

/**
 * @param {any} room the result of `xmpp room show`
 * @param {AbortSignal} signal
 */
function details(room, signal) {
  /** @type {(label: string, rows: any[], columns: import('./ui/table.js').Column<any>[]) => HTMLElement[]} */
  const section = (label, rows, columns) => [el('h3', {}, label), pagedList({signal, limit: 10, load: (request) => slice(rows, request),
    table: {label, columns}, empty: () => el('p', {class: 'soft'}, t('no-entries'))}).element];
  return [
    facts([t('name'), room.name ? el('bdi', {}, room.name) : null], [t('room.kind'), t(room.persistent ? 'room.persistent' : 'room.temporary')],
      [t('room.public'), yesOrNo(room.public)], [t('room.members-only'), yesOrNo(room.membersOnly)], [t('room.password'), yesOrNo(room.passwordProtected)],
      [t('room.capacity'), formatNumber(room.maxOccupants)], [t('room.size'), formatBytes(room.bytes)]),
    ...section(t('room.occupants'), room.occupants, [
      {name: t('room.nickname'), cell: (occupant) => el('bdi', {}, occupant.nickname)},
      {name: t('address'), cell: (occupant) => identifier(occupant.jid)},
      {name: t('role'), cell: (occupant) => t(`muc.${occupant.role}`)}]),
    ...section(t('room.affiliations'), room.affiliations, [
      {name: t('address'), cell: (member) => identifier(member.jid)},
      {name: t('role'), cell: (member) => t(`muc.${member.affiliation}`)}])];
}

/** @param {string} room */
function destroy(room) {
  const reason = textField(t('room.reason'), {dir: 'auto', maxlength: 1000});
  return formDialog({title: t('delete.title', {name: room}), submit: t('delete'), success: t('deleted', {name: room}), danger: true,
    confirmName: room.split('@')[0], parts: [el('p', {}, t('room.delete.effect')), reason.element],
    run: () => execute('xmpp room destroy', {room, reason: reason.input.value.trim() || undefined, force: true})});
}
