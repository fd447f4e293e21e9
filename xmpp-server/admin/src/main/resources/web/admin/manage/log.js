// The page for the recent log lines of all nodes.
import {el, fill} from '../../shared/dom.js';
import {emptyState, english, statusBadge} from '../../shared/components.js';
import {formatLogTime, t} from '../../shared/i18n.js';
import {button, card, identifier, showPage, silentNodes} from './ui/layout.js';
import {pagedList, slice} from './ui/paged-list.js';

/** @typedef {import('../api-types.js').LogLine} LogLine */

/** @param {import('./ui/layout.js').View} view */
export function show(view) {
  /** @type {LogLine[] | null} The lines stay the same while the user reads and pages, until a refresh. */
  let lines = null;
  const missing = el('div', {class: 'stack'});
  const list = pagedList({
    signal: view.signal, params: view.params, limit: 50,
    filters: [{name: 'search', label: t('log.search')}, {name: 'level', label: t('log.level'), options: [['', t('log.all')], ['warn', t('log.warnings')]]}],
    load: async (request, query) => {
      if (!lines) {
        const result = await query('xmpp log');
        fill(missing, silentNodes(result.unresponsive));
        lines = /** @type {LogLine[]} */ (result.lines);
      }
      const {search = '', level} = request.filters;
      return slice(lines.filter((line) => (!level || ['warn', 'error'].includes(line.level))
        && `${line.node} ${line.source} ${line.message}`.toLowerCase().includes(search.toLowerCase())), request);
    },
    table: {label: t('nav.log'), columns: [
      {name: t('time'), cell: ({at}) => el('time', {class: 'log-time', datetime: at, title: at}, identifier(formatLogTime(at)))},
      {name: t('node'), cell: (line) => line.node},
      {name: t('log.level'), cell: ({level}) => (level === 'error' ? statusBadge('stop', level) : level === 'warn' ? statusBadge('care', level) : level)},
      {name: t('log.message'), cell: (line) => el('span', {class: 'log-message'}, english(line.message))}]},
    empty: () => emptyState(t('no-entries'))});
  const refresh = () => {
    lines = null;
    return list.refresh();
  };
  showPage(view, {title: t('nav.log'), lead: t('log.lead'), actions: [el('a', {class: 'button', href: '#/do/syslog/search'}, t('log.older')), button(t('refresh'), refresh)]},
    card('', missing, list.element));
}
