// The guest page at /join or /join/<call ID>. "?relay" forces all media through the relays.
import {showJoinForm} from './join-form.js';
import {Devices} from './devices.js';
import {afterPaint, byId, el, fill} from '../shared/dom.js';
import {brand, copy} from '../shared/components.js';
import {t, loadTexts} from '../shared/i18n.js';

/**
 * @typedef {import('./join-form.js').JoinFormValues} JoinFormValues
 * @typedef {import('./call.js').Call} Call
 * @typedef {import('./call-view.js').CallView} CallView
 */

const page = byId('page');
/** Relay-only mode hides the guest's address from other participants, and is used by tests. */
const policy = new URLSearchParams(location.search).has('relay') ? 'relay' : 'all';
/** The failure causes shown to guests. Each has a title and an explanation. */
const CAUSES = ['call', 'full', 'too-often', 'service', 'network', 'relay', 'login', 'bridge', 'media'];
/** The causes that another network might avoid. */
const OF_NETWORK = ['network', 'login', 'media'];

const own = new Devices();
/** @type {JoinFormValues} */
let typed = {id: callOf(location.pathname), name: '', passcode: ''};
/** @type {Call | null} */
let call = null;

/** Loads the call modules, which are prefetched while the guest types. */
const parts = () => Promise.all([import('./call.js'), import('./call-view.js'), import('./xmpp.js')]);

/** @param {string} path */
function callOf(path) {
  try {
    return decodeURIComponent(path.split('/')[2] ?? '');
  } catch {
    return '';
  }
}

/**
 * @param {string} path
 * @param {Record<string, string>} fields
 */
const post = (path, fields) =>
  fetch(path, {method: 'POST', headers: {'content-type': 'application/json'}, body: JSON.stringify(fields), keepalive: true}).catch(() => null);

function before() {
  showJoinForm(page, own, typed, (now) => {
    typed = now;
    join();
  });
}

async function join() {
  fill(page, el('main', {class: 'call'}, el('span', {}), el('div', {class: 'middle', role: 'status'},
    el('h2', {}, t('join.connecting')), el('p', {}, t('join.connecting.why')))));
  const answer = await post('/api/join', {call: typed.id, passcode: typed.passcode});
  const ticket = await answer?.json().catch(() => null);
  if (!ticket?.success) return failed(ticket?.cause ?? (answer?.status === 400 ? 'call' : 'service'), ticket?.case ?? '');
  const [{Call}, {CallView}, {XmppError}] = await parts();
  const now = new Call(ticket, typed.name, own, policy);
  call = now;
  /** @type {CallView | null} */
  let stage = null;
  /** @param {import('./relays.js').Verdict} why */
  const stop = ({cause, code}) => {
    if (call !== now) return; // The guest has already left.
    call = null;
    stage?.close();
    now.leave();
    post('/api/join/trouble', {case: ticket.case, cause, ...(code ? {code: String(code)} : {})});
    failed(cause, ticket.case);
  };
  try {
    await now.enter();
  } catch (why) {
    return stop({cause: why instanceof XmppError && why.condition === 'bridge' ? 'bridge' : 'login', code: 0});
  }
  stage = new CallView(page, now, {id: typed.id, leave: () => {
    call = null;
    stage?.close();
    now.leave();
    before();
  }});
  now.addEventListener('over', (event) => stop(/** @type {CustomEvent<import('./relays.js').Verdict>} */ (event).detail));
}

/**
 * @param {string} cause
 * @param {string} number the case number
 */
function failed(cause, number) {
  const why = CAUSES.includes(cause) ? cause : 'service';
  const title = el('h1', {tabindex: '-1'}, t(`join.not.${why}`));
  fill(page, el('header', {class: 'top'}, brand('/join')), el('main', {class: 'failed'},
    el('div', {role: 'alert'}, title, el('p', {class: 'lead'}, t(`join.not.${why}.why`))),
    el('div', {class: 'actions'}, el('button', {class: 'button main', type: 'button', onclick: join}, t('join.again')),
      el('button', {class: 'button', type: 'button', onclick: before}, t('join.back')),
      OF_NETWORK.includes(why) && el('a', {class: 'button', href: '/relay-check'}, t('check-network'))),
    number && el('div', {class: 'case'}, el('span', {}, t('join.case'), ' ', el('b', {class: 'mono'}, el('bdi', {}, number))),
      el('button', {class: 'button little', type: 'button', onclick: () => copy(number)}, t('copy')))));
  title.focus();
}

// Leave explicitly, so that the other participants notice immediately.
addEventListener('pagehide', () => call?.leave());
addEventListener('pageshow', (event) => event.persisted && location.reload());

await loadTexts('/guest');
before();
afterPaint(() => {
  own.start(); // The guest can read the page while the browser asks for permission.
  parts();
});
