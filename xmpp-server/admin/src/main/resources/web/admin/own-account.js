// Warns an administrator before a change that ends the administrator's own login.
import {el} from '../shared/dom.js';
import {t} from '../shared/i18n.js';
import {ownAccount} from './api.js';

/** @param {unknown} account the address or the operator's name that a change concerns */
export const ownAccountWarning = (account) =>
  String(account).toLowerCase() === ownAccount && el('p', {class: 'notice care'}, el('span', {class: 'sign'}, t('own-account')));

/**
 * Returns that warning if the command changes the account that its fields name.
 * @param {string} command
 * @param {Record<string, unknown>} [fields]
 */
export const ownAccountWarningFor = (command, {jid, name} = {}) =>
  /^(xmpp (user (del|disable|revoke|passwd|end-access)|admin del)|user (del|role|passwd))$/.test(command) && ownAccountWarning(jid ?? name);
