// Summarizes the results of the network check and suggests remedies.
import {formatList, formatTime, t} from '../../shared/i18n.js';

/**
 * @typedef {{kind: 'udp' | 'tcp' | 'tls', port: number, url: string}} Endpoint
 * @typedef {{host: string, relayPorts: string, ways: Endpoint[]}} Relay
 * @typedef {Endpoint & {host: string, outcome: import('./probe.js').Outcome | null}} Attempt the outcome is null while the probe runs
 *
 * @typedef {object} TransportResult the combined result of all relays for one transport and port
 * @property {'udp' | 'tcp' | 'tls'} kind
 * @property {number} port
 * @property {'going' | 'open' | 'closed'} state
 * @property {number} millis
 *
 * @typedef {object} RangeResult the result for the relay ports
 * @property {string} ports
 * @property {import('./range.js').PortSample[] | null} samples null until the whole check has finished
 * @property {import('./submit.js').Submission | null} submission what became of the report to the cluster
 */

/**
 * Groups the probes by transport and port, best first.
 * @param {Attempt[]} attempts
 * @returns {TransportResult[]}
 */
export function groupByTransport(attempts) {
  const keys = [...new Set(attempts.map(({kind, port}) => `${kind} ${port}`))];
  return keys.map((key) => {
    const all = attempts.filter(({kind, port}) => `${kind} ${port}` === key);
    const open = all.filter((each) => each.outcome?.open);
    return {kind: all[0].kind, port: all[0].port, millis: Math.min(...open.map((each) => each.outcome?.millis ?? 0)),
      state: open.length ? /** @type {const} */ ('open') : all.some((each) => !each.outcome) ? /** @type {const} */ ('going') : /** @type {const} */ ('closed')};
  }).sort((a, b) => ['udp', 'tcp', 'tls'].indexOf(a.kind) - ['udp', 'tcp', 'tls'].indexOf(b.kind) || a.port - b.port);
}

/** @param {{kind: string, port: number}} endpoint */
export const transportName = ({kind, port}) => `${kind === 'udp' ? 'UDP' : 'TCP'} ${port}${kind === 'tls' ? ' (TLS)' : ''}`;

/** @param {RangeResult} range */
export function rangeState({samples}) {
  if (!samples) return 'going';
  if (!samples.length) return 'untested';
  return samples.every((sample) => sample.open) ? 'open' : 'closed';
}

/** @param {RangeResult} range */
export function rangeText(range) {
  if (!range.samples) return t('check.is.running');
  if (!range.samples.length) return t('not-verified');
  return t('check.range.open', {open: range.samples.filter((sample) => sample.open).length, all: range.samples.length});
}

/**
 * @param {Attempt[]} attempts
 * @param {RangeResult} range
 * @returns {{sign: import('../../shared/components.js').Sign, title: string, lead: string, letter: string}}
 */
export function summarize(attempts, range) {
  const all = groupByTransport(attempts);
  const open = all.filter((transport) => transport.state === 'open');
  const closed = all.filter((transport) => transport.state === 'closed');
  const refused = attempts.some((each) => each.outcome?.cause === 'refused');
  const udp = open.some((transport) => transport.kind === 'udp');
  if (rangeState(range) === 'going') {
    return {sign: 'rest', title: t('check.running'), lead: t('check.running.lead'), letter: ''};
  }
  if (rangeState(range) === 'closed') {
    return {sign: 'stop', title: t('check.range.closed'), lead: t('check.range.closed.lead', {ports: range.ports}), letter: ''};
  }
  if (udp) {
    const down = unreachableRelays(attempts);
    return {sign: 'well', title: t('check.good'), letter: '',
      lead: down.length ? t('check.good.but', {relays: formatList(down)}) : t(closed.length ? 'check.good.some' : 'check.good.lead', {ways: formatList(closed.map(transportName))})};
  }
  if (open.length) {
    return {sign: 'care', title: t('check.slow'), lead: t('check.slow.lead', {ways: formatList(open.map(transportName))}), letter: letter('check.letter.slow', attempts, all)};
  }
  return refused
    ? {sign: 'stop', title: t('check.refused'), lead: t('check.refused.lead'), letter: ''}
    : {sign: 'stop', title: t('check.nothing'), lead: t('check.nothing.lead'), letter: letter('check.letter.nothing', attempts, all)};
}

/**
 * Returns the relays that no transport reached.
 * @param {Attempt[]} attempts
 */
const unreachableRelays = (attempts) => [...new Set(attempts.map((each) => each.host))]
  .filter((host) => attempts.every((each) => each.host !== host || !each.outcome?.open));

/**
 * Composes the request to the network administrator.
 * @param {string} introductionKey
 * @param {Attempt[]} attempts
 * @param {TransportResult[]} all
 */
const letter = (introductionKey, attempts, all) =>
  [t(introductionKey), t('check.letter.allow'), all.filter((transport) => transport.state === 'closed').map((transport) => `  ${transportName(transport)}`).join('\n'),
    t('check.letter.to'), [...new Set(attempts.map((each) => `  ${each.host}`))].join('\n'), t('check.letter.end')].join('\n\n');

/**
 * Composes the full report.
 * @param {Attempt[]} attempts
 * @param {RangeResult} range
 * @param {string} address as the server sees it
 */
export const report = (attempts, range, address) =>
  [t('check.report', {time: formatTime(Date.now()), server: location.host}), t('check.address', {address}), navigator.userAgent, '',
    ...attempts.map((each) => `${each.host} ${transportName(each)}: ${outcomeText(each)}${each.outcome?.detail ? ` (${each.outcome.detail})` : ''}`),
    `UDP ${range.ports}: ${rangeText(range)}`].join('\n');

/** @param {Attempt} each */
export const outcomeText = ({outcome}) =>
  (!outcome ? t('check.is.running') : outcome.open ? t('millis', {count: outcome.millis}) : t(`check.is.${outcome.cause}`));
