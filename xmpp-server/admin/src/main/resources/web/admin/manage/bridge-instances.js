// The instances of call bridges, gateways and service accounts, with their calls, backlog, response time and failovers.
import {el} from '../../shared/dom.js';
import {emptyState, english, statusBadge} from '../../shared/components.js';
import {formatMillis, formatNumber, t} from '../../shared/i18n.js';
import {execute} from '../api.js';
import {connectionBadge} from './connection-state.js';
import {confirmAndRun, detailsDialog, formDialog, runNow} from './ui/dialogs.js';
import {checkbox} from './ui/fields.js';
import {forAdmins, identifier, time} from './ui/layout.js';
import {pagedList, slice} from './ui/paged-list.js';
import {recordTable, rowAction} from './ui/table.js';

/**
 * @typedef {object} Instance
 * @property {string} [instance]
 * @property {string} host
 * @property {keyof typeof SIGNS} role
 * @property {number} [calls] only in a pool
 * @property {number} [participants]
 * @property {boolean} [draining]
 * @property {string} [reason] why it waits or is refused
 */
/** @typedef {{at: string, cause: string, from: string, to?: string}} Failover */
/** @typedef {{address: string, pool?: boolean, outage?: string, instances: Instance[], draining?: boolean, backlog: number, responseMillis?: number, failovers: Failover[]}} BridgeStatus */
/** @typedef {BridgeStatus & {drainsAsAWhole: boolean}} Row */

const SIGNS = /** @type {const} */ ({active: 'well', standby: 'rest', starting: 'rest', draining: 'care', drained: 'rest', disconnected: 'rest',
  unresponsive: 'stop', unreachable: 'stop', suspected: 'care', waiting: 'care', refused: 'stop'});

/** @param {AbortSignal} signal */
export function instanceList(signal) {
  const list = pagedList({
    signal, pollMillis: 5000, load, live: true,
    table: {label: t('instances'), actions, columns: [
      {name: t('address'), cell: ({address, draining, pool, outage}) => el('div', {}, identifier(address), pool && el('div', {class: 'detail'}, t('pool')),
        draining && el('div', {}, badge('draining')), outage && el('div', {}, statusBadge('stop', t('bridge.no-new-calls')), el('div', {class: 'detail'}, english(outage))))},
      {name: t('instances'), cell: ({address, instances}) => (instances.length
        ? el('div', {}, ...instances.map((each) => describe(address, each))) : connectionBadge({}))},
      {name: t('instances.backlog'), cell: (bridge) => formatNumber(bridge.backlog)},
      {name: t('instances.response'), cell: ({responseMillis}) => (responseMillis === undefined ? t('instances.no-answer') : formatMillis(responseMillis))},
      {name: t('instances.last-failover'), cell: (bridge) => time(bridge.failovers[0]?.at)}]},
    empty: () => emptyState(t('instances.none'))});

  /**
   * @param {Row} bridge
   * @returns {import('./ui/layout.js').Part[]}
   */
  function actions({address, instances, failovers, draining, drainsAsAWhole}) {
    const standby = instances.find((each) => each.role === 'standby')?.instance;
    return [failovers.length ? rowAction('failovers', t('instances.failovers'), address, () => showFailovers(address, failovers)) : null,
      ...(standby ? forAdmins(rowAction('switch', t('instances.switch'), address, () => switchOver(address, standby).then(list.refresh))) : []),
      ...(drainsAsAWhole ? drainActions({name: address}, draining, true) : [])];
  }

  /**
   * @param {string} address
   * @param {Instance} each
   * @returns {HTMLElement}
   */
  function describe(address, {instance, host, role, calls, participants = 0, draining, reason}) {
    const name = el('div', {}, badge(role), ' ', draining && !role.startsWith('drain') && badge('drained'), ' ', identifier(instance ? `${instance} (${host})` : host),
      reason && el('div', {class: 'detail'}, english(reason)));
    return calls === undefined ? name : el('div', {class: 'instance'},
      el('div', {}, name, el('div', {class: 'detail'}, t('instances.load', {calls: formatNumber(calls), participants: formatNumber(participants)}))),
      ...drainActions({name: address, instance}, draining, calls > 0));
  }

  /**
   * @param {{name: string, instance?: string}} target
   * @param {boolean | undefined} draining
   * @param {boolean} mayHaveCalls
   * @returns {import('./ui/layout.js').Part[]}
   */
  function drainActions(target, draining, mayHaveCalls) {
    const name = target.instance ? `${target.instance} (${target.name})` : target.name;
    return forAdmins(el('span', {class: 'drain-actions'},
      (!draining || mayHaveCalls) && rowAction('drain', t(draining ? 'instances.move' : 'instances.drain'), name,
        () => drain(name, target, draining).then(list.refresh)),
      draining && rowAction('undrain', t('instances.undrain'), name,
        () => runNow(t('instances.undrain.done', {name}), 'xmpp callbridge undrain', target).then(list.refresh))));
  }

  return list;
}

/**
 * @param {import('./ui/paged-list.js').PageRequest} request
 * @param {import('../api.js').Query} query
 */
async function load(request, query) {
  const [result, {callbridges}] = await Promise.all([query('xmpp callbridge status'), query('xmpp callbridge list')]);
  // Gateways and service accounts cannot be drained, and a pool's instances are drained one by one.
  const drainable = /** @type {{callbridge: string, pool?: boolean}[]} */ (callbridges).filter((each) => !each.pool);
  const used = /** @type {BridgeStatus[]} */ (result.bridges).filter((each) => each.instances.length || each.failovers.length || each.draining || each.pool)
    .map((each) => ({...each, drainsAsAWhole: drainable.some(({callbridge}) => `${each.address}.`.startsWith(`${callbridge}.`))}));
  return slice(used, request);
}

/** @param {Instance['role']} role */
const badge = (role) => statusBadge(SIGNS[role], t(`instances.role.${role}`));

/**
 * @param {string} name
 * @param {{name: string, instance?: string}} target
 * @param {boolean} [movesCalls]
 */
function drain(name, target, movesCalls) {
  const move = checkbox(t('instances.drain.move'), movesCalls);
  const force = checkbox(t('instances.drain.force'));
  return formDialog({title: t('instances.drain.title', {name}), submit: t('instances.drain'), success: t('instances.drain.done', {name}), force,
    parts: [el('p', {}, t('instances.drain.effect')), move.element, force.element],
    run: () => execute('xmpp callbridge drain', {...target, move: move.input.checked, force: force.input.checked})});
}

/**
 * @param {string} address
 * @param {Failover[]} failovers
 */
const showFailovers = (address, failovers) => detailsDialog(address, async () => failovers, (rows) => [recordTable({label: t('instances.failovers'), columns: [
  {name: t('time'), cell: (/** @type {Failover} */ each) => time(each.at)},
  {name: t('instances.cause'), cell: (each) => t(`instances.cause.${each.cause}`)},
  {name: t('details'), cell: ({from, to}) => identifier(to ? `${from} → ${to}` : from)}]}, rows)]);

/**
 * @param {string} name
 * @param {string} to
 */
const switchOver = (name, to) => confirmAndRun({title: t('instances.switch.title', {name: to}), effect: t('effect.xmpp callbridge switch', {name}), submit: t('instances.switch'),
  success: t('instances.switched', {name: to})}, 'xmpp callbridge switch', {name, to, force: true});
