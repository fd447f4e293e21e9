// The form shown before a call: the call ID, the participant's name, the optional sign-in and a camera preview.
import {deviceSelectors, deviceButton, videoElement} from './controls.js';
import {el, fill} from '../shared/dom.js';
import {brand} from '../shared/components.js';
import {t} from '../shared/i18n.js';

/**
 * @typedef {{id: string, secret: string, name: string, passcode: string, signIn: boolean, user: string, password: string}} JoinFormValues
 * @typedef {{callIds: boolean, signIn: boolean, domain: string, others: string[]}} JoinPolicy the response of /api/join/policy
 */

/** The characters that the call bridge refuses in a name. */
const NOT_IN_NAME = /[<>\p{Cc}\p{Cs}\u2028\u2029\u202a-\u202e\u2066-\u2069\ufffe\uffff]/u;

/**
 * @param {HTMLElement} page
 * @param {import('./devices.js').Devices} own
 * @param {JoinPolicy} policy
 * @param {JoinFormValues} typed
 * @param {(typed: JoinFormValues) => void} go
 */
export function showJoinForm(page, own, policy, typed, go) {
  document.title = `${t('join')} · Trestle`;
  const end = new AbortController(), {signal} = end;
  const id = el('input', {id: 'id', class: 'id', required: true, autocomplete: 'off', autocapitalize: 'none', spellcheck: 'false',
    value: typed.id, 'aria-describedby': 'id-hint'});
  const name = el('input', {id: 'name', required: true, autocomplete: 'name', maxlength: '80', value: typed.name, 'aria-describedby': 'name-hint'});
  const passcode = el('input', {id: 'passcode', autocomplete: 'off', maxlength: '100', value: typed.passcode, 'aria-describedby': 'passcode-hint'});
  const user = el('input', {id: 'user', dir: 'ltr', autocomplete: 'username', autocapitalize: 'none', spellcheck: 'false', value: typed.user,
    'aria-describedby': 'user-hint'});
  const password = el('input', {id: 'password', type: 'password', autocomplete: 'current-password'});
  const checkName = () => name.setCustomValidity(NOT_IN_NAME.test(name.value) || /^[\p{Z}\p{Cf}]+$/u.test(name.value) ? t('join.not.name.why') : '');
  name.addEventListener('input', checkName);
  checkName();
  /**
   * @param {HTMLInputElement} input
   * @param {string} label
   * @param {string} hint
   */
  const field = (input, label, hint) =>
    el('div', {class: 'field'}, el('label', {for: input.id}, label), input, hint && el('span', {class: 'hint', id: `${input.id}-hint`}, hint));

  const byLink = Boolean(typed.secret && typed.id);
  const idField = field(id, t('join.id'), t('join.id.hint')), passcodeField = field(passcode, t('join.passcode'), t('join.passcode.hint'));
  const account = el('div', {class: 'account'}, field(user, t('join.user'), t('join.user.hint')), field(password, t('join.password'), ''));
  const nameField = field(name, t('join.name'), t('join.name.hint')), submit = el('button', {class: 'button main'});
  const needsLink = el('p', {class: 'lead'}, t('join.needs-link'));
  let signIn = typed.signIn;
  const switchMode = el('button', {class: 'plain', type: 'button', onclick: () => {
    signIn = !signIn;
    showFields();
    if (signIn) user.focus();
  }});
  const showFields = () => {
    const closed = !byLink && !signIn && !policy.callIds;
    needsLink.hidden = !closed;
    idField.hidden = passcodeField.hidden = byLink || closed;
    nameField.hidden = submit.hidden = closed;
    account.hidden = !signIn;
    user.required = password.required = signIn;
    fill(submit, t(signIn ? 'join.submit.signed-in' : 'join.submit'));
    fill(switchMode, t(signIn ? 'join.as-guest' : 'join.sign-in'));
  };
  showFields();

  const mirror = el('div', {class: 'mirror own'}), level = el('meter', {min: 0, max: 1, value: 0, 'aria-label': t('join.level')});
  const levelMeter = el('div', {class: 'level'});
  const seen = videoElement(own.picture, true);
  const noCameraNotice = el('div', {class: 'say'}, el('h2', {}, t('join.no-camera')), el('p', {}, t('join.no-camera.why')));
  mirror.append(seen, noCameraNotice, el('div', {class: 'switches'}, deviceButton(own, 'audio', signal), deviceButton(own, 'video', signal)));
  const show = () => {
    seen.hidden = !own.isOn('video');
    noCameraNotice.hidden = own.isStarting || own.isOn('video');
    if (own.track('audio')) fill(levelMeter, el('span', {}, t('join.level')), level);
    else fill(levelMeter, own.isStarting ? '' : t('join.no-microphone'));
  };
  for (const kind of ['audio', 'video']) own.addEventListener(kind, show, {signal});
  const stop = own.listen((loud) => { level.value = loud; });
  show();

  fill(page,
    el('header', {class: 'top'}, brand('/join')),
    el('main', {class: 'before'},
      el('h1', {}, t('join')),
      el('section', {class: 'look', 'aria-label': t('join.preview')}, mirror, levelMeter),
      el('form', {class: 'form', onsubmit: (/** @type {SubmitEvent} */ event) => {
        event.preventDefault();
        end.abort();
        stop();
        go({id: id.value.trim(), secret: byLink ? typed.secret : '', name: name.value.trim(), passcode: passcode.value.trim(), signIn,
          user: user.value.trim(), password: password.value});
      }},
      needsLink, idField, nameField, passcodeField, account, submit, policy.signIn && switchMode, el('p', {class: 'small soft'}, t('join.quiet'))),
      deviceSelectors(own, signal)));
  (typed.id ? name : id).focus();
}
