// The instances of call bridges, gateways and service accounts, with their backlog, response time and failovers.
import {el} from '../../shared/dom.js';
import {emptyState, statusBadge} from '../../shared/components.js';
import {formatMillis, formatNumber, t} from '../../shared/i18n.js';
import {query, withNotesOf} from '../api.js';
import {confirmAndRun, detailsDialog} from './ui/dialogs.js';
import {forAdmins, identifier, time} from './ui/layout.js';
import {pagedList, slice} from './ui/paged-list.js';
import {recordTable, rowAction} from './ui/table.js';

/** @typedef {{instance?: string, host: string, role: 'active' | 'standby' | 'starting' | 'unresponsive' | 'unreachable'}} Instance */
/** @typedef {{at: string, cause: string, from: string, to?: string}} Failover */
/** @typedef {{address: string, instances: Instance[], backlog: number, responseMillis?: number, failovers: Failover[]}} BridgeStatus */

const SIGNS = /** @type {const} */ ({active: 'well', standby: 'rest', starting: 'rest', unresponsive: 'stop', unreachable: 'stop'});

/** @param {AbortSignal} signal */
export function instanceList(signal) {
  const list = pagedList({
    signal, pollMillis: 5000, load,
    table: {label: t('instances'), actions, columns: [
      {name: t('address'), cell: (bridge) => identifier(bridge.address)},
      {name: t('instances'), cell: ({instances}) => (instances.length ? el('div', {}, ...instances.map(describe)) : statusBadge('rest', t('bridge.not-connected')))},
      {name: t('instances.backlog'), cell: (bridge) => formatNumber(bridge.backlog)},
      {name: t('instances.response'), cell: ({responseMillis}) => (responseMillis === undefined ? t('instances.no-answer') : formatMillis(responseMillis))},
      {name: t('instances.last-failover'), cell: (bridge) => time(bridge.failovers[0]?.at)}]},
    empty: () => emptyState(t('instances.none'))});

  /**
   * @param {BridgeStatus} bridge
   * @returns {import('./ui/layout.js').Part[]}
   */
  function actions({address, instances, failovers}) {
    const standby = instances.find((each) => each.role === 'standby')?.instance;
    return [failovers.length ? rowAction('failovers', t('instances.failovers'), address, () => showFailovers(address, failovers)) : null,
      ...(standby ? forAdmins(rowAction('switch', t('instances.switch'), address, () => switchOver(address, standby).then(list.refresh))) : [])];
  }

  return list;
}

/** @param {import('./ui/paged-list.js').PageRequest} request */
async function load(request) {
  const result = await query('xmpp callbridge status');
  const used = /** @type {BridgeStatus[]} */ (result.bridges).filter((each) => each.instances.length || each.failovers.length);
  return withNotesOf(result, slice(used, request));
}

/** @param {Instance} each */
const describe = ({instance, host, role}) => el('div', {}, statusBadge(SIGNS[role], t(`instances.role.${role}`)), ' ', identifier(instance ? `${instance} (${host})` : host));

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
  success: t('instances.switched', {name: to})}, 'xmpp callbridge switch', {name, to});
