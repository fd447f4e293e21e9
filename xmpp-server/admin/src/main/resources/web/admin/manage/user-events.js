// The page for one user's logins, ended sessions, calls and returned stanzas on all nodes.
import {el} from '../../shared/dom.js';
import {emptyState, english} from '../../shared/components.js';
import {t} from '../../shared/i18n.js';
import {button, card, identifier, showPage, silentNodes, time} from './ui/layout.js';
import {loader} from './ui/loader.js';
import {pagedList, slice} from './ui/paged-list.js';

/** @typedef {{lines: import('../api-types.js').LogLine[], unresponsive?: string[], more?: boolean, expired?: boolean}} UserLog `xmpp log JID` */

/** @param {import('./ui/layout.js').View} view */
export function show(view) {
  const {signal, params} = view, jid = params.get('jid');
  if (!jid) {
    location.replace('#/users');
    return;
  }
  const events = loader({signal, load: (query) => /** @type {Promise<UserLog>} */ (query('xmpp log', {jid})),
    render: ({lines, unresponsive = [], more, expired}) => [
      silentNodes(unresponsive),
      (lines.length > 0 || !unresponsive.length) && eventList(lines, signal),
      expired && el('p', {class: 'soft'}, t('events.expired')),
      more && el('p', {}, el('a', {href: `#/do/xmpp/log?${new URLSearchParams({jid})}`}, t('events.older')))]});

  showPage(view, {title: t('events'), lead: t('events.lead'), actions: [el('a', {class: 'button', href: '#/users'}, t('import.back')), button(t('refresh'), events.refresh)]},
    card('', el('h2', {}, identifier(jid)), events.element));
}

/**
 * @param {UserLog['lines']} lines
 * @param {AbortSignal} signal
 */
const eventList = (lines, signal) => pagedList({
  signal, load: (request) => slice(lines, request),
  table: {label: t('events'), columns: [
    {name: t('time'), cell: ({at}) => time(at)},
    {name: t('node'), cell: ({node}) => node},
    {name: t('details'), cell: ({message}) => el('span', {class: 'log-message'}, english(message))}]},
  empty: () => emptyState(t('no-entries'))}).element;
