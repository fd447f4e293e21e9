// The page for spaces and their live and recent calls.
import {el} from '../../shared/dom.js';
import {commandLine, copyableText, emptyState} from '../../shared/components.js';
import {t} from '../../shared/i18n.js';
import {execute} from '../api.js';
import {recentCalls} from './call-quality.js';
import {liveCalls} from './calls.js';
import {confirmAndRun, detailsDialog, formDialog} from './ui/dialogs.js';
import {checkbox, textField} from './ui/fields.js';
import {button, card, facts, forAdmins, identifier, showPage, yesOrNo} from './ui/layout.js';
import {loader} from './ui/loader.js';
import {pagedList, pageOf} from './ui/paged-list.js';
import {rowAction} from './ui/table.js';

/**
 * @typedef {object} Space
 * @property {string} id
 * @property {string} name
 * @property {string | null} uri
 * @property {string | null} callId
 * @property {boolean} hasPasscode
 * @property {string | null} owner
 * @property {string} [ownerGroup]
 * @property {boolean} guests
 * @property {boolean} waitingRoom
 * @property {boolean} [admitUsers]
 * @property {string} [passcode] absent in the list, like the link
 * @property {string} [link]
 */

/** @param {import('./ui/layout.js').View} view */
export function show(view) {
  const {signal} = view;
  const calls = liveCalls(signal);
  const list = pagedList({
    signal, params: view.params,
    filters: [{name: 'search', label: t('spaces.search')}],
    load: async ({filters, offset, limit}, query) => pageOf(await query('space list', {...filters, offset, limit}), 'spaces'),
    table: {label: t('nav.spaces'), actions, columns: [
      {name: t('name'), cell: ({name, uri}) => el('div', {}, el('bdi', {}, name), uri && el('div', {class: 'detail'}, identifier(uri)))},
      {name: t('space.call-id'), cell: (space) => space.callId && identifier(space.callId)},
      {name: t('space.passcode'), cell: (space) => yesOrNo(space.hasPasscode)},
      {name: t('guests'), cell: (space) => yesOrNo(space.guests)},
      {name: t('space.owner'), cell: ({owner, ownerGroup}) => el('div', {}, owner && identifier(owner), ownerGroup && el('div', {}, el('bdi', {}, ownerGroup)))}]},
    empty: () => emptyState(t('spaces.none'), el('span', {}, t('spaces.none.why')))});
  const bridges = loader({signal, pollMillis: 5000, live: true, load: async (query) => (await query('bridge status')).bridges.length > 0,
    render: (connected) => [!connected && el('div', {class: 'notice care'},
      el('h2', {class: 'sign'}, t('spaces.no-bridge')), el('p', {}, t('spaces.no-bridge.todo')), commandLine('trestle bridge init'))]});
  bridges.element.classList.add('optional');

  /**
   * @param {Space} space
   * @returns {import('./ui/layout.js').Part[]}
   */
  function actions(space) {
    const {id, name} = space;
    return forAdmins(
      rowAction('invitation', t('space.invitation'), name, () => detailsDialog(name, () => execute('space show', {space: id}), invitation)),
      rowAction('edit', t('edit'), name, () => edit(space).then(list.refresh)),
      rowAction('delete', t('delete'), name, () => confirmAndRun({title: t('delete.title', {name}), effect: t('space.delete.effect'), submit: t('delete'),
        success: t('deleted', {name}), confirmName: name}, 'space del', {space: id}).then(list.refresh).then(calls.refresh)));
  }

  showPage(view, {title: t('nav.spaces'), lead: t('spaces.lead'), actions: forAdmins(button(t('space.add'), () => add().then(list.refresh), 'main'))},
    bridges.element, card(t('calls'), calls.element), card(t('spaces.all'), list.element), card(t('calls.recent'), recentCalls(signal).element));
}

/** @param {Space} space */
const invitation = ({callId, passcode, link}) => [
  facts([t('space.call-id'), callId && identifier(callId)], [t('space.passcode'), passcode ? identifier(passcode) : t('not-set')]),
  link && el('h3', {}, t('space.link')), link && copyableText(link)];

/**
 * Creates the fields for a new space, or for an existing one.
 * @param {Space} [space]
 */
function spaceForm(space) {
  const name = textField(t('name'), {required: true, dir: 'auto', value: space?.name});
  const callId = textField(t('space.call-id'), {inputmode: 'numeric', value: space?.callId}, space ? '' : t('space.call-id.hint'));
  const passcode = textField(t('space.passcode'), {inputmode: 'numeric'}, t(space?.hasPasscode ? 'space.passcode.keep' : 'space.passcode.hint'));
  const owner = textField(t('space.owner'), {value: space?.owner}, t('space.owner.hint'));
  const ownerGroup = textField(t('space.group'), {dir: 'auto', value: space?.ownerGroup}, t('space.group.hint'));
  const guests = checkbox(t('space.guests'), space?.guests ?? true);
  const waitingRoom = checkbox(t('space.waiting-room'), space?.waitingRoom);
  const admitUsers = checkbox(t('space.admit-users'), space?.admitUsers);
  /**
   * Only changed values are sent, so that a concurrent change to another field is kept. The value `none` unsets a field.
   * @param {{input: HTMLInputElement}} field
   */
  const changed = ({input}) => (input.value.trim() === input.defaultValue ? undefined : input.value.trim() || 'none');
  /** @param {{input: HTMLInputElement}} field */
  const switched = ({input}) => (input.checked === input.defaultChecked ? undefined : input.checked ? 'on' : 'off');
  return {parts: [name, callId, passcode, owner, ownerGroup, guests, waitingRoom, admitUsers].map((field) => field.element),
    values: () => ({name: space ? changed(name) : name.input.value.trim(), 'call-id': changed(callId), passcode: changed(passcode), owner: changed(owner),
      'owner-group': changed(ownerGroup), guests: guests.input.checked ? 'on' : 'off',
      'waiting-room': switched(waitingRoom), 'admit-users': switched(admitUsers)})};
}

function add() {
  const {parts, values} = spaceForm();
  return formDialog({title: t('space.add'), submit: t('add'), success: t('space.added'), parts, renderResult: invitation, run: () => execute('space add', values())});
}

/** @param {Space} space */
function edit(space) {
  const {parts, values} = spaceForm(space);
  const noPasscode = checkbox(t('space.passcode.remove'));
  const newLink = checkbox(t('space.new-link'));
  return formDialog({title: t('space.edit.title', {name: space.name}), submit: t('save'), success: t('saved'), renderResult: invitation,
    parts: [...parts, space.hasPasscode && noPasscode.element, newLink.element, el('p', {class: 'small soft'}, t('space.edit.effect'))],
    run: () => execute('space set', {space: space.id, ...values(), ...(noPasscode.input.checked ? {passcode: 'none'} : {}), 'new-link': newLink.input.checked})});
}
