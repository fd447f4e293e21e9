// The setup checklist, which ends with a cluster that supports calls and tolerates a node failure.
import {el} from '../../shared/dom.js';
import {commandLine} from '../../shared/components.js';
import {t} from '../../shared/i18n.js';
import {readOnly} from '../api.js';

/**
 * @typedef {import('../api-types.js').DashboardData} DashboardData
 * @typedef {{name: string, command: string, done: boolean, page?: string}} Step `name` selects its texts; `command` is its console command
 */

const RECOMMENDED_NODES = 3;

/**
 * Returns all steps, or none if setup is complete or the user has read-only access.
 * @param {DashboardData} seen
 * @returns {Step[]}
 */
export function setupSteps({status, load, domain}) {
  if (!load || readOnly) return [];
  const all = [
    {name: 'domain', command: 'xmpp domain example.com', done: domain !== ''},
    {name: 'user', page: '#/users', command: `xmpp user add alice@${domain || 'example.com'}`, done: load.users > 0},
    {name: 'bridge', page: '#/bridges', command: 'trestle bridge init', done: load.callbridges.length > 0},
    {name: 'cluster', command: 'xmpp cluster initialize', done: status.clustered},
    {name: 'node', command: 'xmpp cluster invite', done: status.quorum.voters >= RECOMMENDED_NODES}];
  return all.every((step) => step.done) ? [] : all;
}

/** @param {string} command */
const form = (command) => `#/do/${command.split(' ').slice(0, command.startsWith('xmpp domain') ? 2 : 3).join('/')}`;

/** @param {Step[]} all */
export function renderSteps(all) {
  const next = all.find((step) => !step.done);
  return el('ol', {class: 'steps'}, ...all.map((step) =>
    el('li', {class: step.done ? 'done' : step === next ? 'next' : null},
      el('h2', {}, step.done ? t(`step.${step.name}`) : el('a', {href: step.page ?? form(step.command)}, t(`step.${step.name}`)),
        step.done && el('span', {class: 'unseen'}, ` (${t('step.done')})`)),
      ...(step.done ? [] : [el('p', {class: 'soft small'}, t(`step.${step.name}.why`)), commandLine(step.command)]))));
}
