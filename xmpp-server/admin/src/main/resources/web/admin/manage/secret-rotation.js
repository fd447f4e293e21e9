// Rotates the secret of a call bridge or a gateway: both secrets are valid until the operator retires the old one.
import {el} from '../../shared/dom.js';
import {copyableText, statusBadge} from '../../shared/components.js';
import {t} from '../../shared/i18n.js';
import {execute} from '../api.js';
import {formDialog} from './ui/dialogs.js';
import {checkbox} from './ui/fields.js';
import {identifier} from './ui/layout.js';
import {loader} from './ui/loader.js';
import {rowAction} from './ui/table.js';

/**
 * @typedef {'xmpp callbridge' | 'xmpp component'} Family the first words of the commands
 * @typedef {{host: string, instance?: string}} SecretUser
 */

/** @param {{oldFingerprint?: string}} component */
export const rotationBadge = ({oldFingerprint}) => oldFingerprint && el('div', {}, statusBadge('care', t('rotation.running')));

/**
 * Returns the button for the next step of a rotation.
 * @param {Family} family
 * @param {string} name
 * @param {{oldFingerprint?: string}} component
 * @param {() => unknown} done
 */
export const rotationAction = (family, name, {oldFingerprint}, done) =>
  rowAction('rotate', t(oldFingerprint ? 'rotation.retire' : 'rotation.start'), name, () => (oldFingerprint ? retire : rotate)(family, name).then(done));

/**
 * @param {Family} family
 * @param {string} name
 */
const rotate = (family, name) => formDialog({title: t('rotation.start.title', {name}), submit: t('rotation.start'), success: t('rotation.start.done'),
  parts: [el('p', {}, t('rotation.start.effect'))], run: () => execute(`${family} rotate-secret`, {name}),
  renderResult: ({secret}) => [copyableText(secret), el('p', {}, t('rotation.next'))]});

/**
 * @param {Family} family
 * @param {string} name
 */
function retire(family, name) {
  const closed = new AbortController(), force = checkbox(t('rotation.retire.force'));
  const users = loader({signal: closed.signal, load: (query) => query('xmpp callbridge status', {name}), render: ({bridges}) =>
    describeUsers(bridges.flatMap((/** @type {{rotation?: {users: SecretUser[]}}} */ {rotation}) => rotation?.users ?? []))});
  return formDialog({title: t('rotation.retire.title', {name}), submit: t('rotation.retire'), success: t('rotation.retire.done'), danger: true,
    parts: [users.element, force.element], run: () => execute(`${family} retire-secret`, {name, force: force.input.checked})}).finally(() => closed.abort());
}

/** @param {SecretUser[]} users */
const describeUsers = (users) => (users.length
  ? [el('p', {class: 'sign care'}, t('rotation.users')), el('ul', {}, ...users.map(({host, instance}) => el('li', {}, identifier(instance ? `${instance} (${host})` : host))))]
  : [el('p', {}, t('rotation.users.none'))]);
