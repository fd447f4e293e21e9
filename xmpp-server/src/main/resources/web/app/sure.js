// Confirms a destructive command: shows its effect and its console form, and requires the target's name to be typed.
import {el} from './dom.js';
import {command, english} from './parts.js';
import {has, say} from './say.js';
import {look} from './server.js';
import {isOption, nameOf, typed} from './verbs.js';

/**
 * Returns the command's target: its first argument, or else this node.
 * @param {import('./verbs.js').Verb} verb
 * @param {Record<string, unknown>} fields
 */
async function aim(verb, fields) {
  const first = verb.arguments.find((each) => !isOption(each) && each.type !== 'secret' && fields[each.name]);
  if (first) return nameOf(fields[first.name]);
  const {self, peers} = await look('xmpp cluster status');
  return String(peers.find((/** @type {import('./kinds.js').Peer} */ peer) => peer.id === self)?.name ?? self);
}

/**
 * Shows the dialog and returns whether the user confirmed.
 * @param {import('./verbs.js').Verb} verb
 * @param {Record<string, unknown>} fields
 * @returns {Promise<boolean>}
 */
export async function sure(verb, fields) {
  const name = await aim(verb, fields);
  const go = el('button', {class: 'button danger', value: 'go', disabled: true}, say('sure.go', {command: verb.words}));
  const input = el('input', {id: 'sure', autocomplete: 'off', autocapitalize: 'none', spellcheck: 'false', autofocus: true,
    oninput: () => { go.disabled = input.value.trim() !== name; }});
  const lost = `gone.${verb.words}`;
  const dialog = el('dialog', {class: 'dialog', 'aria-labelledby': 'sure-title'},
    el('form', {method: 'dialog'},
      el('h2', {id: 'sure-title'}, say('sure', {command: verb.words, name})),
      el('p', {}, has(lost) ? say(lost, {name}) : english(verb.summary)),
      el('div', {class: 'field'}, el('label', {for: 'sure'}, say('sure.type', {name})), input),
      el('div', {}, el('p', {class: 'small soft'}, say('on-console')), command(typed(verb, fields))),
      el('div', {class: 'actions'}, go, el('button', {class: 'button', value: '', formnovalidate: true}, say('sure.no')))));
  // Enter activates the first button, which is disabled until the name matches.
  document.body.append(dialog);
  dialog.showModal();
  return new Promise((resolve) => {
    dialog.addEventListener('close', () => {
      dialog.remove();
      resolve(dialog.returnValue === 'go' && input.value.trim() === name);
    });
  });
}
