// The page that shows everything through which one user has access, and ends it.
import {el} from '../../shared/dom.js';
import {statusBadge} from '../../shared/components.js';
import {t} from '../../shared/i18n.js';
import {execute} from '../api.js';
import {ownAccountWarning} from '../own-account.js';
import {formDialog} from './ui/dialogs.js';
import {checkbox} from './ui/fields.js';
import {button, card, forAdmins, identifier, showPage} from './ui/layout.js';
import {loader} from './ui/loader.js';
import {recordTable} from './ui/table.js';

/** @typedef {{kind: string, name: string, detail: string}} Grant */

/** @param {import('./ui/layout.js').View} view */
export function show(view) {
  const jid = view.params.get('jid');
  if (!jid) {
    location.replace('#/users');
    return;
  }
  const overview = loader({signal: view.signal, load: (query) => query('xmpp user access', {jid}),
    render: ({disabled, grants}) => [
      el('p', {}, identifier(jid), ' ', disabled ? statusBadge('stop', t('user.disabled')) : statusBadge('well', t('user.enabled'))),
      grantTable(t('access'), grants)]});

  showPage(view, {title: t('access'), lead: t('access.lead'),
    actions: forAdmins(button(t('access.end'), () => endAccess(jid).then(overview.refresh), 'danger'))}, card('', overview.element));
}

/**
 * @param {string} label
 * @param {Grant[]} grants
 */
const grantTable = (label, grants) => recordTable({label, columns: [
  {name: t('access.kind'), cell: (grant) => t(`access.kind.${grant.kind}`)},
  {name: t('name'), cell: (grant) => identifier(grant.name)},
  {name: t('access.detail'), cell: (grant) => (grant.detail ? el('bdi', {}, grant.detail) : null)}]}, grants);

/** @param {string} jid */
function endAccess(jid) {
  const keep = checkbox(t('access.keep'));
  return formDialog({title: t('access.end.title', {name: jid}), submit: t('access.end'), success: t('access.end.done'), danger: true, confirmName: jid,
    parts: [el('p', {}, t('access.end.effect')), ownAccountWarning(jid), keep.element],
    run: () => execute('xmpp user end-access', {jid, 'keep-memberships': keep.input.checked})});
}
