// The page for federation: the links with other servers, and the servers that were refused.
import {el} from '../../shared/dom.js';
import {commandLine, emptyState, english, statusBadge} from '../../shared/components.js';
import {formatList, t} from '../../shared/i18n.js';
import {outcomeBadge} from './probe-result.js';
import {detailsDialog} from './ui/dialogs.js';
import {card, facts, identifier, showPage, time} from './ui/layout.js';
import {loader} from './ui/loader.js';
import {pagedList, slice} from './ui/paged-list.js';
import {recordTable, rowAction} from './ui/table.js';

/**
 * @typedef {object} Link
 * @property {string} node
 * @property {string} local
 * @property {string} remote
 * @property {'in' | 'out' | 'both'} direction
 * @property {'up' | 'idle' | 'connecting' | 'down'} state
 * @property {string} authentication empty unless the link is up
 * @property {string} since empty unless the link is up
 * @property {number} sent
 * @property {number} received
 * @property {number} queued
 * @property {string} problem
 */
/** @typedef {{node: string, remote: string, reason: string}} Refusal */

const POLL_MILLIS = 5000;

/** @param {import('./ui/layout.js').View} view */
export function show(view) {
  const {signal, params} = view;
  const links = pagedList({
    signal, params, pollMillis: POLL_MILLIS, load: loadLinks, live: true,
    filters: [{name: 'domain', label: t('federation.search')}],
    table: {label: t('federation.links'), actions: (link) => [rowAction('test', t('test'), link.remote, () => test(link))], columns: [
      {name: t('federation.remote'), cell: (link) => identifier(link.remote)},
      {name: t('federation.local'), cell: (link) => identifier(link.local)},
      {name: t('federation.direction'), cell: (link) => t(`federation.direction.${link.direction}`)},
      {name: t('state'), cell: state},
      {name: t('node'), cell: (link) => link.node},
      {name: t('since'), cell: (link) => time(link.since)},
      {name: t('federation.stanzas'), cell: ({sent, received, queued}) => identifier(`${sent} / ${received} / ${queued}`)}]},
    empty: () => emptyState(t('federation.none'))});

  showPage(view, {title: t('nav.federation'), lead: t('federation.lead')},
    card('', loader({signal, load: (query) => query('xmpp federation'), render: settings}).element),
    card(t('federation.links'), links.element),
    card(t('federation.refused'), loader({signal, pollMillis: POLL_MILLIS, load: (query) => query('xmpp federation links'), render: refusals}).element));
}

/**
 * @param {import('./ui/paged-list.js').PageRequest} request
 * @param {import('../api.js').Query} query
 */
async function loadLinks(request, query) {
  const result = await query('xmpp federation links');
  const wanted = (request.filters.domain ?? '').toLowerCase();
  return slice(/** @type {Link[]} */ (result.links).filter((link) => link.remote.includes(wanted)), request);
}

/**
 * @param {{mode: string, rules: {allowed: boolean}[]}} policy
 * @param {boolean} isCurrent
 */
const settings = ({mode, rules}, isCurrent) => [
  facts([t('federation.mode'), t(`federation.mode.${mode}`)],
    [t('federation.allowed'), String(rules.filter((rule) => rule.allowed).length)],
    [t('federation.denied'), String(rules.filter((rule) => !rule.allowed).length)]),
  ...(mode === 'off' && isCurrent ? [el('p', {}, t('federation.setup')), commandLine('xmpp federation mode allow-list')] : [])];

/** @param {Link} link */
function state(link) {
  const tone = link.state === 'up' ? 'well' : link.state === 'down' ? 'stop' : 'rest';
  const detail = link.problem || link.authentication;
  return el('div', {}, statusBadge(tone, t(`federation.state.${link.state}`)), detail && el('div', {class: 'detail'}, english(detail)));
}

/** @param {{refusals: Refusal[], silentNodes: string[]}} result */
const refusals = (result) => [
  result.refusals.length === 0 ? el('p', {class: 'soft'}, t('no-entries')) : recordTable({label: t('federation.refused'), columns: [
    {name: t('federation.remote'), cell: (/** @type {Refusal} */ refusal) => identifier(refusal.remote)},
    {name: t('node'), cell: (refusal) => refusal.node},
    {name: t('reason'), cell: (refusal) => english(refusal.reason)}]}, result.refusals),
  result.silentNodes.length > 0 && el('p', {class: 'small'}, t('federation.silent', {nodes: formatList(result.silentNodes)}))];

/** @param {Link} link */
const test = ({remote, local}) => detailsDialog(t('test.title', {name: remote}), (query) => query('probe server', {domain: remote, from: local}), (result) => [
  el('div', {role: 'status'}, outcomeBadge(result.success)),
  recordTable({label: remote, columns: [
    {name: t('result'), cell: (/** @type {{success: boolean, description: string}} */ step) => outcomeBadge(step.success)},
    {name: t('details'), cell: (step) => english(step.description)}]}, result.steps),
  result.remedy && el('p', {}, english(result.remedy))], t('test.not-run'));
