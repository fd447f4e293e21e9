// The guest page at /join or /join/<call ID>. "?secret=" makes it a join link, and "?relay" forces all media through the relays.
import {showJoinForm} from './join-form.js';
import {Devices} from './devices.js';
import {afterPaint, byId, el, fill} from '../shared/dom.js';
import {brand, copy} from '../shared/components.js';
import {hasText, t, loadTexts} from '../shared/i18n.js';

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
/** The causes that are corrected in the form, or after which a retry would be wrong. */
const NO_RETRY = ['call', 'link', 'sign-in', 'name', 'removed', 'ended'];

const own = new Devices();
/** @type {JoinFormValues} */
let formValues = {id: callIdOf(location.pathname), secret: query.get('secret') ?? '', name: '', passcode: '', signIn: false, user: '', password: ''};
/** @type {import('./call.js').Call | null} */
let call = null;

/** Loads the call modules, which are prefetched while the guest types. */
const loadCallModules = () => Promise.all([import('./admission.js'), import('./call.js'), import('./call-view.js')]);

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

function showForm() {
  showJoinForm(page, own, policy, formValues, (values) => {
    formValues = values;
    join();
  });
}

async function join() {
  fill(page, el('main', {class: 'call'}, el('span', {}), el('div', {class: 'middle', role: 'status'},
    el('h2', {}, t('join.connecting')), el('p', {}, t('join.connecting.why')))));
  const modules = await loadCallModules().catch(() => null);
  if (!modules) return showFailure('service', '');
  const [{admitGuest, admitUser, JoinError, post}, {Call}, {CallView}] = modules;
  const {id, passcode, secret, name, user, password} = formValues;
  /** @type {Record<string, string>} */
  const credentials = secret ? {call: id, secret} : {call: id, passcode};
  let caseNumber = '';
  /** @type {import('./call-view.js').CallView | null} */
  let view = null;
  const leave = () => {
    view?.close();
    call?.leave();
    call = null;
  };
  /** @param {unknown} failure */
  const stop = (failure) => {
    if (!(failure instanceof JoinError)) console.error(failure);
    const {reason, code} = failure instanceof JoinError ? failure : new JoinError('service');
    leave();
    if (caseNumber && REPORTED_CAUSES.includes(reason)) post('/api/join/trouble', {case: caseNumber, cause: reason, ...(code ? {code: String(code)} : {})});
    const badLink = reason === 'call' && secret;
    if (badLink) formValues.secret = ''; // The form then asks for the call ID and the passcode.
    showFailure(badLink ? 'link' : reason, ['removed', 'ended'].includes(reason) ? '' : caseNumber);
  };
  try {
    const {client, admission} = formValues.signIn
      ? await admitUser(credentials, {user: user.includes('@') ? user : `${user}@${policy.domain}`, password, others: policy.others})
      : await admitGuest(credentials, (number) => { caseNumber = number; });
    const newCall = new Call(client, admission, {name, own, policy: transportPolicy});
    call = newCall;
    newCall.addEventListener('ended', (event) => stop(/** @type {CustomEvent} */ (event).detail));
    await newCall.enter();
    if (call !== newCall) return;
    const invitation = `${location.origin}/join/${encodeURIComponent(id)}${secret ? `?secret=${encodeURIComponent(secret)}` : ''}`;
    view = new CallView(page, newCall, {invitation, leave: () => {
      leave();
      showForm();
    }});
  } catch (failure) {
    stop(failure);
  }
}

/**
 * @param {string} cause
 * @param {string} number the case number
 */
function showFailure(cause, number) {
  const reason = hasText(`join.not.${cause}`) ? cause : 'service', retry = !NO_RETRY.includes(reason);
  const title = el('h1', {tabindex: '-1'}, t(`join.not.${reason}`));
  const checkLink = NETWORK_CAUSES.includes(reason) && relayCheckLink();
  fill(page, el('header', {class: 'top'}, brand('/join')), el('main', {class: 'failed'},
    el('div', {role: 'alert'}, title, el('p', {class: 'lead'}, t(`join.not.${reason}.why`))),
    el('div', {class: 'actions'}, retry && el('button', {class: 'button main', type: 'button', onclick: join}, t('join.again')),
      el('button', {class: retry ? 'button' : 'button main', type: 'button', onclick: showForm}, t('join.back')),
      checkLink),
    number && el('div', {class: 'case'}, el('span', {}, t('join.case'), ' ', el('b', {class: 'mono'}, el('bdi', {}, number))),
      el('button', {class: 'button little', type: 'button', onclick: () => copy(number)}, t('copy')))));
  title.focus();
}

/**
 * Returns a link to the relay check that removes itself if that page is not served, as on an edge.
 * @returns {HTMLElement}
 */
function relayCheckLink() {
  const link = el('a', {class: 'button', href: '/relay-check'}, t('check-network'));
  fetch('/relay-check').then(response => response.ok || link.remove(), () => link.remove());
  return link;
}

// Leave explicitly, so that the other participants notice immediately.
addEventListener('pagehide', () => call?.leave());
addEventListener('pageshow', (event) => event.persisted && location.reload());

const [policy] = await Promise.all([loadPolicy(), loadTexts('/guest')]);
showForm();
afterPaint(() => {
  own.start(); // The guest can read the page while the browser asks for permission.
  loadCallModules();
});
