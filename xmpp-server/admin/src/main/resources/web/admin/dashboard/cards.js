// The dashboard's tables: call bridges, users, relays and recent log lines.
import {el} from '../../shared/dom.js';
import {commandLine, emptyState, english, statusBadge, table} from '../../shared/components.js';
import {formatBytes, formatLogTime, hasText, formatTime, formatNumber, t} from '../../shared/i18n.js';
import {unknownBadge} from '../unknown.js';
import {isServing} from './verdict.js';

/** @typedef {import('../api-types.js').DashboardData} DashboardData */

/**
 * Returns the latest refusal for this JID.
 * @param {DashboardData} data
 * @param {string} jid
 */
const refusal = (data, jid) => data.refusals.find((each) => each.cause !== 'out-of-reach' && each.username?.replace(/^"|"$/g, '') === jid);

/** @param {DashboardData} data */
export function bridges(data) {
  const placements = data.load?.callbridges ?? [];
  const unknown = () => (isServing(data) ? statusBadge('rest', t('not-verified')) : unknownBadge());
  if (!placements.length && !data.isCurrent) return [el('p', {}, unknown())];
  if (!placements.length) {
    return [emptyState(t('bridges.none'), el('span', {}, t('bridges.none.why')), commandLine('trestle bridge init'))];
  }
  const rows = placements.map(({jid, nodes, pool}) => {
    if (!data.isCurrent) return [el('bdi', {class: 'mono'}, jid), '–', unknown(), '–'];
    const active = pool ? nodes.length : 1;
    const hasOutage = data.alarms.some(({type, about}) => type === 'xmppPoolUnavailable' && about === jid);
    const lastRefusal = nodes.length ? undefined : refusal(data, jid);
    return [el('bdi', {class: 'mono'}, jid), nodes.slice(0, active).join(', ') || '–',
      hasOutage && !lastRefusal ? statusBadge('stop', t('bridge.no-new-calls')) : nodes.length ? statusBadge('well', t('bridge.connected'))
        : lastRefusal ? el('span', {}, statusBadge('stop', t('bridge.refused')), ' ', english(lastRefusal.detail)) : statusBadge('rest', t('bridge.not-connected')),
      nodes.slice(active).join(', ') || '–'];
  });
  return [table(t('bridges'), [{name: t('name')}, {name: t('on')}, {name: t('state')}, {name: t('standby-nodes'), lesser: true}], rows)];
}

/** @param {import('../api-types.js').NodeLoad} node */
const age = (node) => (node.answers || !node.at ? null : el('span', {class: 'badge rest'}, t('as-of', {time: formatTime(node.at)})));

/** @param {number | undefined} value */
const optionalNumber = (value) => (value === undefined ? '–' : formatNumber(value));

/** @param {DashboardData} data */
export const sessions = (data) => [
  table(t('sessions'), [{name: t('node')}, {name: t('user-count'), number: true}, {name: t('guests'), number: true}],
    (data.load?.nodes ?? []).map((node) => [el('span', {}, node.node, ' ', age(node)),
      optionalNumber(node.people === undefined ? undefined : node.people - (node.guests ?? 0)), optionalNumber(node.guests)])),
  el('form', {class: 'find field', action: '#/sessions', onsubmit: find},
    el('label', {class: 'unseen', for: 'who'}, t('find.who')),
    el('input', {id: 'who', name: 'part', placeholder: `alice@${data.domain || 'example.com'}`, autocomplete: 'off', autocapitalize: 'none'}),
    el('button', {class: 'button'}, t('find')))];

/** @param {SubmitEvent} event */
function find(event) {
  event.preventDefault();
  const form = /** @type {HTMLFormElement} */ (event.target);
  const part = String(new FormData(form).get('part') ?? '').trim();
  location.hash = `#/sessions${part ? `?part=${encodeURIComponent(part)}` : ''}`;
}

/** @param {DashboardData} data */
export function relays(data) {
  const nodes = data.load?.nodes ?? [];
  /** @type {Record<string, number>} */
  const causes = {};
  for (const node of nodes) {
    for (const [cause, count] of Object.entries(node.refused ?? {})) causes[cause] = (causes[cause] ?? 0) + count;
  }
  return [
    table(t('relays'),
      [{name: t('node')}, {name: 'UDP', number: true}, {name: 'TCP', number: true}, {name: 'TLS', number: true}, {name: t('relayed'), number: true}],
      nodes.map((node) => [el('span', {}, node.node, ' ', age(node)), optionalNumber(node.relaysUdp), optionalNumber(node.relaysTcp), optionalNumber(node.relaysTls),
        node.bytesRelayed === undefined ? '–' : formatBytes(node.bytesRelayed)])),
    el('div', {class: 'causes'}, el('h3', {}, t('refused')),
      Object.keys(causes).length
        ? el('ul', {}, ...Object.entries(causes).sort((a, b) => b[1] - a[1]).map(([cause, count]) =>
          el('li', {}, el('b', {}, t('times', {count: formatNumber(count)})), ' ', hasText(`cause.${cause}`) ? t(`cause.${cause}`) : english(cause))))
        : el('p', {class: 'soft'}, t(nodes.length && nodes.every((node) => node.answers) ? 'refused.none' : 'not-verified')))];
}

/** @param {DashboardData} data */
export const log = (data) => data.log.slice(0, 100).map((line) =>
  el('li', {},
    el('time', {class: 'soft', datetime: line.at, title: formatTime(line.at)}, formatLogTime(line.at)), el('span', {}, line.node),
    el('span', {class: ['warn', 'error'].includes(line.level) ? 'sign care' : 'soft'}, line.level), el('span', {}, line.message)));
