// Labelled form controls. Each function returns the control as `input` and the whole field as `element`.
import {el} from '../../../shared/dom.js';
import {t} from '../../../shared/i18n.js';
import {generateSecret} from '../../secret-input.js';
import {button} from './layout.js';

/** @typedef {import('../../../shared/dom.js').Attributes} Attributes */
/** @typedef {ReturnType<typeof checkbox>} Checkbox */

let fields = 0;

/**
 * @template {HTMLElement} T
 * @param {string} label
 * @param {T} input
 * @param {string} hint
 * @param {HTMLElement} [row] contains the input and its buttons
 */
function field(label, input, hint, row = input) {
  input.id = `field${++fields}`;
  if (hint) input.setAttribute('aria-describedby', `${input.id}-hint`);
  const element = el('div', {class: 'field'}, el('label', {for: input.id}, label), row, hint && el('span', {class: 'hint', id: `${input.id}-hint`}, hint));
  return {input, element};
}

/**
 * Creates a field for a technical value. Pass `dir: 'auto'` for natural language.
 * @param {string} label
 * @param {Attributes} [attributes]
 */
export const textField = (label, attributes = {}, hint = '') =>
  field(label, el('input', {type: 'text', dir: 'ltr', autocomplete: 'off', autocapitalize: 'none', spellcheck: 'false', ...attributes}), hint);

/**
 * @param {string} label
 * @param {Attributes} [attributes]
 */
export const fileField = (label, attributes = {}, hint = '') => field(label, el('input', {type: 'file', ...attributes}), hint);

/**
 * @param {string} label
 * @param {[string, string][]} options values with their labels
 */
export const selectField = (label, options, hint = '') =>
  field(label, el('select', {}, ...options.map(([value, text]) => el('option', {value}, text))), hint);

/** @param {string} label */
export function checkbox(label, checked = false) {
  const input = el('input', {type: 'checkbox', checked});
  return {input, element: el('label', {class: 'tick'}, input, label)};
}

/**
 * Creates a field for a new password, with buttons that show it and generate one.
 * @param {string} label
 */
export function passwordField(label) {
  const input = el('input', {type: 'password', dir: 'ltr', required: true, autocomplete: 'new-password', autocapitalize: 'none', spellcheck: 'false'});
  const toggle = button(t('password.show'), () => reveal(input.type === 'password'));
  /** @param {boolean} visible */
  function reveal(visible) {
    input.type = visible ? 'text' : 'password';
    toggle.textContent = t(visible ? 'password.hide' : 'password.show');
  }
  const generate = button(t('password.generate'), () => {
    input.value = generateSecret();
    reveal(true);
    input.select();
  });
  return field(label, input, t('password.hint'), el('div', {class: 'input-row'}, input, toggle, generate));
}
