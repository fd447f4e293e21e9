// Labelled fields and forms for the pages of users.
import {el, fill} from './dom.js';

/**
 * @param {HTMLInputElement} input
 * @param {string} label
 * @param {string} [hint]
 */
export function field(input, label, hint) {
  if (hint) input.setAttribute('aria-describedby', `${input.id}-hint`);
  const parts = [el('label', {for: input.id}, label), input];
  return el('div', {class: input.type === 'checkbox' ? 'check' : 'field'}, ...(input.type === 'checkbox' ? parts.reverse() : parts),
    hint && el('span', {class: 'hint', id: `${input.id}-hint`}, hint));
}

/**
 * Creates a form that cannot be submitted twice at once, and that shows why its action has failed.
 * @param {HTMLElement[]} content
 * @param {HTMLElement[]} buttons the first submits the form
 * @param {() => Promise<string | undefined>} action resolves to the text of a problem, if there is one
 */
export function form(content, buttons, action) {
  const problem = el('p', {class: 'problem', role: 'alert'});
  let busy = false;
  return el('form', {onsubmit: async (/** @type {SubmitEvent} */ event) => {
    event.preventDefault();
    if (busy) return;
    busy = true;
    buttons[0].setAttribute('aria-disabled', 'true');
    fill(problem);
    fill(problem, await action());
    buttons[0].removeAttribute('aria-disabled');
    busy = false;
  }}, ...content, problem, el('div', {class: 'actions'}, ...buttons));
}
