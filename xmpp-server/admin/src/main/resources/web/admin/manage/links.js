// The page for invitation and reset links: create, list and revoke.
import {el} from '../../shared/dom.js';
import {copyableText, emptyState} from '../../shared/components.js';
import {formatList, formatSeconds, formatTime, t} from '../../shared/i18n.js';
import {qrCode} from '../../shared/qr-code.js';
import {execute} from '../api.js';
import {confirmAndRun, formDialog} from './ui/dialogs.js';
import {selectField, textField} from './ui/fields.js';
import {button, card, forAdmins, identifier, showPage, time} from './ui/layout.js';
import {pagedList, pageOf} from './ui/paged-list.js';
import {rowAction} from './ui/table.js';

/** @typedef {{id: string, kind: string, jid?: string, inviter?: string, groups: string[], note: string, expires: string}} Link */

const SECONDS_PER_DAY = 86_400;

/** @param {import('./ui/layout.js').View} view */
export function show(view) {
  const list = pagedList({
    signal: view.signal, params: view.params, pollMillis: 10_000,
    filters: [{name: 'search', label: t('links.search')}],
    load: async ({filters, offset, limit}, query) => pageOf(await query('xmpp invite list', {...filters, offset, limit}), 'links'),
    table: {label: t('links'), actions, columns: [
      {name: t('address'), cell: ({jid, note}) => el('div', {}, jid ? identifier(jid) : t('link.anyone'), note && el('div', {class: 'detail'}, el('bdi', {}, note)))},
      {name: t('link.kind'), cell: ({kind}) => (kind === 'reset' ? t('password.new') : t(kind === 'contact' ? 'link.contact' : 'link.account'))},
      {name: t('groups'), cell: (link) => el('bdi', {}, formatList(link.groups))},
      {name: t('link.inviter'), cell: (link) => link.inviter && identifier(link.inviter)},
      {name: t('link.expires'), cell: (link) => time(link.expires)}]},
    empty: () => emptyState(t('links.none'), el('span', {}, t('links.none.why')))});

  /**
   * @param {Link} link
   * @returns {import('./ui/layout.js').Part[]}
   */
  function actions({id, jid}) {
    return forAdmins(rowAction('delete', t('link.revoke'), jid ?? id, () => confirmAndRun({title: t('link.revoke.title', {name: jid ?? id}),
      effect: t('link.revoke.effect'), submit: t('link.revoke'), success: t('link.revoked')}, 'xmpp invite revoke', {id}).then(list.refresh)));
  }

  showPage(view, {title: t('links'), lead: t('links.lead'), actions: forAdmins(button(t('link.add'), () => invite().then(list.refresh), 'main'))},
    card('', list.element));
}

/** @param {{link?: string, uri: string, qr?: string, expires: string}} created */
const showLink = ({link, uri, qr, expires}) =>
  [el('p', {}, t('link.once', {time: formatTime(expires)})), copyableText(link ?? uri), qr && qrCode(qr, t('link.qr'))];

function invite() {
  const address = textField(t('address'), {}, t('link.address.hint'));
  const groups = textField(t('groups'), {dir: 'auto'}, t('link.groups.hint'));
  const note = textField(t('link.note'), {dir: 'auto', maxlength: 200});
  const valid = selectField(t('link.valid'), [7, 1, 30].map((days) => [`${days}d`, formatSeconds(days * SECONDS_PER_DAY)]));
  const [jid, names, remark] = [address, groups, note].map(({input}) => () => input.value.trim() || undefined);
  return formDialog({title: t('link.add'), submit: t('link.create'), success: t('link.created'), renderResult: showLink, isShownOnce: true,
    parts: [address, groups, note, valid].map((field) => field.element),
    run: () => execute('xmpp invite add', {jid: jid(), groups: names(), note: remark(), valid: valid.input.value, qr: true})});
}

/** @param {string} jid */
export const createResetLink = (jid) => formDialog({title: t('user.reset.title', {name: jid}), submit: t('link.create'), success: t('link.created'),
  parts: [el('p', {}, t('link.reset.effect'))], renderResult: showLink, isShownOnce: true, run: () => execute('xmpp user reset', {jid, qr: true})});
