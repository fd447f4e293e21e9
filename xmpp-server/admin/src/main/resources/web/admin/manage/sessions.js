// The page for the connections on all nodes, and the refused logins.
import {el} from '../../shared/dom.js';
import {emptyState, statusBadge} from '../../shared/components.js';
import {t} from '../../shared/i18n.js';
import {refusalsCard} from './refusals.js';
import {confirmAndRun} from './ui/dialogs.js';
import {card, forAdmins, identifier, showPage, time} from './ui/layout.js';
import {pagedList, pageOf} from './ui/paged-list.js';
import {rowAction} from './ui/table.js';

/**
 * @typedef {object} Session
 * @property {string} jid
 * @property {boolean} callBridge
 * @property {'session' | 'away' | 'active' | 'stand-by'} state
 * @property {string} node
 * @property {string} [address] absent if the node did not respond
 * @property {boolean} [tls]
 * @property {string} [since]
 */

const STATUS_ICONS = /** @type {const} */ ({session: 'well', away: 'care', active: 'well', 'stand-by': 'rest'});

/** @param {import('./ui/layout.js').View} view */
export function show(view) {
  const list = pagedList({
    signal: view.signal, params: view.params, byCursor: true, pollMillis: 5000, live: true,
    filters: [{name: 'part', label: t('sessions.search')}],
    load: async ({filters, limit, after}, query) => pageOf(await query('xmpp sessions', {...filters, limit, after}), 'sessions'),
    table: {label: t('nav.sessions'), actions, columns: [
      {name: t('address'), cell: (session) => identifier(session.jid)},
      {name: t('state'), cell: state},
      {name: t('node'), cell: (session) => session.node},
      {name: t('client-address'), cell: (session) => session.address && identifier(session.address)},
      {name: t('encryption'), cell: ({tls}) => (tls === undefined ? null : tls ? 'TLS' : statusBadge('care', t('session.plain')))},
      {name: t('since'), cell: (session) => time(session.since)}]},
    empty: () => emptyState(t('sessions.none'), el('span', {}, t('sessions.none.why')))});

  /**
   * @param {Session} session
   * @returns {import('./ui/layout.js').Part[]}
   */
  function actions({jid, callBridge}) {
    return forAdmins(!callBridge && rowAction('disconnect', t('session.end'), jid, () => disconnect(jid).then(list.refresh)));
  }

  showPage(view, {title: t('nav.sessions'), lead: t('sessions.lead')},
    card('', list.element), refusalsCard(t('sessions.refused'), 'xmpp refusals', view.signal));
}

/** @param {Session} session */
const state = (session) => (session.address === undefined ? statusBadge('rest', t('unknown')) : statusBadge(STATUS_ICONS[session.state], t(`session.${session.state}`)));

/** @param {string} jid */
const disconnect = (jid) => confirmAndRun({title: t('session.end.title', {name: jid}), effect: t('session.end.effect'), submit: t('session.end'),
  success: t('session.end.done')}, 'xmpp user disconnect', {jid});
