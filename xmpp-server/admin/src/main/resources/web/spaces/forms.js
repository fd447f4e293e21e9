// The fields and dialogs of the page for spaces. The page for device passwords uses the modal dialog too.
import {toast} from '../shared/components.js';
import {el} from '../shared/dom.js';
import {field, form} from '../shared/form.js';
import {t} from '../shared/i18n.js';
import {problemOf} from './requests.js';

/** @typedef {(attributes: Record<string, string>) => Promise<void>} Change sends a request, and rejects if the server refuses it */
/** @typedef {import('./requests.js').Space} Space */

/** The characters that XML can carry. Any other would end the XMPP stream. */
const TEXT = '[^\\p{Cc}\\p{Cs}\\uFFFE\\uFFFF]*';

/**
 * Shows a modal dialog, which stays open with its input until the action has succeeded.
 * @param {string} title
 * @param {HTMLElement[]} content
 * @param {HTMLElement} submit
 * @param {() => Promise<void>} action
 * @param {(failure: unknown) => string} [explain] returns the text for a failure of the action
 */
export function showDialog(title, content, submit, action, explain = (failure) => t(problemOf(failure))) {
  const opener = document.activeElement?.id ?? '';
  const dialog = el('dialog', {class: 'dialog', 'aria-labelledby': 'dialog-title', onclose: () => {
    dialog.remove();
    // The list has been drawn again, so the browser cannot restore the focus itself.
    const button = document.getElementById(opener);
    (button?.matches(':enabled') ? button : document.querySelector('h1'))?.focus();
  }});
  const cancel = el('button', {class: 'button', type: 'button', autofocus: submit.classList.contains('danger'), onclick: () => dialog.close()}, t('cancel'));
  dialog.append(form([el('h2', {id: 'dialog-title'}, title), ...content], [submit, cancel],
    () => action().then(() => { dialog.close(); return undefined; }, (failure) => {
      if (!dialog.open) toast(explain(failure));
      return explain(failure);
    })));
  document.body.append(dialog);
  dialog.showModal();
}

/**
 * @param {Space | null} space null for a new space
 * @param {Change} change
 */
export function editSpace(space, change) {
  const name = el('input', {id: 'name', required: true, maxlength: '200', pattern: `(?=.*\\S)${TEXT}`, dir: 'auto', autocomplete: 'off', value: space?.name});
  const passcode = el('input', {id: 'passcode', maxlength: '100', pattern: TEXT, autocomplete: 'off', spellcheck: 'false', value: space?.passcode});
  const guests = el('input', {id: 'guests', type: 'checkbox', checked: space?.guests ?? true});
  const waitingRoom = el('input', {id: 'waiting-room', type: 'checkbox', checked: space?.waitingRoom ?? true});
  const admitUsers = el('input', {id: 'admit-users', type: 'checkbox', checked: space?.admitUsers});
  const values = () => ({name: name.value, passcode: passcode.value, guests: String(guests.checked), 'waiting-room': String(waitingRoom.checked),
    'admit-users': admitUsers.checked ? 'true' : ''});
  /** @type {Record<string, string>} */
  const before = values();
  // Only changed fields are sent, so that a change from another tab or by the operator is not undone.
  const changed = () => Object.fromEntries(Object.entries(values()).filter(([key, value]) => value !== before[key]));
  showDialog(t(space ? 'edit.title' : 'add'), [
    field(name, t('name')), field(passcode, t('passcode'), t(space ? 'passcode.hint.change' : 'passcode.hint')),
    field(guests, t('guests'), t('guests.hint')), field(waitingRoom, t('waiting-room'), t('waiting-room.hint')),
    field(admitUsers, t('admit-users'), t('admit-users.hint'))],
  el('button', {class: 'button main'}, t(space ? 'save' : 'create')),
  () => change(space ? {action: 'set', id: space.id, ...changed()} : {action: 'add', ...values()}));
}

/**
 * @param {Space} space
 * @param {Change} change
 */
export function replaceLink(space, change) {
  showDialog(t('new-link.title', {name: space.name}), [el('p', {}, t('new-link.why'))], el('button', {class: 'button danger'}, t('new-link')),
    () => change({action: 'set', id: space.id, 'new-link': 'true'}));
}

/**
 * @param {Space} space
 * @param {Change} change
 */
export function deleteSpace(space, change) {
  showDialog(t('delete.title', {name: space.name}), [el('p', {}, t('delete.why'))], el('button', {class: 'button danger'}, t('delete')),
    () => change({action: 'del', id: space.id}), (failure) => t(problemOf(failure, {'not-allowed': 'group'})));
}
