// The quality that the participants' browsers report: a badge for each call, the list of recent calls, and the details of a call.
import {el} from '../../shared/dom.js';
import {statusBadge} from '../../shared/components.js';
import {formatMillis, formatNumber, t} from '../../shared/i18n.js';
import {detailsDialog} from './ui/dialogs.js';
import {identifier, time} from './ui/layout.js';
import {pagedList, pageOf} from './ui/paged-list.js';
import {recordTable, rowAction} from './ui/table.js';

/**
 * @typedef {'unknown' | 'good' | 'poor' | 'failed'} Rating
 * @typedef {{quality: Rating, lossPercent?: number, roundTripMillis?: number, failures: number, reconnects: number}} Measured
 * @typedef {Measured & {name: string, address: string, transport: string, relay?: string}} Member
 * @typedef {Measured & {id: string, name: string, started: string, participants: number, members?: Member[]}} CallQuality
 */

const SIGNS = /** @type {const} */ ({unknown: 'rest', good: 'well', poor: 'care', failed: 'stop'});

/** @type {Record<string, string>} */
const RELAY_PROTOCOLS = {'relay-udp': 'UDP', 'relay-tcp': 'TCP', 'relay-tls': 'TLS'};

/** @param {Rating} rating */
export const qualityBadge = (rating) => statusBadge(SIGNS[rating], t(`quality.${rating}`));

/** @returns {import('./ui/table.js').Column<Measured>[]} */
const measuredColumns = () => [
  {name: t('quality.loss'), number: true,
    cell: ({lossPercent}) => (lossPercent === undefined ? null : formatNumber(lossPercent / 100, {style: 'percent', maximumFractionDigits: 1}))},
  {name: t('quality.round-trip'), number: true, cell: ({roundTripMillis}) => (roundTripMillis === undefined ? null : formatMillis(roundTripMillis))},
  {name: t('quality.failures'), number: true, cell: ({failures}) => formatNumber(failures)},
  {name: t('quality.reconnects'), number: true, cell: ({reconnects}) => formatNumber(reconnects)}];

/**
 * Creates the button that shows the quality for each participant of a call.
 * @param {{id: string, name: string}} call
 */
export const qualityAction = ({id, name}) =>
  rowAction(`quality-${id}`, t('quality'), name, () => detailsDialog(name, (query) => query('call quality', {space: id}), members));

/** @param {{calls: CallQuality[]}} result */
function members({calls}) {
  if (!calls[0]?.members) return [el('p', {class: 'soft'}, t('quality.none'))];
  return [recordTable({label: t('quality'), columns: [
    {name: t('name'), cell: ({name, address}) => el('div', {}, el('bdi', {}, name), el('div', {class: 'detail'}, identifier(address)))},
    {name: t('quality'), cell: (member) => qualityBadge(member.quality)},
    {name: t('quality.path'), cell: path},
    ...measuredColumns()]}, calls[0].members), el('p', {class: 'soft small'}, t('quality.source'))];
}

/** @param {Member} member */
function path({transport, relay}) {
  if (transport === 'none') return null;
  return el('div', {}, transport === 'direct' ? t('quality.direct') : t('quality.relayed', {protocol: RELAY_PROTOCOLS[transport]}),
    relay && el('div', {class: 'detail'}, identifier(relay)));
}

/** @param {AbortSignal} signal */
export function recentCalls(signal) {
  /** @type {import('./ui/table.js').TableDefinition<CallQuality>} */
  const table = {label: t('calls.recent'), actions: (call) => [qualityAction(call)], columns: [
    {name: t('space'), cell: (call) => el('bdi', {}, call.name)},
    {name: t('quality'), cell: (call) => qualityBadge(call.quality)},
    {name: t('calls.started'), cell: (call) => time(call.started)},
    {name: t('call.participants'), number: true, cell: (call) => formatNumber(call.participants)},
    ...measuredColumns()]};
  return pagedList({
    signal, table, limit: 10, pollMillis: 10_000, live: true,
    load: async ({offset, limit}, query) => pageOf(await query('call quality', {only: 'ended', offset, limit}), 'calls'),
    empty: () => el('p', {class: 'soft'}, t('calls.recent.none'))});
}
