// The guest page at /join or /join/<call ID>. "?secret=" makes it a join link, and "?relay" forces all media through the relays.
import {pageHeader, showBackground} from './branding.js';
import {showJoinForm} from './join-form.js';
import {trimPunctuation} from './links.js';
import {LocalMedia} from './local-media.js';
import {relayCheckLink} from './relay-check-link.js';
import {addressOf, currentLogin, forgetSignIn, keepSignIn, onSignOutElsewhere, passwordLogin, verifySignIn} from './sign-in.js';
import {chatHistory, loadIntent, prefer, preferences, saveIntent, stay, typedCallId} from './storage.js';
import {afterPaint, byId, el, fill} from '../shared/dom.js';
import {copy} from '../shared/components.js';
import {hasText, t, loadTexts} from '../shared/i18n.js';
import {loadSsoSession} from '../shared/sso.js';

/**
 * @typedef {import('./join-form.js').JoinFormValues} JoinFormValues
 * @typedef {import('./join-form.js').JoinPolicy} JoinPolicy
 */

const page = byId('page');
const query = new URLSearchParams(location.search);
/** Relay-only mode hides the guest's address from other participants, and is used by tests. */
const transportPolicy = query.has('relay') ? 'relay' : 'all';
/** The causes that only the browser knows, and that it reports to the server's log. */
const REPORTED_CAUSES = ['network', 'relay', 'login', 'bridge', 'media'];
/** The causes that another network might avoid. */
const NETWORK_CAUSES = ['network', 'login', 'media'];
/** The causes after which a reloaded page keeps its admission, because a failover may be in progress. */
const TRANSIENT_CAUSES = ['login', 'service', 'bridge', 'too-often'];
/** The causes that are somebody's decision, so that no help is needed. */
const ENDINGS = ['removed', 'refused', 'revoked', 'replaced', 'ended'];
/** The causes that are corrected in the form, or after which a retry would be wrong. */
const NO_RETRY = ['call', 'link', 'sign-in', 'signed-out', 'name', 'browser', ...ENDINGS];

/** The call bridge keeps the seat of a page that has gone for this long. */
const SEAT_MILLIS = 180_000;

const own = new LocalMedia(loadIntent());
const isReload = wasReloaded();
if (!isReload) typedCallId.set('');
/** Mail programs sometimes include the punctuation that follows a link. @type {JoinFormValues} */
let formValues = {id: typedCallId.get() || trimPunctuation(callIdOf(location.pathname)), secret: trimPunctuation(query.get('secret') ?? ''),
  name: preferences.get().name ?? '', passcode: '',
  signIn: query.has('user'), user: query.get('user') ?? '', password: ''};
/** @type {import('./call.js').Call | null} */
let call = null;
/** Ends the present attempt to join, or the call, if a user has signed in for it. @type {(() => void) | null} */
let endUsersCall = null;

/** Loads the call modules, which are prefetched while the guest types. */
const loadCallModules = () => Promise.all([import('./admission.js'), import('./call.js'), import('./call-view.js'), import('./tab-sound.js')]);

/** Chromium reports a reload from its error page as a navigation. Unlike a link that the user follows, that adds nothing to the history. */
function wasReloaded() {
  const type = /** @type {PerformanceNavigationTiming[]} */ (performance.getEntriesByType('navigation'))[0]?.type, {path, left} = stay.get() ?? {};
  return type === 'reload'
    || (type === 'navigate' && path === location.pathname && left?.historyLength === history.length && Date.now() - left.at < SEAT_MILLIS);
}

/** @param {string} path */
function callIdOf(path) {
  try {
    return decodeURIComponent(path.split('/')[2] ?? '');
  } catch {
    return '';
  }
}

/** @returns {Promise<JoinPolicy>} */
async function loadPolicy() {
  const answer = await fetch('/api/join/policy').then((response) => response.json()).catch(() => null);
  return answer?.success ? answer : {callIds: true, signIn: false, domain: '', others: []};
}

/**
 * Returns the name of the meeting that the link leads to: null if the link is not valid, and an empty string if that is unknown.
 * @returns {Promise<string | null>}
 */
async function lookUpMeeting() {
  const {id, secret} = formValues;
  if (!id || !secret) return '';
  const answer = await fetch('/api/join/lookup', {method: 'POST', headers: {'content-type': 'application/json'}, body: JSON.stringify({call: id, secret})})
    .then((response) => response.json()).catch(() => null);
  return answer?.cause === 'call' ? null : answer?.name ?? '';
}

/** @param {string} [leftCall] the name of the call that the user has just left */
function showForm(leftCall) {
  const hasLeft = leftCall !== undefined;
  showJoinForm(page, own, policy, formValues, {meeting: leftCall ?? ((formValues.secret && meeting) || ''), sso, hasLeft}, (values) => {
    formValues = values;
    prefer({name: values.name});
    join();
  });
  // The guest can read the page while the browser asks for permission.
  if (!hasLeft) afterPaint(() => page.querySelector('.before') && own.setPhase('preview'));
}

/**
 * Stores what a reloaded page needs to return to the call.
 * @param {import('./call.js').Call} current
 * @param {import('./storage.js').Stay['left']} [left]
 */
function saveStay({client, name, receipt, hand, chat}, left) {
  if (!receipt) return;
  const {id, passcode, signIn} = formValues;
  stay.set({path: location.pathname, id, passcode, name, user: client.user, password: signIn ? '' : client.password, others: client.hosts.slice(1), receipt, hand, left});
  chatHistory.set([...chat.messages.values()]);
  if (signIn) keepSignIn();
}

function forgetStay() {
  stay.set(null);
  chatHistory.set([]);
}

/** Returns the browser's sign-in if it belongs to the user in the form, and otherwise a login with the typed password. */
function userLogin() {
  const user = addressOf(formValues.user, policy.domain), current = currentLogin(sso);
  return current?.user === user ? current : passwordLogin(user, formValues.password);
}

/** @param {import('./storage.js').Stay} [earlier] the stay that a reload has interrupted */
async function join(earlier) {
  own.setPhase('call');
  fill(page, el('main', {class: 'call'}, el('span', {}), el('div', {class: 'middle', role: 'status'},
    el('h1', {}, t('join.connecting')), el('p', {}, t('join.connecting.why')))));
  const login = formValues.signIn ? userLogin() : null;
  formValues.password = '';
  let isSignedOut = false;
  endUsersCall = () => { isSignedOut = true; };
  const modules = await loadCallModules().catch(() => null);
  if (!modules) return showFailure('service', '', () => location.reload());
  const [{admitGuest, admitUser, JoinError, post}, {Call}, {CallView}, {TabSound}] = modules;
  const {id, passcode, secret, name} = formValues, sound = new TabSound(own);
  /** @type {Record<string, string>} */
  const credentials = secret ? {call: id, secret} : {call: id, passcode};
  let caseNumber = '';
  /** @type {import('./call-view.js').CallView | null} */
  let view = null;
  /** @param {string} [successor] */
  const leave = (successor) => {
    view?.close();
    call?.leave(true, successor);
    call = endUsersCall = null;
    sound.release();
    forgetStay();
  };
  /** @param {unknown} failure */
  const stop = (failure) => {
    if (!(failure instanceof JoinError)) console.error(failure);
    const {reason, code} = failure instanceof JoinError ? failure : new JoinError('service');
    const isReturning = earlier && !view;
    if (isReturning && TRANSIENT_CAUSES.includes(reason)) {
      call?.leave(false);
      call = null;
      sound.release();
      return showFailure(reason, '', () => join(earlier));
    }
    leave();
    if (reason === 'signed-out' && login && !isSignedOut) forgetSignIn(sso, login.user);
    // The earlier admission has ended, and the form leads to a new one.
    if (isReturning && reason !== 'removed') return showForm();
    if (caseNumber && REPORTED_CAUSES.includes(reason)) post('/api/join/trouble', {case: caseNumber, cause: reason, ...(code ? {code: String(code)} : {})});
    const needsForm = earlier || (login && currentLogin(sso)?.user !== login.user);
    showFailure(reason === 'call' && secret ? 'link' : reason, ENDINGS.includes(reason) ? '' : caseNumber, needsForm ? () => showForm() : () => join());
  };
  const admit = () => {
    if (earlier) return admitUser({ticket: earlier.receipt}, {...earlier, ...login});
    if (!login) return admitGuest(credentials, (number) => { caseNumber = number; });
    return admitUser(credentials, {...login, others: policy.others});
  };
  try {
    const {client, admission} = await admit().finally(() => { if (login) login.password = ''; });
    await sound.claim(admission.call);
    if (login && isSignedOut) {
      client.close();
      throw new JoinError('signed-out');
    }
    endUsersCall = login && (() => {
      isSignedOut = true;
      stop(new JoinError('signed-out'));
    });
    const newCall = new Call(client, admission, {name, own, hand: earlier?.hand ?? false, policy: transportPolicy});
    call = newCall;
    if (earlier) newCall.chat.restore(chatHistory.get());
    newCall.addEventListener('ended', (event) => stop(/** @type {CustomEvent} */ (event).detail));
    await newCall.enter();
    if (call !== newCall) return;
    saveStay(newCall);
    const link = `${policy.origin ?? location.origin}/join/${encodeURIComponent(id)}${secret ? `?secret=${encodeURIComponent(secret)}` : ''}`;
    view = new CallView(page, newCall, {link, sound, leave: (successor) => {
      leave(successor);
      own.setPhase('idle');
      showForm(admission.name);
    }});
  } catch (failure) {
    stop(failure);
  }
}

/**
 * @param {string} cause
 * @param {string} number the case number
 * @param {() => unknown} again tries again
 */
function showFailure(cause, number, again) {
  const reason = hasText(`join.not.${cause}`) ? cause : 'service', retry = !NO_RETRY.includes(reason);
  own.setPhase('idle');
  if (reason === 'link' || reason === 'revoked') formValues.secret = ''; // The form then asks for the call ID and the passcode.
  const title = el('h1', {tabindex: '-1'}, t(`join.not.${reason}`));
  const checkLink = NETWORK_CAUSES.includes(reason) && relayCheckLink('button');
  fill(page, pageHeader(policy), el('main', {class: 'failed'},
    el('div', {role: 'alert'}, title, el('p', {class: 'lead'}, t(`join.not.${reason}.why`))),
    el('div', {class: 'actions'}, retry && el('button', {class: 'button main', type: 'button', onclick: again}, t('join.again')),
      reason !== 'browser' && el('button', {class: retry ? 'button' : 'button main', type: 'button', onclick: () => showForm()}, t('join.back')),
      checkLink),
    number && el('div', {class: 'case'}, el('span', {}, t('join.case'), ' ', el('b', {class: 'mono'}, el('bdi', {}, number))),
      el('button', {class: 'button little', type: 'button', onclick: () => copy(number)}, t('copy')))));
  title.focus();
}

own.addEventListener('change', () => saveIntent(own, Boolean(call)));
// Leave explicitly, so that the other participants notice immediately.
addEventListener('pagehide', () => {
  if (call) saveStay(call, {at: Date.now(), historyLength: history.length});
  call?.leave(false);
  own.setPhase('idle');
});
// A page that the browser restores from its cache starts again with the form, and never returns to its call by itself.
addEventListener('pageshow', ({persisted}) => {
  if (!persisted) return;
  forgetStay();
  location.reload();
});

// People pass on the address of their call, which must not ask a guest for this user's password.
if (query.has('user')) {
  const address = new URL(location.href);
  address.searchParams.delete('user');
  history.replaceState(null, '', address);
}

const interrupted = isReload && stay.get()?.path === location.pathname ? stay.get() : null;
const [policy, meeting, sso] = await Promise.all([loadPolicy(), lookUpMeeting(), loadSsoSession(), loadTexts('/guest'), interrupted || verifySignIn()]);
onSignOutElsewhere(sso, () => (page.querySelector('.before .account:not([hidden])') ? showForm() : endUsersCall?.()));
showBackground(policy);
if (typeof RTCPeerConnection === 'undefined' || !isSecureContext) {
  showFailure('browser', '', () => undefined);
} else if (interrupted) {
  Object.assign(formValues, {id: interrupted.id ?? formValues.id, passcode: interrupted.passcode ?? '', name: interrupted.name}, !interrupted.password && {signIn: true, user: interrupted.user});
  join(interrupted);
} else {
  forgetStay();
  formValues.signIn ||= policy.signIn && Boolean(currentLogin(sso));
  if (meeting === null && !formValues.signIn) showFailure('link', '', () => undefined);
  else showForm();
  afterPaint(loadCallModules);
}
