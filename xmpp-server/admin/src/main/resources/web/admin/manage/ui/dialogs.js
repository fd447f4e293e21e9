// Modal dialogs: forms that run a command, confirmations, and results.
import {el, fill} from '../../../shared/dom.js';
import {toast} from '../../../shared/components.js';
import {t} from '../../../shared/i18n.js';
import {execute, notesOf} from '../../api.js';
import {ownAccountWarningFor} from '../../own-account.js';
import {textField} from './fields.js';
import {button, caveat, errorNotice, warnings} from './layout.js';
import {loader} from './loader.js';

/** @typedef {import('./layout.js').Part} Part */

const PROGRESS_DELAY_MILLIS = 500;
let dialogs = 0;

/**
 * Opens a dialog. Its signal is aborted when it closes.
 * @param {string} title
 * @param {string} style further CSS classes
 */
function open(title, style) {
  const id = `dialog${++dialogs}`;
  const body = el('div', {class: 'stack'});
  const dialog = el('dialog', {class: `dialog manage ${style}`, 'aria-labelledby': id}, el('h2', {id}, title), caveat(), body);
  const lifetime = new AbortController();
  /** @type {Promise<void>} */
  const closed = new Promise((resolve) => dialog.addEventListener('close', () => {
    // A browser that does not know `closedby` closes any dialog at the second Escape, and so does a change of the page.
    if (dialog.hasAttribute('closedby')) return dialog.showModal();
    dialog.remove();
    lifetime.abort();
    resolve();
  }));
  dialog.addEventListener('cancel', (event) => dialog.hasAttribute('closedby') && event.preventDefault());
  document.body.append(dialog);
  /** @param {boolean} isHeld whether only a button or a logout closes the dialog */
  const hold = (isHeld) => (isHeld ? dialog.setAttribute('closedby', 'none') : dialog.removeAttribute('closedby'));
  const closeButton = () => el('div', {class: 'actions'}, button(t('close'), () => {
    hold(false);
    dialog.close();
  }));
  return {dialog, body, closed, closeButton, hold, signal: lifetime.signal};
}

/**
 * Shows information until the user closes it.
 * @param {string} title
 * @param {...Part} parts
 */
export function messageDialog(title, ...parts) {
  const {dialog, body, closed, closeButton} = open(title, '');
  fill(body, ...parts, closeButton());
  dialog.showModal();
  return closed;
}

/**
 * Shows a result that cannot be shown again, until the user presses the button that closes it.
 * @param {string} title
 * @param {...Part} parts
 */
export function resultDialog(title, ...parts) {
  const {dialog, body, closeButton, hold} = open(title, 'large');
  hold(true);
  fill(body, ...parts, closeButton());
  dialog.showModal();
}

/**
 * Shows data that must first be loaded.
 * @template T
 * @param {string} title
 * @param {(query: import('../../api.js').Query) => Promise<T>} load
 * @param {(data: T, signal: AbortSignal) => Part[]} render
 * @param {string} [failure] the title of a failure, if `load` does something else than load data
 */
export function detailsDialog(title, load, render, failure) {
  const {dialog, body, closed, closeButton, signal} = open(title, 'large');
  fill(body, loader({signal, load, failure, render: (data) => render(data, signal)}).element, closeButton());
  dialog.showModal();
  return closed;
}

/**
 * Shows a form. If the command fails, the form stays open with its input and shows the reason.
 * @param {object} options
 * @param {string} options.title
 * @param {Part[]} options.parts
 * @param {string} options.submit the label of the submit button
 * @param {() => Promise<any>} options.run runs the command
 * @param {string} options.success the confirmation; empty if only the rendered result can say whether all is well
 * @param {(result: any) => Part[]} [options.renderResult] keeps the dialog open to show the result
 * @param {boolean} [options.isShownOnce] whether the result cannot be shown again, so that Escape must not close it
 * @param {import('./fields.js').Checkbox} [options.force] the checkbox among the parts that stands for `--force`
 * @param {boolean} [options.danger]
 * @param {string} [options.confirmName] a name that the user must type, for a change that cannot be undone
 * @returns {Promise<any>} the command's result after the dialog has closed, or undefined if the user cancelled
 */
export async function formDialog({title, parts, submit, run, success, renderResult, isShownOnce = false, force, danger, confirmName}) {
  const {dialog, body, closed, closeButton, hold} = open(title, '');
  const error = el('div', {class: 'load-status'});
  const submitButton = el('button', {class: `button ${danger ? 'danger' : 'main'}`, disabled: Boolean(confirmName)}, submit);
  const cancel = button(t('confirm.cancel'), () => dialog.close());
  const name = confirmName && textField(t('confirm.type', {name: confirmName}),
    {dir: 'auto', oninput: (event) => { submitButton.disabled = event.target.value.trim().normalize() !== confirmName.trim().normalize(); }});
  let busy = false;
  let result;

  /** @param {boolean} value */
  function setBusy(value) {
    busy = value;
    hold(value);
    cancel.disabled = value;
    submitButton.setAttribute('aria-disabled', String(value));
  }

  /** @param {Event} event */
  async function onsubmit(event) {
    event.preventDefault();
    if (busy) return;
    setBusy(true);
    fill(error);
    try {
      result = await run();
      const isLoggedIn = dialog.hasAttribute('closedby');
      setBusy(false);
      hold(isShownOnce && isLoggedIn);
      const notes = notesOf(result);
      if (renderResult || notes.length) {
        fill(body, success && el('p', {class: 'sign well', role: 'status'}, success), warnings(notes), ...(renderResult?.(result) ?? []), closeButton());
        body.querySelector('button')?.focus();
      } else {
        dialog.close();
        toast(success);
      }
    } catch (failure) {
      setBusy(false);
      const notice = errorNotice(t('command-failed'), failure, t('change.no-response'), force);
      if (dialog.open) fill(error, notice);
      else messageDialog(title, notice);
      submitButton.scrollIntoView({block: 'nearest'});
    }
  }

  fill(body, el('form', {onsubmit}, ...parts, name && name.element, error, el('div', {class: 'actions'}, submitButton, cancel)));
  dialog.showModal();
  await closed;
  return result;
}

/**
 * Asks for confirmation of a command that interrupts a service or deletes something, and then runs it.
 * @param {{title: string, effect: string, submit: string, success: string, confirmName?: string}} texts
 * @param {string} command
 * @param {Record<string, unknown>} [fields]
 */
export const confirmAndRun = ({effect, ...texts}, command, fields) =>
  formDialog({...texts, danger: true, parts: [el('p', {}, effect), ownAccountWarningFor(command, fields)], run: () => execute(command, fields)});

/**
 * Shows a dialog while a command takes noticeably long.
 * @template T
 * @param {Promise<T>} result
 */
function showingProgress(result) {
  const timer = setTimeout(() => {
    const {dialog, body} = open(t('command.waiting'), '');
    fill(body, el('progress', {'aria-label': t('command.waiting')}));
    dialog.showModal();
    result.then(() => dialog.close(), () => dialog.close());
  }, PROGRESS_DELAY_MILLIS);
  return result.finally(() => clearTimeout(timer));
}

/**
 * Runs a command that needs no confirmation.
 * @param {string} success
 * @param {string} command
 * @param {Record<string, unknown>} [fields]
 */
export async function runNow(success, command, fields) {
  try {
    const notes = notesOf(await showingProgress(execute(command, fields)));
    if (notes.length) await messageDialog(success, warnings(notes));
    else toast(success);
  } catch (failure) {
    await messageDialog(t('command.failed'), errorNotice(t('command-failed'), failure, t('change.no-response')));
  }
}
