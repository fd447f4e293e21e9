// The page for call bridges: their connections, secrets and permissions. It also lists the gateways.
import {el} from '../../shared/dom.js';
import {commandLine, copyableText, emptyState, english, statusBadge} from '../../shared/components.js';
import {formatList, t} from '../../shared/i18n.js';
import {execute} from '../api.js';
import {instanceList} from './bridge-instances.js';
import {trafficList} from './bridge-traffic.js';
import {connectionBadge} from './connection-state.js';
import {addGateway, convertToGateway, gatewayList} from './gateways.js';
import {outcomeBadge, overallResult} from './probe-result.js';
import {rotationAction, rotationBadge} from './secret-rotation.js';
import {confirmAndRun, detailsDialog, formDialog} from './ui/dialogs.js';
import {checkbox, textField} from './ui/fields.js';
import {button, card, facts, forAdmins, identifier, showPage, yesOrNo} from './ui/layout.js';
import {pagedList, slice} from './ui/paged-list.js';
import {recordTable, rowAction} from './ui/table.js';

/**
 * @typedef {object} Bridge
 * @property {string} callbridge
 * @property {string | null} domain
 * @property {string} [secret]
 * @property {string} [fingerprint]
 * @property {string} [oldFingerprint] only during a rotation
 * @property {boolean} [managesUsers]
 * @property {boolean} [pool]
 * @property {boolean} [handover]
 * @property {string[]} [connectedTo] the active node first, except in a pool
 * @property {string} [refusal] why its latest login was refused
 * @property {string} [outage] why its pool cannot serve a new call
 */

/** @param {Bridge} bridge */
const address = ({callbridge, domain}) => (domain && !callbridge.includes('.') ? `${callbridge}.${domain}` : callbridge);

/** @param {import('./ui/layout.js').View} view */
export function show(view) {
  const gateways = gatewayList(view.signal);
  const instances = instanceList(view.signal);
  const list = pagedList({
    signal: view.signal, params: view.params, pollMillis: 5000, load,
    table: {label: t('nav.bridges'), actions, columns: [
      {name: t('address'), cell: (bridge) => el('div', {}, identifier(address(bridge)), bridge.pool && el('div', {class: 'detail'}, t('pool')))},
      {name: t('state'), live: true, cell: state},
      {name: t('node'), live: true, cell: ({connectedTo = [], pool}) => formatList(pool ? connectedTo : connectedTo.slice(0, 1))},
      {name: t('standby-nodes'), live: true, cell: ({connectedTo = [], pool}) => formatList(pool ? [] : connectedTo.slice(1))},
      {name: t('bridge.fingerprint'), cell: (bridge) => el('div', {}, identifier(bridge.fingerprint ?? ''), rotationBadge(bridge))},
      {name: t('bridge.manages'), cell: (bridge) => yesOrNo(Boolean(bridge.managesUsers))}]},
    empty: () => emptyState(t('bridges.none'), el('span', {}, t('bridges.setup')), commandLine('trestle bridge init'))});

  /**
   * @param {Bridge} bridge
   * @returns {import('./ui/layout.js').Part[]}
   */
  function actions(bridge) {
    const name = bridge.callbridge;
    return [rowAction('test', t('test'), name, () => test(name)), ...forAdmins(
      rowAction('secret', t('bridge.secret.show'), name, () => showSecret(name)),
      rotationAction('xmpp callbridge', name, bridge, list.refresh),
      rowAction('permissions', t('bridge.permissions'), name, () => changePermissions(bridge).then(list.refresh)),
      rowAction('pool', t('pool'), name, () => changePool(bridge).then(() => Promise.all([list.refresh(), instances.refresh()]))),
      rowAction('convert', t('gateway.convert'), name, () => convertToGateway(name).then(() => Promise.all([list.refresh(), gateways.refresh()]))),
      rowAction('delete', t('delete'), name, () => remove(name).then(list.refresh)))];
  }

  showPage(view, {title: t('nav.bridges'), lead: t('bridges.lead'),
    actions: forAdmins(button(t('gateway.add'), () => addGateway().then(gateways.refresh)), button(t('bridge.add'), () => add().then(list.refresh), 'main'))},
  card('', list.element), card(t('traffic'), trafficList(view.signal).element), card(t('instances'), instances.element), card(t('gateways'), gateways.element));
}

/**
 * @param {import('./ui/paged-list.js').PageRequest} request
 * @param {import('../api.js').Query} query
 */
async function load(request, query) {
  const result = await query('xmpp callbridge list');
  const page = slice(/** @type {Bridge[]} */ (result.callbridges), request);
  if (page.rows.some((bridge) => !bridge.connectedTo)) {
    /** @type {import('../api-types.js').Refusal[]} */
    const refusals = (await query('xmpp refusals')).refusals;
    for (const bridge of page.rows) bridge.refusal = refusals.find((each) => each.cause !== 'out-of-reach' && each.username?.replace(/^"|"$/g, '') === address(bridge))?.detail;
  }
  if (page.rows.some((bridge) => bridge.pool)) {
    /** @type {import('./bridge-instances.js').BridgeStatus[]} */
    const statuses = (await query('xmpp callbridge status')).bridges;
    for (const bridge of page.rows) bridge.outage = statuses.find((each) => each.address === address(bridge))?.outage;
  }
  return page;
}

/** @param {Bridge} bridge */
function state(bridge) {
  const {connectedTo, refusal, outage} = bridge;
  if (outage && (connectedTo || !refusal)) return statusBadge('stop', t('bridge.no-new-calls'));
  return refusal && !connectedTo ? el('div', {}, statusBadge('stop', t('bridge.refused')), el('div', {class: 'detail'}, english(refusal))) : connectionBadge(bridge);
}

/** @param {Bridge} bridge */
const credentials = (bridge) => [facts([t('address'), identifier(address(bridge))]), el('h3', {}, t('bridge.secret')), copyableText(bridge.secret ?? ''),
  el('p', {class: 'small soft'}, t('bridge.secret.use'))];

function add() {
  const name = textField(t('name'), {required: true}, t('bridge.name.hint'));
  const secret = textField(t('bridge.secret.existing'), {type: 'password', autocomplete: 'new-password'}, t('bridge.secret.hint'));
  return formDialog({title: t('bridge.add'), submit: t('add'), success: t('bridge.added'), parts: [name.element, secret.element],
    renderResult: (result) => (result.secret ? credentials(result) : []),
    run: () => (secret.input.value
      ? execute('xmpp callbridge add-secret', {name: name.input.value.trim(), secret: secret.input.value})
      : execute('xmpp callbridge add', {name: name.input.value.trim()}))});
}

/** @param {string} name */
const showSecret = (name) => detailsDialog(name,
  async (query) => /** @type {Bridge[]} */ ((await query('xmpp callbridge list', {'show-secrets': true})).callbridges).filter((each) => each.callbridge === name),
  (found) => (found.length ? credentials(found[0]) : [t('no-entries')]));

/** @param {Bridge} bridge */
function changePermissions({callbridge: name, managesUsers}) {
  const granted = checkbox(t('bridge.grant'), Boolean(managesUsers));
  return formDialog({title: t('bridge.permissions.title', {name}), submit: t('save'), success: t('saved'), parts: [granted.element],
    run: () => execute(granted.input.checked ? 'xmpp callbridge grant' : 'xmpp callbridge withdraw', {name})});
}

/** @param {Bridge} bridge */
function changePool({callbridge: name, pool, handover}) {
  const isPool = checkbox(t('pool.enable'), Boolean(pool));
  const hasHandover = checkbox(t('pool.handover'), Boolean(handover));
  /** @param {HTMLInputElement} input */
  const fields = (input) => ({name, value: input.checked ? 'on' : 'off'});
  return formDialog({title: t('pool.title', {name}), submit: t('save'), success: t('saved'), parts: [isPool.element, hasHandover.element],
    async run() {
      // The change that can be refused comes first, so that a refusal changes nothing.
      await execute('xmpp callbridge pool', fields(isPool.input));
      return execute('xmpp callbridge handover', fields(hasHandover.input));
    }});
}

/** @param {string} name */
const test = (name) => detailsDialog(t('test.title', {name}), (query) => query('probe callbridge', {name}), (result) => [overallResult(result),
  ...result.nodes.flatMap((/** @type {{node: string, steps: any[]}} */ {node, steps}) => [el('h3', {}, node), recordTable({label: node, columns: [
    {name: t('result'), cell: (/** @type {any} */ step) => outcomeBadge(step.success)}, {name: t('details'), cell: (step) => english(step.words)}]}, steps)])], t('test.not-run'));

/** @param {string} name */
const remove = (name) => confirmAndRun({title: t('delete.title', {name}), effect: t('effect.xmpp callbridge del', {name}), submit: t('delete'),
  success: t('deleted', {name}), confirmName: name}, 'xmpp callbridge del', {name});
