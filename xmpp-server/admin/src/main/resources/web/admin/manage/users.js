// The page for XMPP users: search, add, disable, reset a password, and delete.
import {el} from '../../shared/dom.js';
import {emptyState, statusBadge} from '../../shared/components.js';
import {formatNumber, formatTime, t} from '../../shared/i18n.js';
import {execute, read} from '../api.js';
import {ownAccountWarning} from '../own-account.js';
import {createResetLink} from './links.js';
import {confirmAndRun, formDialog, runNow} from './ui/dialogs.js';
import {checkbox, passwordField, textField} from './ui/fields.js';
import {button, card, forAdmins, identifier, showPage} from './ui/layout.js';
import {pagedList, pageOf} from './ui/paged-list.js';
import {rowAction} from './ui/table.js';

/** @typedef {{jid: string, admin: boolean, disabled?: boolean, guestUntil?: string, sessions?: number}} User */

/** @param {import('./ui/layout.js').View} view */
export function show(view) {
  const list = pagedList({
    signal: view.signal, params: view.params, pollMillis: 10_000,
    filters: [{name: 'search', label: t('users.search')},
      {name: 'only', label: t('users.filter'),
        options: [['', t('nav.users')], ['admin', t('users.admins')], ['disabled', t('users.disabled')], ['guest', t('guests')], ['all', t('users.all')]]}],
    // Every admission of a guest creates an account, so guests are listed only on request.
    load: async ({filters, offset, limit}, query) => pageOf(await query('xmpp user list', {only: 'permanent', ...filters, offset, limit}), 'users'),
    table: {label: t('nav.users'), actions, columns: [
      {name: t('address'), cell: (user) => identifier(user.jid)},
      {name: t('role'), cell: role},
      {name: t('state'), cell: (user) => (user.disabled ? statusBadge('stop', t('user.disabled')) : statusBadge('well', t('user.enabled')))},
      {name: t('nav.sessions'), live: true, cell: sessions},
      {name: t('events'), cell: ({jid}) => pageLink('events', t('events.show'), jid)},
      {name: t('access'), cell: ({jid}) => pageLink('access', t('access.show'), jid)}]},
    empty: () => emptyState(t('users.none'), el('span', {}, t('users.none.why')))});

  /**
   * @param {User} user
   * @returns {import('./ui/layout.js').Part[]}
   */
  function actions({jid, admin, disabled}) {
    /** @type {(id: string, label: string, run: (jid: string) => Promise<unknown>) => HTMLElement} */
    const action = (id, label, run) => rowAction(id, label, jid, () => run(jid).then(list.refresh));
    return forAdmins(
      action('password', t('user.reset'), resetPassword),
      action('link', t('link.reset'), createResetLink),
      action('role', t('user.role'), () => changeRole(jid, admin)),
      disabled ? action('access', t('enable'), enable) : action('access', t('disable'), disable),
      action('delete', t('delete'), remove));
  }

  async function add() {
    const jid = await addUser();
    if (jid) await list.search(jid);
  }

  showPage(view, {title: t('nav.users'), lead: t('users.lead'),
    actions: [el('a', {class: 'button', href: '#/users/groups'}, t('groups')), el('a', {class: 'button', href: '#/users/links'}, t('links')),
      ...forAdmins(el('a', {class: 'button', href: '#/users/import'}, t('import')), button(t('user.add'), add, 'main'))]},
  card('', list.element));
}

/** @param {User} user */
function role({admin, guestUntil}) {
  if (admin) return el('b', {}, t('user.admin'));
  return guestUntil ? t('user.guest', {time: formatTime(guestUntil)}) : t('user.regular');
}

/** @param {User} user */
const sessions = ({jid, sessions: count}) => (count
  ? el('a', {id: `sessions-${encodeURIComponent(jid)}`, href: `#/sessions?part=${encodeURIComponent(`${jid}/`)}`}, t('user.online', {count: formatNumber(count)}))
  : null);

/**
 * Links to a page about one user.
 * @param {string} page
 * @param {string} label
 * @param {string} jid
 */
const pageLink = (page, label, jid) =>
  el('a', {id: `${page}-page-${encodeURIComponent(jid)}`, href: `#/users/${page}?jid=${encodeURIComponent(jid)}`, 'aria-label': `${label}: ${jid}`}, label);

/** Returns the new user's JID, or nothing if the administrator cancelled. */
async function addUser() {
  const address = textField(t('address'), {required: true}, t('user.address.hint'));
  const password = passwordField(t('login.password'));
  const admin = checkbox(t('user.admin.grant'));
  let jid = '';
  const added = await formDialog({title: t('user.add'), submit: t('add'), success: t('user.added'),
    parts: [address.element, password.element, admin.element],
    run: async () => {
      jid = address.input.value.trim();
      if (!jid.includes('@')) jid += `@${(await read((query) => query('xmpp'))).data.domain ?? 'example.com'}`;
      return execute('xmpp user add', {jid, password: password.input.value, admin: admin.input.checked});
    }});
  return added && jid;
}

/** @param {string} jid */
function resetPassword(jid) {
  const password = passwordField(t('password.new'));
  return formDialog({title: t('user.reset.title', {name: jid}), submit: t('user.reset'), success: t('user.reset.done'),
    parts: [password.element, el('p', {class: 'small soft'}, t('user.reset.effect')), ownAccountWarning(jid)],
    run: () => execute('xmpp user passwd', {jid, password: password.input.value})});
}

/**
 * @param {string} jid
 * @param {boolean} isAdmin
 */
function changeRole(jid, isAdmin) {
  const admin = checkbox(t('user.admin.grant'), isAdmin);
  return formDialog({title: t('user.role.title', {name: jid}), submit: t('save'), success: t('saved'), parts: [admin.element, ownAccountWarning(jid)],
    run: () => execute(admin.input.checked ? 'xmpp admin add' : 'xmpp admin del', {jid})});
}

/** @param {string} jid */
const enable = (jid) => runNow(t('user.enable.done', {name: jid}), 'xmpp user enable', {jid});

/** @param {string} jid */
const disable = (jid) => confirmAndRun({title: t('disable.title', {name: jid}), effect: t('user.disable.effect'), submit: t('disable'),
  success: t('user.disable.done', {name: jid})}, 'xmpp user disable', {jid});

/** @param {string} jid */
const remove = (jid) => confirmAndRun({title: t('delete.title', {name: jid}), effect: t('effect.xmpp user del', {name: jid}), submit: t('delete'),
  success: t('deleted', {name: jid}), confirmName: jid}, 'xmpp user del', {jid});
