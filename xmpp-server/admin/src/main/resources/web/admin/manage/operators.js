// The page for operator accounts: add, change the role or the password, and delete.
import {el} from '../../shared/dom.js';
import {emptyState} from '../../shared/components.js';
import {t} from '../../shared/i18n.js';
import {execute} from '../api.js';
import {ownAccountWarning} from '../own-account.js';
import {confirmAndRun, formDialog} from './ui/dialogs.js';
import {passwordField, selectField, textField} from './ui/fields.js';
import {button, card, forAdmins, identifier, showPage} from './ui/layout.js';
import {pagedList, slice} from './ui/paged-list.js';
import {rowAction} from './ui/table.js';

/** @typedef {{name: string, role: string}} Operator */

/** The weakest role comes first, and is the default. */
const ROLES = ['audit', 'api', 'admin'];

/** @param {import('./ui/layout.js').View} view */
export function show(view) {
  const list = pagedList({
    signal: view.signal, params: view.params, load,
    table: {label: t('nav.operators'), actions, columns: [
      {name: t('name'), cell: ({name}) => identifier(name)}, {name: t('role'), cell: ({role}) => t(`operator.role.${role}`)}]},
    empty: () => emptyState(t('operators.none'))});

  /**
   * @param {Operator} operator
   * @returns {import('./ui/layout.js').Part[]}
   */
  function actions(operator) {
    const {name} = operator;
    return forAdmins(
      rowAction('password', t('user.reset'), name, () => resetPassword(name).then(list.refresh)),
      rowAction('role', t('user.role'), name, () => changeRole(operator).then(list.refresh)),
      rowAction('delete', t('delete'), name, () => remove(name).then(list.refresh)));
  }

  showPage(view, {title: t('nav.operators'), lead: t('operators.lead'),
    actions: [el('a', {class: 'button', href: '#/users?only=admin'}, t('operators.users')), ...forAdmins(button(t('operator.add'), () => add().then(list.refresh), 'main'))]},
  card('', list.element));
}

/**
 * @param {import('./ui/paged-list.js').PageRequest} request
 * @param {import('../api.js').Query} query
 */
async function load(request, query) {
  const result = await query('user list');
  return slice(/** @type {Operator[]} */ (result.users), request);
}

const roleField = () => selectField(t('role'), ROLES.map((role) => [role, t(`operator.role.${role}`)]));

function add() {
  const name = textField(t('name'), {required: true}), password = passwordField(t('login.password')), role = roleField();
  return formDialog({title: t('operator.add'), submit: t('add'), success: t('operator.added'), parts: [name.element, password.element, role.element],
    run: () => execute('user add', {name: name.input.value.trim(), value: role.input.value, password: password.input.value})});
}

/** @param {string} name */
function resetPassword(name) {
  const password = passwordField(t('password.new'));
  return formDialog({title: t('user.reset.title', {name}), submit: t('user.reset'), success: t('user.reset.done'),
    parts: [password.element, el('p', {class: 'small soft'}, t('operator.change.effect')), ownAccountWarning(name)],
    run: () => execute('user passwd', {name, password: password.input.value})});
}

/** @param {Operator} operator */
function changeRole({name, role: current}) {
  const role = roleField();
  role.input.value = current;
  return formDialog({title: t('user.role.title', {name}), submit: t('save'), success: t('saved'),
    parts: [role.element, el('p', {class: 'small soft'}, t('operator.change.effect')), ownAccountWarning(name)],
    run: () => execute('user role', {name, value: role.input.value})});
}

/** @param {string} name */
const remove = (name) => confirmAndRun({title: t('delete.title', {name}), effect: t('operator.delete.effect'), submit: t('delete'),
  success: t('deleted', {name}), confirmName: name}, 'user del', {name});
