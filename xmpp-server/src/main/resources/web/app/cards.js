// The dashboard's tables: call bridges, users, relays and recent log lines.
import {el} from './dom.js';
import {command, empty, english, state, table} from './parts.js';
import {clock, has, moment, number, say} from './say.js';
import {serves} from './verdict.js';

/** @typedef {import('./kinds.js').Seen} Seen */

/**
 * Returns the latest refusal for this JID.
 * @param {Seen} seen
 * @param {string} jid
 */
const refusal = (seen, jid) => seen.refusals.find((each) => each.username?.replace(/^"|"$/g, '') === jid);

/** @param {Seen} seen */
export function bridges(seen) {
  const places = seen.load?.callbridges ?? [];
  if (!places.length) {
    return [empty(say('bridges.none'), el('span', {}, say('bridges.none.why')), command('xmpp callbridge add cb1'))];
  }
  const rows = places.map(({jid, nodes}) => {
    const why = nodes.length ? undefined : refusal(seen, jid);
    return [el('bdi', {class: 'mono'}, jid), nodes[0] ?? '–',
      nodes.length && !serves(seen) ? state('stop', say('bridge.cut')) : nodes.length ? state('well', say('bridge.connected'))
        : why ? el('span', {}, state('stop', say('bridge.refused')), ' ', english(why.detail)) : state('rest', say('bridge.away')),
      nodes.slice(1).join(', ') || '–'];
  });
  return [table(say('bridges'), [{name: say('name')}, {name: say('on')}, {name: say('state')}, {name: say('stands-by'), lesser: true}], rows)];
}

/** @param {import('./kinds.js').NodeLoad} node */
const age = (node) => (node.answers || !node.at ? null : el('span', {class: 'badge rest'}, say('as-of', {time: moment(node.at)})));

/** @param {number | undefined} value */
const told = (value) => (value === undefined ? '–' : number(value));

/** @param {Seen} seen */
export const sessions = (seen) => [
  table(say('sessions'), [{name: say('node')}, {name: say('people'), number: true}, {name: say('guests'), number: true}],
    (seen.load?.nodes ?? []).map((node) => [el('span', {}, node.node, ' ', age(node)),
      told(node.people === undefined ? undefined : node.people - (node.guests ?? 0)), told(node.guests)])),
  el('form', {class: 'find field', action: '#/do/xmpp/sessions', onsubmit: find},
    el('label', {class: 'unseen', for: 'who'}, say('find.who')),
    el('input', {id: 'who', name: 'part', placeholder: `alice@${seen.domain || 'example.com'}`, autocomplete: 'off', autocapitalize: 'none'}),
    el('button', {class: 'button'}, say('find')))];

/** @param {SubmitEvent} event */
function find(event) {
  event.preventDefault();
  const form = /** @type {HTMLFormElement} */ (event.target);
  const part = String(new FormData(form).get('part') ?? '').trim();
  location.hash = `#/do/xmpp/sessions${part ? `?part=${encodeURIComponent(part)}` : ''}`;
}

/** @param {Seen} seen */
export function relays(seen) {
  const nodes = seen.load?.nodes ?? [];
  /** @type {Record<string, number>} */
  const causes = {};
  for (const node of nodes) {
    for (const [cause, count] of Object.entries(node.refused ?? {})) causes[cause] = (causes[cause] ?? 0) + count;
  }
  return [
    table(say('relays'),
      [{name: say('node')}, {name: 'UDP', number: true}, {name: 'TCP', number: true}, {name: 'TLS', number: true}, {name: say('relayed'), number: true}],
      nodes.map((node) => [el('span', {}, node.node, ' ', age(node)), told(node.relaysUdp), told(node.relaysTcp), told(node.relaysTls),
        node.bytesRelayed === undefined ? '–' : bytes(node.bytesRelayed)])),
    el('div', {class: 'causes'}, el('h3', {}, say('refused')),
      Object.keys(causes).length
        ? el('ul', {}, ...Object.entries(causes).sort((a, b) => b[1] - a[1]).map(([cause, count]) =>
          el('li', {}, el('b', {}, say('times', {count: number(count)})), ' ', has(`cause.${cause}`) ? say(`cause.${cause}`) : english(cause))))
        : el('p', {class: 'soft'}, say('refused.none')))];
}

const UNITS = /** @type {const} */ (['byte', 'kilobyte', 'megabyte', 'gigabyte', 'terabyte']);

/** @param {number} count */
function bytes(count) {
  const size = Math.min(UNITS.length - 1, count < 1 ? 0 : Math.floor(Math.log10(count) / 3));
  return number(count / 1000 ** size, {style: 'unit', unit: UNITS[size], unitDisplay: size ? 'short' : 'long', maximumFractionDigits: size ? 1 : 0});
}

/** @param {Seen} seen */
export const log = (seen) => seen.log.slice(0, 100).map((line) =>
  el('li', {},
    el('time', {class: 'soft', datetime: line.at, title: moment(line.at)}, clock(line.at)), el('span', {}, line.node),
    el('span', {class: ['warn', 'error'].includes(line.level) ? 'sign care' : 'soft'}, line.level), el('span', {}, line.message)));
