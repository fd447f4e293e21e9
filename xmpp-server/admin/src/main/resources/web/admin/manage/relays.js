// The page for the TURN relays of all nodes and edges, and the controls for the relay of this node.
import {el} from '../../shared/dom.js';
import {emptyState, english, statusBadge} from '../../shared/components.js';
import {formatBytes, formatNumber, t} from '../../shared/i18n.js';
import {execute} from '../api.js';
import {outcomeBadge, overallResult} from './probe-result.js';
import {refusalsCard} from './refusals.js';
import {confirmAndRun, detailsDialog, formDialog, runNow} from './ui/dialogs.js';
import {textField} from './ui/fields.js';
import {button, card, facts, fileName, forAdmins, identifier, showPage, warnings} from './ui/layout.js';
import {loader} from './ui/loader.js';
import {recordTable} from './ui/table.js';

/**
 * @typedef {object} Relay
 * @property {string} node
 * @property {string} address
 * @property {number} port
 * @property {number | null} tlsPort
 * @property {number} [sharedPort]
 * @property {string} [tlsName]
 * @property {string} load such as `3 %`
 * @property {string} status
 * @property {import('../api-types.js').NodeLoad} [usage] absent if the node did not respond
 *
 * @typedef {import('../dashboard/edges.js').Edge} Edge
 */

const POLL_MILLIS = 5000;

/** @param {import('./ui/layout.js').View} view */
export function show(view) {
  const {signal} = view;
  const relays = loader({signal, pollMillis: POLL_MILLIS, load: loadRelays, live: true,
    render: (rows) => [rows.length ? relayTable(rows) : emptyState(t('relays.none'), el('span', {}, t('relays.none.why')))]});
  /** @type {ReturnType<typeof loader>} */
  const own = loader({signal, pollMillis: POLL_MILLIS, load: (query) => query('turn'), render: (relay) => ownRelay(relay, () => Promise.all([relays.refresh(), own.refresh()]))});
  const edges = loader({signal, pollMillis: POLL_MILLIS, load: loadEdges,
    render: (rows, isCurrent) => [rows.length > 0 && card(t('relays.edges'), edgeTable(rows, isCurrent))]});
  edges.element.classList.add('optional');
  showPage(view, {title: t('nav.relays'), lead: t('relays.lead'),
    actions: [button(t('relays.test'), test), el('a', {class: 'button', href: '/relay-check'}, t('check-network'))]},
  card('', relays.element), edges.element, card(t('relay.own'), own.element), refusalsCard(t('relays.refused'), 'turn refusals', signal));
}

/**
 * @param {import('../api.js').Query} query
 * @returns {Promise<Relay[]>}
 */
async function loadRelays(query) {
  const [result, load] = await Promise.all([query('turn relays'), /** @type {Promise<import('../api-types.js').Load>} */ (query('xmpp load'))]);
  return result.relays.map((/** @type {Relay} */ relay) => {
    const usage = load.nodes.find((each) => each.node === relay.node && each.answers);
    return {...relay, usage: usage && {...usage, at: undefined, delayMicros: undefined}};
  });
}

/** @param {Relay[]} rows */
const relayTable = (rows) => recordTable({label: t('nav.relays'), columns: [
  {name: t('node'), cell: (relay) => relay.node},
  {name: t('state'), cell: state},
  {name: t('address'), cell: ({address, tlsName}) => el('div', {}, identifier(address), tlsName && el('div', {class: 'detail'}, identifier(tlsName)))},
  {name: t('relay.ports'), cell: ports},
  {name: t('relay.load'), cell: loadMeter},
  {name: t('relay.allocations'), number: true, cell: ({usage}) => usage && formatNumber((usage.relaysUdp ?? 0) + (usage.relaysTcp ?? 0) + (usage.relaysTls ?? 0))},
  {name: t('relayed'), number: true, cell: ({usage}) => usage && formatBytes(usage.bytesRelayed ?? 0)}]}, rows);

/**
 * Returns the edges without their timers and counters, which would redraw the table at every poll.
 * @param {import('../api.js').Query} query
 */
const loadEdges = async (query) => /** @type {Edge[]} */ ((await query('edge status')).edges).map(({name, draining, publicAddress, turnName, ports, relay}) =>
  ({name, draining, publicAddress, turnName, ports, relay: relay && {running: relay.running, allocations: relay.allocations}}));

/**
 * @param {Awaited<ReturnType<typeof loadEdges>>} rows
 * @param {boolean} isCurrent
 */
const edgeTable = (rows, isCurrent) => recordTable({label: t('relays.edges'), columns: [
  {name: t('name'), cell: (edge) => edge.name},
  {name: t('state'), live: true, cell: edgeState},
  {name: t('address'), cell: ({publicAddress, turnName}) =>
    el('div', {}, publicAddress && identifier(publicAddress), turnName && el('div', {class: 'detail'}, identifier(turnName)))},
  {name: t('relay.ports'), cell: ({ports: open, turnName}) => open && identifier([`UDP/TCP ${open.turn}`, open.https && `TCP ${open.https}`,
    turnName && (open.https || open.turnTls) && `TLS ${open.https || open.turnTls}`].filter(Boolean).join(' · '))},
  {name: t('relay.range'), cell: ({ports: open}) => open && identifier(`${open.firstRelay}-${open.lastRelay}`)},
  {name: t('relay.allocations'), number: true, live: true, cell: ({relay}) => relay && formatNumber(relay.allocations)}]}, rows, isCurrent);

/** @param {Pick<Edge, 'relay' | 'draining'>} edge */
function edgeState({relay, draining}) {
  if (!relay) return statusBadge('stop', t('relay.edge.unreachable'));
  if (!relay.running) return statusBadge('stop', t('edge.relay.stopped'));
  return draining ? statusBadge('care', t('role.draining')) : statusBadge('well', t('relay.running'));
}

/** @param {Relay} relay */
function state({status}) {
  if (status === 'relaying') return statusBadge('well', t('relay.running'));
  if (status === 'takes no new allocations') return statusBadge('care', t('role.draining'));
  return status === 'its node is down' ? statusBadge('stop', t('relay.down')) : english(status);
}

/** @param {Relay} relay */
function ports({port, tlsPort, sharedPort}) {
  const tls = [tlsPort, sharedPort].filter(Boolean).join(', ');
  return identifier(`UDP/TCP ${port}${tls && ` · TLS ${tls}`}`);
}

/** @param {Relay} relay */
function loadMeter(relay) {
  if (!relay.usage) return null;
  const share = Number.parseInt(relay.load, 10) / 100;
  return el('span', {class: 'gauge'}, el('meter', {value: share, 'aria-hidden': 'true'}), formatNumber(share, {style: 'percent'}));
}

/**
 * @param {any} relay the result of `turn`
 * @param {() => unknown} refresh
 */
function ownRelay(relay, refresh) {
  /** @type {(text: string | null) => import('./ui/layout.js').Part} */
  const optional = (text) => (text ? identifier(text) : t('not-set'));
  const running = relay.status === 'TURN server running', starting = relay.status.startsWith('TURN server starting');
  return [
    facts([t('state'), running ? statusBadge('well', t('relay.running')) : english(relay.status)], [t('address'), optional(relay.relayAddress)],
      [t('relay.public'), optional(relay.publicIp)], [t('relay.range'), optional(relay.relayPorts)], [t('relay.tls-name'), optional(relay.tlsName)],
      [t('relay.realm'), optional(relay.realm)], [t('certificate'), el('a', {href: '#/certificates'}, fileName(relay.certificate))]),
    warnings(relay.tlsAdvice ? [relay.tlsAdvice] : []),
    ...forAdmins(el('div', {class: 'actions'},
      button(t('relay.public.set'), () => setPublicAddress(relay.publicIp).then(refresh), 'little'),
      relay.enabled && (running || starting) ? button(t('disable'), () => disable().then(refresh), 'little danger')
        : button(t('enable'), () => runNow(t('relay.enabled'), 'turn enable').then(refresh), 'little')))];
}

/** @param {string | null} current */
function setPublicAddress(current) {
  const address = textField(t('relay.public'), {value: current}, t('relay.public.hint'));
  return formDialog({title: t('relay.public.set'), submit: t('save'), success: t('saved'), parts: [address.element],
    run: () => execute('turn public-ip', {address: address.input.value.trim() || 'none'})});
}

const disable = () => confirmAndRun({title: t('relay.disable.title'), effect: t('relay.disable.effect'), submit: t('disable'), success: t('relay.disabled')}, 'turn disable');

const test = () => detailsDialog(t('relays.test'), (query) => query('turn probe'), (result) => [
  overallResult(result), el('p', {class: 'soft small'}, t('relays.test.scope')),
  recordTable({label: t('relays.test'), columns: [
    {name: t('relay.path'), cell: (/** @type {any} */ probe) => identifier(`${probe.from} → ${probe.to} (${probe.transport})`)},
    {name: t('result'), cell: (probe) => outcomeBadge(probe.outcome === 'RELAYED')},
    {name: t('details'), cell: (probe) => english(probe.words)}]}, result.probes)], t('test.not-run'));
