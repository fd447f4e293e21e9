// The page for the users' spam reports, and for the setting that refuses messages from strangers.
import {el} from '../../shared/dom.js';
import {emptyState} from '../../shared/components.js';
import {formatNumber, t} from '../../shared/i18n.js';
import {execute} from '../api.js';
import {confirmAndRun, detailsDialog, formDialog} from './ui/dialogs.js';
import {selectField} from './ui/fields.js';
import {button, card, facts, forAdmins, identifier, showPage, time} from './ui/layout.js';
import {loader} from './ui/loader.js';
import {pagedList, pageOf} from './ui/paged-list.js';
import {rowAction} from './ui/table.js';

/** @typedef {{id: string, time: string, reported: string, reporter: string, reason: string, reporters: number, account: boolean}} Report */

const POLICIES = ['everyone', 'local', 'nobody'];

/** @param {import('./ui/layout.js').View} view */
export function show(view) {
  const list = pagedList({
    signal: view.signal, params: view.params,
    filters: [{name: 'search', label: t('spam.search')}],
    load: async ({filters, offset, limit}, query) => pageOf(await query('xmpp spam list', {...filters, offset, limit}), 'reports'),
    table: {label: t('spam.reports'), actions, columns: [
      {name: t('spam.reported'), cell: (report) => identifier(report.reported)},
      {name: t('spam.reporter'), cell: (report) => identifier(report.reporter)},
      {name: t('reason'), cell: (report) => t(`spam.reason.${report.reason}`)},
      {name: t('time'), cell: (report) => time(report.time)},
      {name: t('spam.reporters'), number: true, cell: (report) => formatNumber(report.reporters)}]},
    empty: () => emptyState(t('spam.none'), el('span', {}, t('spam.none.why')))});

  const strangers = loader({signal: view.signal, load: (query) => query('xmpp spam strangers'),
    render: ({allowed}) => [el('p', {}, t(`spam.strangers.${allowed}`)), el('p', {class: 'soft small'}, t('spam.strangers.who')),
      ...forAdmins(el('div', {}, button(t('spam.strangers.change'), () => changeAndRefresh(allowed))))]});

  /**
   * @param {string} current
   * @returns {Promise<void>}
   */
  function changeAndRefresh(current) {
    return changePolicy(current).then(strangers.refresh);
  }

  /**
   * The details contain private messages, which a read-only account may not see.
   * @param {Report} report
   * @returns {import('./ui/layout.js').Part[]}
   */
  function actions({id, reported, reporter, account}) {
    const subject = t('spam.subject', {reported, reporter});
    return forAdmins(
      rowAction('details', t('details'), subject, () => detailsDialog(t('spam.report'), () => execute('xmpp spam show', {id}), details)),
      account && rowAction('access', t('disable'), subject, () => confirmAndRun({title: t('disable.title', {name: reported}),
        effect: t('user.disable.effect'), submit: t('disable'), success: t('user.disable.done', {name: reported})}, 'xmpp user disable', {jid: reported})),
      rowAction('delete', t('delete'), subject, () => confirmAndRun({title: t('spam.delete.title'), effect: t('spam.delete.effect'),
        submit: t('delete'), success: t('spam.deleted')}, 'xmpp spam del', {report: id}).then(list.refresh)));
  }

  showPage(view, {title: t('nav.spam'), lead: t('spam.lead'), actions: [button(t('refresh'), list.refresh)]},
    card(t('spam.reports'), list.element), card(t('spam.strangers'), strangers.element));
}

/** @param {Report & {comment: string, message: string}} report */
function details(report) {
  /** @type {(label: string, text: string, none: string) => HTMLElement[]} */
  const quotation = (label, text, none) =>
    [el('h3', {}, label), text ? el('blockquote', {class: 'reported-text', dir: 'auto'}, text) : el('p', {class: 'soft'}, none)];
  return [
    facts([t('spam.reported'), identifier(report.reported)], [t('spam.reporter'), identifier(report.reporter)],
      [t('reason'), t(`spam.reason.${report.reason}`)], [t('time'), time(report.time)]),
    ...quotation(t('spam.comment'), report.comment, t('spam.comment.none')),
    ...quotation(t('spam.message'), report.message, t('spam.message.none'))];
}

/** @param {string} current */
function changePolicy(current) {
  const who = selectField(t('spam.strangers.allowed'), POLICIES.map((policy) => [policy, t(`spam.strangers.option.${policy}`)]));
  who.input.value = current;
  return formDialog({title: t('spam.strangers'), submit: t('spam.strangers.save'), success: t('spam.strangers.saved'), parts: [who.element],
    run: () => execute('xmpp spam strangers allow', {who: who.input.value})});
}
