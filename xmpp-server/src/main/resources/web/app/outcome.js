// Summarizes the results of the network check and suggests remedies.
import {list, moment, say} from './say.js';

/**
 * @typedef {{kind: 'udp' | 'tcp' | 'tls', port: number, url: string}} Way
 * @typedef {{host: string, ways: Way[]}} Relay
 * @typedef {Way & {host: string, outcome: import('./probe.js').Outcome | null}} Try the outcome is null while the probe runs
 *
 * @typedef {object} Track the combined result of all relays for one transport and port
 * @property {'udp' | 'tcp' | 'tls'} kind
 * @property {number} port
 * @property {'going' | 'open' | 'closed'} is
 * @property {number} millis
 */

/**
 * Groups the probes by transport and port, best first.
 * @param {Try[]} tries
 * @returns {Track[]}
 */
export function tracks(tries) {
  const keys = [...new Set(tries.map(({kind, port}) => `${kind} ${port}`))];
  return keys.map((key) => {
    const all = tries.filter(({kind, port}) => `${kind} ${port}` === key);
    const open = all.filter((each) => each.outcome?.open);
    return {kind: all[0].kind, port: all[0].port, millis: Math.min(...open.map((each) => each.outcome?.millis ?? 0)),
      is: open.length ? /** @type {const} */ ('open') : all.some((each) => !each.outcome) ? /** @type {const} */ ('going') : /** @type {const} */ ('closed')};
  }).sort((a, b) => ['udp', 'tcp', 'tls'].indexOf(a.kind) - ['udp', 'tcp', 'tls'].indexOf(b.kind) || a.port - b.port);
}

/** @param {{kind: string, port: number}} way */
export const name = ({kind, port}) => `${kind === 'udp' ? 'UDP' : 'TCP'} ${port}${kind === 'tls' ? ' (TLS)' : ''}`;

/**
 * @param {Try[]} tries
 * @returns {{sign: import('./parts.js').Sign, title: string, lead: string, letter: string}}
 */
export function judge(tries) {
  const all = tracks(tries);
  const open = all.filter((track) => track.is === 'open');
  const closed = all.filter((track) => track.is === 'closed');
  const refused = tries.some((each) => each.outcome?.cause === 'refused');
  const udp = open.some((track) => track.kind === 'udp');
  if (all.some((track) => track.is === 'going')) {
    return {sign: 'rest', title: say('check.going'), lead: say('check.going.lead'), letter: ''};
  }
  if (udp) {
    const down = dead(tries);
    return {sign: 'well', title: say('check.good'), letter: '',
      lead: down.length ? say('check.good.but', {relays: list(down)}) : say(closed.length ? 'check.good.some' : 'check.good.lead', {ways: list(closed.map(name))})};
  }
  if (open.length) {
    return {sign: 'care', title: say('check.slow'), lead: say('check.slow.lead', {ways: list(open.map(name))}), letter: letter('check.letter.slow', tries, all)};
  }
  return refused
    ? {sign: 'stop', title: say('check.refused'), lead: say('check.refused.lead'), letter: ''}
    : {sign: 'stop', title: say('check.nothing'), lead: say('check.nothing.lead'), letter: letter('check.letter.nothing', tries, all)};
}

/**
 * Returns the relays that no transport reached.
 * @param {Try[]} tries
 */
const dead = (tries) => [...new Set(tries.map((each) => each.host))]
  .filter((host) => tries.every((each) => each.host !== host || !each.outcome?.open));

/**
 * Composes the request to the network administrator.
 * @param {string} begin
 * @param {Try[]} tries
 * @param {Track[]} all
 */
const letter = (begin, tries, all) =>
  [say(begin), say('check.letter.allow'), all.filter((track) => track.is === 'closed').map((track) => `  ${name(track)}`).join('\n'),
    say('check.letter.to'), [...new Set(tries.map((each) => `  ${each.host}`))].join('\n'), say('check.letter.end')].join('\n\n');

/**
 * Composes the full report.
 * @param {Try[]} tries
 * @param {string} address as the server sees it
 */
export const report = (tries, address) =>
  [say('check.report', {time: moment(Date.now()), server: location.host}), say('check.address', {address}), navigator.userAgent, '',
    ...tries.map((each) => `${each.host} ${name(each)}: ${words(each)}${each.outcome?.detail ? ` (${each.outcome.detail})` : ''}`)].join('\n');

/** @param {Try} each */
export const words = ({outcome}) =>
  (!outcome ? say('check.is.going') : outcome.open ? say('millis', {count: outcome.millis}) : say(`check.is.${outcome.cause}`));
