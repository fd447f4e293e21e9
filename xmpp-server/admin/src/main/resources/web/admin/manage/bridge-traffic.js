// The traffic of each call bridge and gateway: its stanzas, those that were returned, and how fast it answers requests.
import {el} from '../../shared/dom.js';
import {english} from '../../shared/components.js';
import {formatMillis, formatNumber, t} from '../../shared/i18n.js';
import {identifier} from './ui/layout.js';
import {pagedList, slice} from './ui/paged-list.js';

/**
 * @typedef {{answered: number, unanswered: number, medianMillis?: number, p99Millis?: number}} Requests those of the last five minutes
 * @typedef {{cause: string, count: number}} Returned
 * @typedef {{toBridge: number, fromBridge: number, returned: Returned[], returnedToBridge?: Returned[], iqs: Requests}} Traffic
 */

/** @param {AbortSignal} signal */
export const trafficList = (signal) => pagedList({
  signal, pollMillis: 5000, load, live: true,
  table: {label: t('traffic'), columns: [
    {name: t('address'), cell: ({address}) => identifier(address)},
    {name: t('traffic.to'), number: true, cell: ({toBridge}) => formatNumber(toBridge)},
    {name: t('traffic.from'), number: true, cell: ({fromBridge}) => formatNumber(fromBridge)},
    {name: t('traffic.returned'), cell: ({returned}) => describeReturned(returned)},
    {name: t('traffic.returned-to-bridge'), cell: ({returnedToBridge = []}) => describeReturned(returnedToBridge)},
    {name: t('traffic.requests'), cell: ({iqs}) => describeRequests(iqs)}]},
  empty: () => el('p', {class: 'soft'}, t('no-entries'))});

/**
 * @param {import('./ui/paged-list.js').PageRequest} request
 * @param {import('../api.js').Query} query
 */
async function load(request, query) {
  const result = await query('xmpp callbridge status');
  const rows = /** @type {{address: string, traffic?: Traffic}[]} */ (result.bridges).flatMap(({address, traffic}) => (traffic ? [{address, ...traffic}] : []));
  return slice(rows, request);
}

/** @param {Returned[]} causes */
const describeReturned = (causes) => (causes.length
  ? el('div', {}, ...causes.map(({cause, count}) => el('div', {}, t('times', {count: formatNumber(count)}), ' ', english(cause)))) : formatNumber(0));

/** @param {Requests} requests */
const describeRequests = ({answered, unanswered, medianMillis, p99Millis = 0}) => el('div', {},
  el('span', {class: unanswered > 0 && 'sign care'}, t('traffic.answered', {answered: formatNumber(answered), unanswered: formatNumber(unanswered)})),
  medianMillis !== undefined && el('div', {class: 'detail'}, t('traffic.times', {median: formatMillis(medianMillis), slow: formatMillis(p99Millis)})));
