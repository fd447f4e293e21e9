// Rotates the secret of a call bridge or a gateway: both secrets are valid until the operator retires the old one.
import {el} from '../../shared/dom.js';
import {copyableText, statusBadge} from '../../shared/components.js';
import {formatList, t} from '../../shared/i18n.js';
import {execute} from '../api.js';
import {formDialog} from './ui/dialogs.js';
import {checkbox} from './ui/fields.js';
import {loader} from './ui/loader.js';
import {rowAction} from './ui/table.js';

/**
 * @typedef {'xmpp callbridge' | 'xmpp component'} Family the first words of the commands
 * @typedef {{users: {host: string, instance?: string, node: string}[], unresponsive?: string[]}} Rotation
 */

const POLL_MILLIS = 2000;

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
  isShownOnce: true, renderResult: ({secret}) => [copyableText(secret), el('p', {}, t('rotation.next'))]});

/**
 * @param {Family} family
 * @param {string} name
 */
function retire(family, name) {
  const closed = new AbortController(), force = checkbox(t('rotation.retire.force'));
  const users = loader({signal: closed.signal, pollMillis: POLL_MILLIS, live: true, render: describeUsers,
    load: async (query) => /** @type {Rotation} */ ((await query('xmpp callbridge status', {name})).bridges[0]?.rotation ?? {users: []})});
  return formDialog({title: t('rotation.retire.title', {name}), submit: t('rotation.retire'), success: t('rotation.retire.done'), danger: true, force,
    parts: [users.element, force.element], run: () => execute(`${family} retire-secret`, {name, force: force.input.checked})}).finally(() => closed.abort());
}

/** @param {Rotation} rotation */
const describeUsers = ({users, unresponsive = []}) => [
  users.length > 0 && el('p', {class: 'sign care'}, t('rotation.users')),
  users.length > 0 && el('ul', {}, ...users.map(({host, instance, node}) =>
    el('li', {}, t('rotation.user', {program: instance ? `${instance} (${host})` : host, node})))),
  unresponsive.length > 0 ? el('p', {class: 'sign care'}, t('rotation.users.unknown', {nodes: formatList(unresponsive)}))
    : !users.length && el('p', {}, t('rotation.users.none'))];
