// The page for groups: their members, shared rosters and rooms.
import {el} from '../../shared/dom.js';
import {emptyState} from '../../shared/components.js';
import {formatNumber, t} from '../../shared/i18n.js';
import {execute} from '../api.js';
import {confirmAndRun, detailsDialog, formDialog} from './ui/dialogs.js';
import {checkbox, selectField, textField} from './ui/fields.js';
import {button, card, forAdmins, identifier, showPage, yesOrNo} from './ui/layout.js';
import {pagedList, pageOf, slice} from './ui/paged-list.js';
import {rowAction} from './ui/table.js';

/** @typedef {{group: string, description: string, sharedRoster: boolean, directory?: string, members: number}} Group */

/** @param {import('./ui/layout.js').View} view */
export function show(view) {
  const list = pagedList({
    signal: view.signal, params: view.params,
    filters: [{name: 'search', label: t('groups.search')}],
    load: async ({filters, offset, limit}, query) => pageOf(await query('xmpp group list', {...filters, offset, limit}), 'groups'),
    table: {label: t('groups'), actions, columns: [
      {name: t('name'), cell: ({group, description, directory}) =>
        el('div', {}, el('bdi', {}, group), (directory || description) && el('div', {class: 'detail'}, el('bdi', {}, directory ? 'LDAP' : description)))},
      {name: t('group.roster'), cell: (group) => yesOrNo(group.sharedRoster)},
      {name: t('group.members'), number: true, cell: (group) => formatNumber(group.members)}]},
    empty: () => emptyState(t('groups.none'), el('span', {}, t('groups.none.why')))});

  /**
   * @param {Group} row
   * @returns {import('./ui/layout.js').Part[]}
   */
  function actions(row) {
    const {group, directory} = row;
    const open = () => detailsDialog(group, (query) => query('xmpp group show', {group}), (_, signal) => details(row, signal));
    return [rowAction('details', t('details'), group, () => open().then(list.refresh)), ...(directory ? [] : forAdmins(
      rowAction('edit', t('edit'), group, () => edit(row).then(list.refresh)),
      rowAction('delete', t('delete'), group, () => confirmAndRun({title: t('delete.title', {name: group}), effect: t('group.delete.effect'),
        submit: t('delete'), success: t('deleted', {name: group}), confirmName: group}, 'xmpp group del', {group}).then(list.refresh))))];
  }

  showPage(view, {title: t('groups'), lead: t('groups.lead'), actions: forAdmins(button(t('group.add'), () => edit().then(list.refresh), 'main'))},
    card('', list.element));
}

/**
 * Shows the members and the rooms, with the actions that change them.
 * @param {Group} group
 * @param {AbortSignal} signal
 */
function details({group, directory}, signal) {
  const common = {signal, limit: 10, empty: () => el('p', {class: 'soft'}, t('no-entries'))};
  /** @type {(name: string, command: string, fields: Record<string, unknown>, done: () => unknown) => import('./ui/layout.js').Part[]} */
  const removal = (name, command, fields, done) => forAdmins(rowAction('delete', t('group.remove'), name, () => confirmAndRun({
    title: t('group.remove.title', {name, group}), effect: t('group.remove.effect'), submit: t('group.remove'), success: t('saved')}, command, {group, ...fields}).then(done)));
  const members = pagedList({...common, load: async (request, query) => slice((await query('xmpp group show', {group})).members, request),
    table: {label: t('group.members'), columns: [{name: t('address'), cell: (jid) => identifier(jid)}],
      actions: (jid) => (directory ? [] : removal(jid, 'xmpp group member del', {jid: [jid]}, () => { members.refresh(); }))}});
  const rooms = pagedList({...common, load: async (request, query) => slice(Object.entries((await query('xmpp group show', {group})).rooms), request),
    table: {label: t('nav.rooms'), columns: [{name: t('address'), cell: ([room]) => identifier(room)}, {name: t('role'), cell: ([, affiliation]) => t(`muc.${affiliation}`)}],
      actions: ([room]) => removal(room, 'xmpp group room del', {room}, () => { rooms.refresh(); })}});
  return [
    el('h3', {}, t('group.members')), members.element,
    !directory && el('div', {class: 'actions'}, ...forAdmins(button(t('group.member.add'), () => addMembers(group).then(members.refresh)))),
    el('h3', {}, t('nav.rooms')), rooms.element,
    el('div', {class: 'actions'}, ...forAdmins(button(t('group.room.add'), () => addRoom(group).then(rooms.refresh))))];
}

/** @param {Group} [existing] */
function edit(existing) {
  const name = textField(t('name'), {required: true, dir: 'auto', maxlength: 100, value: existing?.group});
  const description = textField(t('group.description'), {dir: 'auto', maxlength: 500, value: existing?.description});
  const shared = checkbox(t('group.roster.choice'), existing?.sharedRoster ?? true);
  return formDialog({title: existing ? existing.group : t('group.add'), submit: t(existing ? 'save' : 'add'), success: t('saved'),
    parts: [name, description, shared].map((field) => field.element),
    run: () => {
      const text = description.input.value.trim(), roster = shared.input.checked ? 'on' : 'off';
      return existing ? execute('xmpp group set', {group: existing.group, name: name.input.value, description: text || 'none', roster})
        : execute('xmpp group add', {group: name.input.value, description: text || undefined, roster});
    }});
}

/** @param {string} group */
function addMembers(group) {
  const addresses = textField(t('group.members'), {required: true}, t('group.member.hint'));
  return formDialog({title: t('group.member.add'), submit: t('add'), success: t('saved'), parts: [addresses.element],
    run: () => execute('xmpp group member add', {group, jid: addresses.input.value.split(/[\s,;]+/).filter(Boolean)})});
}

/** @param {string} group */
function addRoom(group) {
  const room = textField(t('address'), {required: true}, t('group.room.hint'));
  const affiliation = selectField(t('role'), ['member', 'admin', 'owner'].map((each) => [each, t(`muc.${each}`)]));
  return formDialog({title: t('group.room.add'), submit: t('add'), success: t('saved'), parts: [room.element, affiliation.element],
    run: () => execute('xmpp group room add', {group, room: room.input.value.trim(), affiliation: affiliation.input.value})});
}
