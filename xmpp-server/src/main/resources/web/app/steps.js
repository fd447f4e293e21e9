// The setup checklist, which ends with a cluster that supports calls and tolerates a node failure.
import {el} from './dom.js';
import {command} from './parts.js';
import {say} from './say.js';
import {onlyLooks} from './server.js';

/**
 * @typedef {import('./kinds.js').Seen} Seen
 * @typedef {{name: string, typed: string, done: boolean}} Step `name` selects its texts; `typed` is its console command
 */

const ENOUGH = 3;

/**
 * Returns all steps, or none if setup is complete or the user has read-only access.
 * @param {Seen} seen
 * @returns {Step[]}
 */
export function steps({status, load, domain}) {
  if (!load || onlyLooks) return [];
  const all = [
    {name: 'domain', typed: 'xmpp domain example.com', done: domain !== ''},
    {name: 'user', typed: `xmpp user add alice@${domain || 'example.com'}`, done: load.users > 0},
    {name: 'bridge', typed: 'xmpp callbridge add cb1', done: load.callbridges.length > 0},
    {name: 'cluster', typed: 'xmpp cluster initialize', done: status.clustered},
    {name: 'node', typed: 'xmpp cluster invite', done: status.quorum.voters >= ENOUGH}];
  return all.every((step) => step.done) ? [] : all;
}

/** @param {string} typed */
const form = (typed) => `#/do/${typed.split(' ').slice(0, typed.startsWith('xmpp domain') ? 2 : 3).join('/')}`;

/** @param {Step[]} all */
export function list(all) {
  const next = all.find((step) => !step.done);
  return el('ol', {class: 'steps'}, ...all.map((step) =>
    el('li', {class: step.done ? 'done' : step === next ? 'next' : null},
      el('h2', {}, step.done ? say(`step.${step.name}`) : el('a', {href: form(step.typed)}, say(`step.${step.name}`)),
        step.done && el('span', {class: 'unseen'}, ` (${say('step.done')})`)),
      ...(step.done ? [] : [el('p', {class: 'soft small'}, say(`step.${step.name}.why`)), command(step.typed)]))));
}
