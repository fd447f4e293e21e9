// The form shown before a call: the call ID, the participant's name, the optional sign-in and a camera preview.
import {pageHeader} from './branding.js';
import {deviceSelectors, deviceButton, flipButton, Picture, problemOf} from './controls.js';
import {meterMicrophone} from './level-meter.js';
import {addressOf, currentLogin, signOut, watchSignIn} from './sign-in.js';
import {prefer, typedCallId} from './storage.js';
import {toast} from '../shared/components.js';
import {el, fill, fillIfChanged} from '../shared/dom.js';
import {t} from '../shared/i18n.js';
import {ssoUrl} from '../shared/sso.js';

/**
 * @typedef {{id: string, secret: string, name: string, passcode: string, signIn: boolean, user: string, password: string}} JoinFormValues
 * @typedef {{callIds: boolean, signIn: boolean, domain: string, others: string[], origin?: string, logo?: string, background?: string,
 *     spaces?: string}} JoinPolicy the response of /api/join/policy
 */

/** The characters that the call bridge refuses in a name. */
const NOT_IN_NAME = /[<>\p{Cc}\p{Cs}\u2028\u2029\u202a-\u202e\u2066-\u2069\ufffe\uffff]/u;

/** Ends the listeners of the form that is shown, also when another one replaces it. */
let lifetime = new AbortController();

/**
 * @param {HTMLElement} page
 * @param {import('./local-media.js').LocalMedia} own
 * @param {JoinPolicy} policy
 * @param {JoinFormValues} typed
 * @param {{meeting: string, sso: import('../shared/sso.js').SsoSession, hasLeft: boolean}} situation `meeting` is its name, if that is known
 * @param {(typed: JoinFormValues) => void} go
 */
export function showJoinForm(page, own, policy, typed, {meeting, sso, hasLeft}, go) {
  document.title = `${meeting || t('join')} · Trestle`;
  lifetime.abort();
  const end = lifetime = new AbortController(), {signal} = end;
  const id = el('input', {id: 'id', class: 'id', required: true, autocomplete: 'off', autocapitalize: 'none', spellcheck: 'false',
    value: typed.id, 'aria-describedby': 'id-hint'});
  id.addEventListener('input', () => typedCallId.set(id.value));
  const name = el('input', {id: 'name', required: true, autocomplete: 'name', maxlength: '80', value: typed.name, 'aria-describedby': 'name-hint'});
  const passcode = el('input', {id: 'passcode', autocomplete: 'off', maxlength: '100', value: typed.passcode, 'aria-describedby': 'passcode-hint'});
  const user = el('input', {id: 'user', dir: 'ltr', autocomplete: 'username', autocapitalize: 'none', spellcheck: 'false', value: typed.user || currentLogin(sso)?.user,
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
  const passwordField = field(password, t('join.password'), ''), signedInAs = el('p', {});
  const session = el('div', {class: 'sso'}, signedInAs, el('button', {class: 'button little', type: 'button', onclick: async () => {
    const confirmation = signOut(sso);
    user.value = '';
    showFields();
    user.focus();
    if (!await confirmation) toast(t('join.sso.unconfirmed'));
  }}, t('join.sso.sign-out')));
  const singleSignOn = el('div', {class: 'sso'}, el('button', {class: 'button', type: 'button', onclick: () => {
    prefer({name: name.value.trim()});
    const call = id.value.trim();
    location.assign(ssoUrl(`/join${call && `/${encodeURIComponent(call)}`}?${new URLSearchParams({user: '', ...(byLink ? {secret: typed.secret} : {})})}`));
  }}, t('join.sso')));
  const account = el('div', {class: 'account'}, singleSignOn, field(user, t('join.user'), t('join.user.hint')), passwordField, session);
  user.addEventListener('input', () => showFields());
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
    // Another name than that of the signed-in user needs its password.
    const current = currentLogin(sso), isSignedIn = current?.user === addressOf(user.value, policy.domain);
    singleSignOn.hidden = !sso.enabled || Boolean(current);
    session.hidden = !current;
    fill(signedInAs, current && t('join.sso.user', {user: current.user}));
    passwordField.hidden = isSignedIn;
    user.required = signIn;
    password.required = signIn && !isSignedIn;
    fill(submit, t(signIn && !isSignedIn ? 'join.submit.signed-in' : hasLeft ? 'join.submit.again' : 'join.submit'));
    fill(switchMode, t(signIn ? 'join.as-guest' : 'join.sign-in'));
  };
  showFields();
  watchSignIn(sso, showFields, signal);

  const title = el('h1', {tabindex: '-1'}, hasLeft ? t('join.left.own') : meeting ? el('bdi', {}, meeting) : t('join'));
  fill(page, pageHeader(policy),
    el('main', {class: 'before'},
      el('div', {class: 'title'}, meeting && el('p', {class: 'soft'}, hasLeft ? el('bdi', {}, meeting) : t('join')), title),
      preview(own, hasLeft, signal),
      el('form', {class: 'form', onsubmit: (/** @type {SubmitEvent} */ event) => {
        event.preventDefault();
        end.abort();
        go({id: id.value.trim(), secret: byLink ? typed.secret : '', name: name.value.trim(), passcode: passcode.value.trim(), signIn,
          user: user.value.trim(), password: password.value});
      }},
      needsLink, idField, nameField, passcodeField, account, submit, (policy.signIn || signIn) && switchMode, el('p', {class: 'small soft'}, t('join.quiet'))),
      deviceSelectors(own, signal)));
  (hasLeft ? title : password.required && typed.user && typed.name ? password : typed.id ? name : id).focus();
}

/**
 * Shows the camera and the level of the microphone, or why one of them is unavailable.
 * @param {import('./local-media.js').LocalMedia} own
 * @param {boolean} hasLeft after a call, the devices stay released until the user asks for them
 * @param {AbortSignal} signal
 */
function preview(own, hasLeft, signal) {
  const picture = new Picture(), cameraState = el('div', {class: 'say', role: 'status'}), microphoneState = el('div', {role: 'status'});
  const level = el('meter', {min: 0, max: 1, value: 0, 'aria-label': t('join.level')});
  const levelMeter = el('div', {class: 'level'}, el('span', {}, t('join.level')), level);
  const show = () => {
    const camera = own.track('camera'), microphone = problemOf(own, 'audio');
    const isReleased = hasLeft && own.isIdle;
    const state = camera ? null : isReleased ? {title: t('join.released'), help: t('join.released.why')} : problemOf(own, 'video')
      ?? (own.isOn('video') ? {title: t('join.video.starting'), help: t('join.video.starting.why')} : {title: t('join.video.off'), help: ''});
    picture.show(camera);
    picture.element.hidden = !camera;
    levelMeter.hidden = Boolean(microphone) || isReleased; // It is shown from the start, so that the form does not move when the microphone opens.
    fillIfChanged(cameraState, state, () => [state && el('h2', {}, state.title), state?.help && el('p', {}, state.help),
      isReleased && el('button', {class: 'switch', type: 'button', onclick: () => own.setPhase('preview')}, t('join.released.preview'))]);
    fillIfChanged(microphoneState, microphone, () =>
      [microphone && el('div', {class: 'notice care'}, el('h2', {}, microphone.title), el('p', {}, microphone.help))]);
  };
  own.addEventListener('change', show, {signal});
  meterMicrophone(own, signal, (loud) => { level.value = loud; });
  show();
  return el('section', {class: 'look', 'aria-label': t('join.preview')},
    el('div', {class: 'mirror own'}, picture.element, cameraState, flipButton(own, signal),
      el('div', {class: 'switches'}, deviceButton(own, 'audio', signal), deviceButton(own, 'video', signal))),
    levelMeter, microphoneState);
}
