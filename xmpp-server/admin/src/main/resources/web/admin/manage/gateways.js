// The list of gateways and other components that are not call bridges, with their secrets and privileges.
import {el} from '../../shared/dom.js';
import {copyableText, emptyState} from '../../shared/components.js';
import {t} from '../../shared/i18n.js';
import {execute} from '../api.js';
import {connectionBadge} from './connection-state.js';
import {rotationAction, rotationBadge} from './secret-rotation.js';
import {confirmAndRun, detailsDialog, formDialog} from './ui/dialogs.js';
import {checkbox, textField} from './ui/fields.js';
import {facts, forAdmins, identifier, yesOrNo} from './ui/layout.js';
import {pagedList, slice} from './ui/paged-list.js';
import {rowAction} from './ui/table.js';

/**
 * @typedef {object} Gateway
 * @property {string} component
 * @property {string | null} address
 * @property {string} [secret]
 * @property {string[]} privileges
 * @property {boolean} federated
 * @property {string} [oldFingerprint] only during a rotation
 * @property {string[]} [connectedTo]
 */

const PRIVILEGES = ['roster', 'message', 'pubsub', 'pubsub-owner', 'upload'];

/** @param {Gateway} gateway */
const addressOf = ({component, address}) => identifier(address ?? component);

/** @param {AbortSignal} signal */
export function gatewayList(signal) {
  const list = pagedList({
    signal, pollMillis: 5000, load,
    table: {label: t('gateways'), actions, columns: [
      {name: t('address'), cell: addressOf},
      {name: t('state'), live: true, cell: (/** @type {Gateway} */ gateway) => el('div', {}, connectionBadge(gateway), rotationBadge(gateway))},
      {name: t('node'), live: true, cell: (gateway) => gateway.connectedTo?.[0]},
      {name: t('gateway.privileges'), cell: (gateway) => identifier(gateway.privileges.join(' '))},
      {name: t('gateway.federated'), cell: (gateway) => yesOrNo(gateway.federated)}]},
    empty: () => emptyState(t('gateways.none'), el('span', {}, t('gateways.none.why')))});

  /**
   * @param {Gateway} gateway
   * @returns {import('./ui/layout.js').Part[]}
   */
  function actions(gateway) {
    const name = gateway.component;
    return forAdmins(
      rowAction('secret', t('bridge.secret.show'), name, () => showSecret(name)),
      rotationAction('xmpp component', name, gateway, list.refresh),
      rowAction('permissions', t('bridge.permissions'), name, () => changePermissions(gateway).then(list.refresh)),
      rowAction('delete', t('delete'), name, () => remove(name).then(list.refresh)));
  }

  return list;
}

/**
 * @param {import('./ui/paged-list.js').PageRequest} request
 * @param {import('../api.js').Query} query
 */
async function load(request, query) {
  const result = await query('xmpp component list');
  return slice(/** @type {Gateway[]} */ (result.components), request);
}

/** @param {Gateway} gateway */
const credentials = (gateway) => [facts([t('address'), addressOf(gateway)]), el('h3', {}, t('bridge.secret')), copyableText(gateway.secret ?? ''),
  el('p', {class: 'small soft'}, t('gateway.secret.use'))];

export function addGateway() {
  const name = textField(t('name'), {required: true}, t('gateway.name.hint'));
  const secret = textField(t('bridge.secret.existing'), {type: 'password', autocomplete: 'new-password'}, t('bridge.secret.hint'));
  return formDialog({title: t('gateway.add'), submit: t('add'), success: t('gateway.added'), parts: [name.element, secret.element],
    renderResult: (result) => (result.secret ? credentials(result) : []),
    run: () => execute('xmpp component add', {name: name.input.value.trim(), ...(secret.input.value ? {secret: secret.input.value} : {})})});
}

/** @param {string} name the name of a call bridge */
export const convertToGateway = (name) => confirmAndRun({title: t('gateway.convert.title', {name}), effect: t('gateway.convert.effect', {name}),
  submit: t('gateway.convert'), success: t('saved'), confirmName: name}, 'xmpp component convert', {name});

/** @param {string} name */
const showSecret = (name) => detailsDialog(name,
  async (query) => /** @type {Gateway[]} */ ((await query('xmpp component list', {'show-secrets': true})).components).filter((each) => each.component === name),
  (found) => (found.length ? credentials(found[0]) : [t('no-entries')]));

/** @param {Gateway} gateway */
function changePermissions({component: name, privileges, federated}) {
  const boxes = PRIVILEGES.map((privilege) => ({privilege, ...checkbox(t(`gateway.privilege.${privilege}`), privileges.includes(privilege))}));
  const federation = checkbox(t('gateway.federated'), federated);

  /** @param {boolean} checked */
  const selected = (checked) => boxes.filter((box) => box.input.checked === checked).map((box) => box.privilege);

  async function save() {
    // Withdraw first, so that a failure never leaves the gateway with more privileges than the operator chose.
    if (selected(false).length) await execute('xmpp component withdraw', {name, privilege: selected(false)});
    if (selected(true).length) await execute('xmpp component grant', {name, privilege: selected(true)});
    return execute('xmpp component federation', {name, value: federation.input.checked ? 'enable' : 'disable'});
  }

  return formDialog({title: t('bridge.permissions.title', {name}), submit: t('save'), success: t('saved'), run: save,
    parts: [el('p', {class: 'small soft'}, t('gateway.privileges.why')), ...boxes.map((box) => box.element), federation.element]});
}

/** @param {string} name */
const remove = (name) => confirmAndRun({title: t('delete.title', {name}), effect: t('effect.xmpp component del', {name}), submit: t('delete'),
  success: t('deleted', {name}), confirmName: name}, 'xmpp component del', {name});
