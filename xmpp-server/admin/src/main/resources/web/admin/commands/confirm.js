// Confirms a destructive command: shows its effect and its console form, and requires the target's name to be typed.
import {el} from '../../shared/dom.js';
import {commandLine, english} from '../../shared/components.js';
import {hasText, t} from '../../shared/i18n.js';
import {query} from '../api.js';
import {ownAccountWarningFor} from '../own-account.js';
import {isOption, displayName, toCommandLine} from './definitions.js';

/**
 * Returns the command's target: its first argument, or else this node.
 * @param {import('./definitions.js').CommandDefinition} definition
 * @param {Record<string, unknown>} fields
 */
async function targetName(definition, fields) {
  const first = definition.arguments.find((each) => !isOption(each) && each.type !== 'secret' && fields[each.name]);
  if (first) return displayName(fields[first.name]);
  const {self, peers} = await query('xmpp cluster status');
  return String(peers.find((/** @type {import('../api-types.js').Peer} */ peer) => peer.id === self)?.name ?? self);
}

/**
 * Shows the dialog and returns whether the user confirmed.
 * @param {import('./definitions.js').CommandDefinition} definition
 * @param {Record<string, unknown>} fields
 * @returns {Promise<boolean>}
 */
export async function confirmCommand(definition, fields) {
  const name = await targetName(definition, fields);
  const confirmButton = el('button', {class: 'button danger', value: 'go', disabled: true}, t('confirm.run', {command: definition.words}));
  const input = el('input', {id: 'sure', autocomplete: 'off', autocapitalize: 'none', spellcheck: 'false', autofocus: true,
    oninput: () => { confirmButton.disabled = input.value.trim() !== name; }});
  const effectKey = `effect.${definition.words}`;
  const dialog = el('dialog', {class: 'dialog', 'aria-labelledby': 'sure-title'},
    el('form', {method: 'dialog'},
      el('h2', {id: 'sure-title'}, t('confirm', {command: definition.words, name})),
      el('p', {}, hasText(effectKey) ? t(effectKey, {name}) : english(definition.summary)), ownAccountWarningFor(definition.words, fields),
      el('div', {class: 'field'}, el('label', {for: 'sure'}, t('confirm.type', {name})), input),
      el('div', {}, el('p', {class: 'small soft'}, t('on-console')), commandLine(toCommandLine(definition, fields))),
      el('div', {class: 'actions'}, confirmButton, el('button', {class: 'button', value: '', formnovalidate: true}, t('confirm.cancel')))));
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
