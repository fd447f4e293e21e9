// The page for the cluster's nodes, on which an operator drains the node that serves it.
import {el} from '../../shared/dom.js';
import {statusBadge} from '../../shared/components.js';
import {formatNumber, t} from '../../shared/i18n.js';
import {execute} from '../api.js';
import {isServing} from '../dashboard/verdict.js';
import {consoleOf} from '../other-consoles.js';
import {formDialog, runNow} from './ui/dialogs.js';
import {checkbox} from './ui/fields.js';
import {button, card, facts, forAdmins, identifier, showPage} from './ui/layout.js';
import {loader} from './ui/loader.js';
import {recordTable} from './ui/table.js';

/**
 * @typedef {import('../api-types.js').Peer} Peer
 * @typedef {{node: string, draining: boolean, empty: boolean, sessions: number, callBridges: number, allocations: number,
 *   unmoved: {description: string}[]}} OwnNode `node status`
 */

const POLL_MILLIS = 2000;

/** @param {import('./ui/layout.js').View} view */
export function show(view) {
  const own = loader({signal: view.signal, pollMillis: POLL_MILLIS, load: (query) => query('node status'), render: ownCard});
  const members = loader({signal: view.signal, pollMillis: POLL_MILLIS, load: loadMembers, render: (rows) => [memberTable(rows)]});

  /**
   * @param {OwnNode} node
   * @returns {import('./ui/layout.js').Part[]}
   */
  function ownCard({node: name, draining, empty, sessions, callBridges, allocations, unmoved}) {
    const state = !draining ? statusBadge('rest', t('node.not-draining')) : statusBadge('care', t(empty && unmoved.length === 0 ? 'node.empty' : 'role.draining'));
    const toggle = button(t(draining ? 'node.undrain' : 'node.drain', {name}), async () => {
      await (draining ? runNow(t('node.undrain.done', {name}), 'node undrain') : drain(name));
      await Promise.all([own.refresh(), members.refresh()]);
    });
    toggle.id = 'drain';
    return [card(t('node.own', {name}),
      facts([t('state'), state], [t('nav.sessions'), formatNumber(sessions)], [t('nav.bridges'), formatNumber(callBridges)], [t('node.relayed'), formatNumber(allocations)]),
      ...unmoved.map(({description}) => el('p', {lang: 'en', dir: 'ltr'}, description)),
      ...forAdmins(el('div', {class: 'actions'}, toggle)))];
  }

  showPage(view, {title: t('nav.nodes'), lead: t('nodes.lead')}, own.element, card(t('nodes.members'), members.element));
}

/** @param {import('../api.js').Query} query */
async function loadMembers(query) {
  /** @type {import('../api-types.js').Status} */
  const status = await query('xmpp cluster status');
  return status.peers.map((peer) => {
    const isSelf = peer.id === status.self;
    return {name: peer.name, address: peer.witness ? peer.cluster : peer.client, role: roleOf(peer, isSelf, isServing({status})),
      page: isSelf || peer.witness ? '' : `${consoleOf(peer)}#/nodes`};
  });
}

/**
 * @param {Peer} peer
 * @param {boolean} isSelf
 * @param {boolean} hasQuorum
 */
function roleOf({up, voting, draining, leader, witness}, isSelf, hasQuorum) {
  if (!up && !isSelf) return 'lost';
  return !hasQuorum ? 'alone' : !voting ? 'joining' : draining ? 'draining' : leader ? 'leader' : witness ? 'witness' : 'follower';
}

/** @param {Awaited<ReturnType<typeof loadMembers>>} rows */
const memberTable = (rows) => recordTable({label: t('nodes.members'), columns: [
  {name: t('name'), cell: ({name}) => name},
  {name: t('state'), cell: ({role}) => statusBadge(['lost', 'alone'].includes(role) ? 'stop' : ['joining', 'draining'].includes(role) ? 'care' : 'well', t(`role.${role}`))},
  {name: t('address'), cell: ({address}) => identifier(address)}],
actions: ({name, page}) => [page && el('a', {class: 'row-action', href: page}, t('node.open', {name}))]}, rows);

/** @param {string} name */
function drain(name) {
  const force = checkbox(t('node.drain.force'));
  return formDialog({title: t('node.drain.title', {name}), submit: t('node.drain', {name}), success: t('node.drain.done', {name}), danger: true, force,
    parts: [el('p', {}, t('node.drain.effect')), force.element], run: () => execute('node drain', {force: force.input.checked})});
}
