// The dashboard's card for the edges: their tunnels, their relays and the names that they publish.
import {el, fillIfChanged} from '../../shared/dom.js';
import {english, statusBadge, table} from '../../shared/components.js';
import {formatDate, formatNumber, t} from '../../shared/i18n.js';
import {read} from '../api.js';
import {unknownBadge} from '../unknown.js';

/**
 * @typedef {object} Edge
 * @property {string} name
 * @property {string} address the address that the nodes dial
 * @property {string} [site]
 * @property {boolean} draining
 * @property {number} clients
 * @property {{node: string, up: boolean, lastError?: string}[]} tunnels
 * @property {string} [publicAddress]
 * @property {string} [turnName]
 * @property {{https: number, turn: number, turnTls: number, firstRelay: number, lastRelay: number}} [ports] 0 for a port that is not open
 * @property {{running: boolean, allocations: number}} [relay] absent until the edge has reported
 *
 * @typedef {{edges: Edge[], published: {name: string, selfSigned: boolean, expires: string | null}[], unresponsiveNodes: string[]}} EdgeStatus
 */

const POLL_MILLIS = 3000;

/**
 * Creates the card, and updates it until `signal` is aborted. It is hidden while the cluster has no edge.
 * @param {AbortSignal} signal
 * @param {(count: number) => void} onAllocations receives the number of allocations on the edges that are reachable
 */
export function edgesCard(signal, onAllocations) {
  const body = el('div', {class: 'stack'});
  const card = el('section', {class: 'card', hidden: true},
    el('header', {}, el('h2', {}, t('edges')), el('a', {class: 'small', href: '#/do/edge/status'}, t('all'))), body);

  async function update() {
    if (signal.aborted) return;
    if (!document.hidden) {
      const reading = await read((query) => /** @type {Promise<EdgeStatus>} */ (query('edge status'))).catch(() => null), status = reading?.data;
      if (status) card.hidden = status.edges.length === 0;
      if (status) onAllocations(status.edges.filter(isReachable).reduce((all, edge) => all + (edge.relay?.allocations ?? 0), 0));
      const parts = !status ? [el('p', {class: 'soft'}, t('edges.failed'))] : reading.lastKnown ? [el('p', {}, unknownBadge())] : render(status);
      // The status contains timers, so the rendered text decides whether anything has changed.
      fillIfChanged(body, parts.map((part) => part.textContent), () => parts);
    }
    setTimeout(update, POLL_MILLIS);
  }

  update();
  return card;
}

/** @param {EdgeStatus} status */
function render({edges, published, unresponsiveNodes}) {
  const columns = [{name: t('name')}, {name: t('edge.tunnels')}, {name: t('edge.public'), lesser: true}, {name: t('edge.relay')}, {name: t('edge.clients'), number: true}];
  return [
    table(t('edges'), columns, edges.map((edge) => [
      el('span', {}, edge.name, ' ', edge.site && el('bdi', {class: 'badge rest'}, edge.site), ' ', edge.draining && el('span', {class: 'badge rest'}, t('role.draining'))),
      tunnels(edge, unresponsiveNodes), el('bdi', {class: 'mono'}, edge.publicAddress ?? '–'), relay(edge), formatNumber(edge.clients)])),
    ...edges.flatMap((edge) => edge.tunnels.filter((tunnel) => !tunnel.up && tunnel.lastError).map((tunnel) =>
      el('p', {class: 'small'}, el('b', {}, t('edge.tunnel', {node: tunnel.node, edge: edge.name})), ' ', english(tunnel.lastError ?? '')))),
    published.length ? publishedNames(published) : el('p', {class: 'sign care small'}, t('edge.names.none'))];
}

/**
 * Lists the names that the edges publish, with the state of each certificate.
 * @param {EdgeStatus['published']} published
 */
export const publishedNames = (published) => table(t('edge.names'), [{name: t('edge.names')}, {name: t('edge.certificate')}],
  published.map((each) => [el('bdi', {class: 'mono'}, each.name), certificate(each)]));

/**
 * @param {Edge} edge
 * @param {string[]} unresponsive the nodes whose tunnels are unknown
 */
function tunnels(edge, unresponsive) {
  const up = edge.tunnels.filter((tunnel) => tunnel.up).length;
  const total = new Set([...edge.tunnels.map((tunnel) => tunnel.node), ...unresponsive]).size;
  return statusBadge(up === 0 ? 'stop' : up < total ? 'care' : 'well', t('edge.tunnels.up', {up, total}));
}

/** @param {Edge} edge */
const isReachable = (edge) => edge.tunnels.some((tunnel) => tunnel.up);

/** @param {Edge} edge */
function relay(edge) {
  if (!edge.relay || !isReachable(edge)) return '–';
  return edge.relay.running ? t('edge.relay.allocations', {count: formatNumber(edge.relay.allocations)}) : statusBadge('stop', t('edge.relay.stopped'));
}

/** @param {EdgeStatus['published'][number]} name */
function certificate({selfSigned, expires}) {
  if (!expires) return '–';
  if (Date.parse(expires) < Date.now()) return statusBadge('stop', t('edge.certificate.expired'));
  return selfSigned ? statusBadge('care', t('edge.certificate.self-signed')) : t('edge.certificate.until', {date: formatDate(expires)});
}
