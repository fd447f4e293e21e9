// The form shown before a call: the call ID, the participant's name, the optional sign-in and a camera preview.
import {pageHeader} from './branding.js';
import {deviceSelectors, deviceButton, Picture, problemOf} from './controls.js';
import {meterMicrophone} from './level-meter.js';
import {prefer} from './storage.js';
import {el, fill, fillIfChanged} from '../shared/dom.js';
import {t} from '../shared/i18n.js';

/**
 * @typedef {{id: string, secret: string, name: string, passcode: string, signIn: boolean, user: string, password: string}} JoinFormValues
 * @typedef {{callIds: boolean, signIn: boolean, domain: string, others: string[], origin?: string, logo?: string, background?: string,
 *     spaces?: string}} JoinPolicy the response of /api/join/policy
 */

/** The characters that the call bridge refuses in a name. */
const NOT_IN_NAME = /[<>\p{Cc}\p{Cs}\u2028\u2029\u202a-\u202e\u2066-\u2069\ufffe\uffff]/u;

/**
 * @param {HTMLElement} page
 * @param {import('./local-media.js').LocalMedia} own
 * @param {JoinPolicy} policy
 * @param {JoinFormValues} typed
 * @param {string} meeting the name of the meeting, if a link has revealed it
 * @param {(typed: JoinFormValues) => void} go
 */
export function showJoinForm(page, own, policy, typed, meeting, go) {
  document.title = `${meeting || t('join')} · Trestle`;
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
  const byPassword = [field(user, t('join.user'), t('join.user.hint')), field(password, t('join.password'), '')];
  const singleSignOn = el('div', {class: 'sso', hidden: true}), account = el('div', {class: 'account'}, singleSignOn, ...byPassword);
  /** The person's session at the OpenID provider; null until a sign-in is wanted. @type {import('../shared/sso.js').SsoSession | null} */
  let session = null;
  const loadSession = async () => {
    const {loadSsoSession, ssoSignOut, ssoUrl} = await import('../shared/sso.js');
    const leave = () => {
      prefer({name: name.value.trim()});
      const call = id.value.trim();
      location.assign(ssoUrl(`/join${call && `/${encodeURIComponent(call)}`}?${new URLSearchParams({user: '', ...(byLink ? {secret: typed.secret} : {})})}`));
    };
    session = await loadSsoSession();
    singleSignOn.hidden = !session.enabled;
    fill(singleSignOn, session.user && el('p', {}, t('join.sso.user', {user: session.user})), session.user
      ? el('button', {class: 'button little', type: 'button', onclick: () => ssoSignOut().then(loadSession)}, t('join.sso.sign-out'))
      : el('button', {class: 'button', type: 'button', onclick: leave}, t('join.sso')));
    showFields();
  };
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
    for (const each of byPassword) each.hidden = Boolean(session?.user);
    user.required = password.required = signIn && !session?.user;
    if (signIn && !session) {
      session = {enabled: false};
      loadSession().catch(() => null); // The password still works if the script cannot be loaded.
    }
    fill(submit, t(signIn ? 'join.submit.signed-in' : 'join.submit'));
    fill(switchMode, t(signIn ? 'join.as-guest' : 'join.sign-in'));
  };
  showFields();

  fill(page, pageHeader(policy),
    el('main', {class: 'before'},
      el('div', {class: 'title'}, meeting && el('p', {class: 'soft'}, t('join')), el('h1', {}, meeting ? el('bdi', {}, meeting) : t('join'))),
      preview(own, signal),
      el('form', {class: 'form', onsubmit: (/** @type {SubmitEvent} */ event) => {
        event.preventDefault();
        end.abort();
        go({id: id.value.trim(), secret: byLink ? typed.secret : '', name: name.value.trim(), passcode: passcode.value.trim(), signIn,
          user: session?.user ?? user.value.trim(), password: session?.password ?? password.value});
      }},
      needsLink, idField, nameField, passcodeField, account, submit, policy.signIn && switchMode, el('p', {class: 'small soft'}, t('join.quiet'))),
      deviceSelectors(own, signal)));
  (signIn && typed.user && typed.name ? password : typed.id ? name : id).focus();
}

/**
 * Shows the camera and the level of the microphone, or why one of them is unavailable.
 * @param {import('./local-media.js').LocalMedia} own
 * @param {AbortSignal} signal
 */
function preview(own, signal) {
  const picture = new Picture(), cameraState = el('div', {class: 'say', role: 'status'}), microphoneState = el('div', {role: 'status'});
  const level = el('meter', {min: 0, max: 1, value: 0, 'aria-label': t('join.level')});
  const levelMeter = el('div', {class: 'level'}, el('span', {}, t('join.level')), level);
  const show = () => {
    const camera = own.track('camera'), microphone = problemOf(own, 'audio');
    const state = camera ? null : problemOf(own, 'video')
      ?? (own.isOn('video') ? {title: t('join.video.starting'), help: t('join.video.starting.why')} : {title: t('join.video.off'), help: ''});
    picture.show(camera);
    picture.element.hidden = !camera;
    levelMeter.hidden = Boolean(microphone); // It is shown from the start, so that the form does not move when the microphone opens.
    fillIfChanged(cameraState, state, () => [state && el('h2', {}, state.title), state?.help && el('p', {}, state.help)]);
    fillIfChanged(microphoneState, microphone, () =>
      [microphone && el('div', {class: 'notice care'}, el('h2', {}, microphone.title), el('p', {}, microphone.help))]);
  };
  own.addEventListener('change', show, {signal});
  meterMicrophone(own, signal, (loud) => { level.value = loud; });
  show();
  return el('section', {class: 'look', 'aria-label': t('join.preview')},
    el('div', {class: 'mirror own'}, picture.element, cameraState, el('div', {class: 'switches'}, deviceButton(own, 'audio', signal), deviceButton(own, 'video', signal))),
    levelMeter, microphoneState);
}
