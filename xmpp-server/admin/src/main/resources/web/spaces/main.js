// The page at /spaces, on which a user signs in and manages the spaces that the account owns.
import {Client} from '../guest/client.js';
import {isPermanent} from '../guest/connection-supervisor.js';
import {showInvitation} from '../guest/invitation.js';
import {addressOf, currentLogin, forgetSignIn, passwordLogin, signOut} from '../guest/sign-in.js';
import {XmppError} from '../guest/xmpp.js';
import {brand, copyableText, emptyState, statusBadge, toast} from '../shared/components.js';
import {byId, el, fill, fillIfChanged} from '../shared/dom.js';
import {field, form} from '../shared/form.js';
import {loadTexts, t} from '../shared/i18n.js';
import {loadSsoSession, ssoUrl} from '../shared/sso.js';
import {deleteSpace, editSpace, replaceLink} from './forms.js';
import {changeSpace, listSpaces, loadInvitation, problemOf} from './requests.js';

/**
 * @typedef {import('./requests.js').Space} Space
 * @typedef {import('./requests.js').SpaceList} SpaceList
 * @typedef {{domain: string, others: string[], origin?: string | null, logo?: string | null}} Policy the response of /api/join/policy
 */

/** The interval at which the numbers of participants and waiting guests are updated. */
const REFRESH_MILLIS = 5_000;

const page = byId('page');

/** @param {...(HTMLElement | false)} actions */
const header = (...actions) => el('header', {class: 'top'},
  policy.logo ? el('a', {href: '/join'}, el('img', {src: policy.logo, alt: t('join-call')})) : brand('/join'), el('div', {class: 'actions'}, ...actions));

/** @param {string} [notice] */
function showSignIn(notice) {
  const user = el('input', {id: 'user', required: true, dir: 'ltr', autocomplete: 'username', autocapitalize: 'none', spellcheck: 'false'});
  const password = el('input', {id: 'password', required: true, type: 'password', autocomplete: 'current-password'});
  fill(page, header(el('a', {href: '/join'}, t('join-call'))), el('main', {class: 'narrow'},
    el('h1', {}, t('title')), el('p', {role: notice ? 'alert' : null}, notice ?? t('sign-in.why')),
    sso.enabled && el('a', {class: 'button', href: ssoUrl('/spaces')}, t('sso')),
    form([field(user, t('user')), field(password, t('password'))], [el('button', {class: 'button main'}, t('sign-in'))],
      () => signIn(passwordLogin(addressOf(user.value, policy.domain), password.value)))));
  user.focus();
}

/**
 * Resolves to the text of a problem, if there is one.
 * @param {import('../guest/sign-in.js').Login} login
 */
async function signIn({user, password, token}) {
  const client = new Client([location.host, ...policy.others], user, password, token);
  try {
    await client.start();
  } catch (failure) {
    if (failure instanceof XmppError && failure.condition === 'temporary-auth-failure') return t('problem.too-often');
    if (!isPermanent(failure)) return t('problem.connection');
    if (password) return t('problem.sign-in');
    forgetSignIn();
    return t('signed-out');
  }
  try {
    showSpaces(client, await listSpaces(client));
    return undefined;
  } catch (failure) {
    client.close();
    return t(problemOf(failure));
  }
}

/**
 * @param {Client} client
 * @param {SpaceList} first
 */
function showSpaces(client, first) {
  const title = el('h1', {tabindex: '-1'}, t('title')), usage = el('p', {class: 'soft', id: 'usage'}), list = el('div', {class: 'spaces'});
  const stale = el('p', {class: 'problem', role: 'status'});
  const add = el('button', {id: 'add', class: 'button main', type: 'button', 'aria-describedby': 'usage', onclick: () => editSpace(null, change)}, t('add'));
  /** Counts the completed changes, so that a list that was requested before one is not shown after it. */
  let changes = 0;

  /** @param {SpaceList} current */
  const show = ({quota, spaces}) => {
    add.disabled = spaces.length >= quota;
    fill(stale);
    fill(usage, quota ? t(add.disabled ? 'usage.full' : 'usage', {count: spaces.length, quota}) : t('usage.off'));
    fillIfChanged(list, spaces, () => (spaces.length ? spaces.map((space) => card(space, client, change)) : [emptyState(t('none'), t('none.why'))]));
  };
  /** @type {import('./forms.js').Change} */
  const change = async (attributes) => {
    show(await changeSpace(client, attributes));
    changes++;
    toast(t(attributes.action === 'del' ? 'deleted' : 'saved'));
  };
  const timer = setInterval(() => {
    const before = changes;
    if (!document.hidden) listSpaces(client).then((current) => before === changes && show(current), () => fill(stale, t('problem.connection')));
  }, REFRESH_MILLIS);
  /** @param {string} [notice] */
  const close = (notice) => {
    clearInterval(timer);
    client.close();
    document.querySelector('dialog')?.remove();
    showSignIn(notice);
  };
  client.addEventListener('ended', () => close(t('signed-out')));
  client.addEventListener('iq', (event) => client.answer(/** @type {CustomEvent<Element>} */ (event).detail, 'service-unavailable'));

  fill(page, header(sso.user === client.user && el('a', {href: '/devices'}, t('devices')), el('bdi', {class: 'soft'}, client.user),
    el('button', {id: 'sign-out', class: 'button little', type: 'button', onclick: async () => {
    close();
    if (!await signOut(sso)) showSignIn(t('problem.connection'));
  }}, t('sign-out'))),
    el('main', {}, el('div', {class: 'title'}, el('div', {}, title, usage), add), stale, list));
  show(first);
  title.focus();
}

/**
 * @param {Space} space
 * @param {Client} client
 * @param {import('./forms.js').Change} change
 */
function card(space, client, change) {
  const heading = `name-${space.id}`;
  /**
   * @param {string} label
   * @param {string | HTMLElement} value
   */
  const fact = (label, value) => el('div', {}, el('dt', {}, label), el('dd', {}, value));
  /**
   * @param {string} key
   * @param {typeof deleteSpace} open
   */
  const button = (key, open) => el('button', {id: `${key}-${space.id}`, class: key === 'delete' ? 'button danger' : 'button', type: 'button',
    'aria-describedby': heading, onclick: () => open(space, change)}, t(key));
  const origin = policy.origin ?? location.origin, link = origin + space.path;
  const invite = () => loadInvitation(client, space.id, origin)
    .then((invitation) => (invitation ? showInvitation(invitation, origin) : toast(t('problem.server'))), (failure) => toast(t(problemOf(failure))));
  // A link that admits nobody would fail the join page's check. The owner needs only the call ID.
  const entry = `${space.linkWorks || !space.call ? `${space.path}&` : `/join/${space.call}?`}user=${encodeURIComponent(client.user)}`;
  return el('article', {class: 'card space', 'aria-labelledby': heading},
    el('header', {}, el('h2', {id: heading}, el('bdi', {}, space.name)), el('div', {class: 'actions'},
      space.participants > 0 && statusBadge('well', t('participants', {count: space.participants})),
      space.waiting > 0 && statusBadge('care', t('waiting', {count: space.waiting})))),
    el('dl', {}, fact(t('call-id'), space.call ? el('bdi', {class: 'mono'}, space.call) : t('unset')),
      fact(t('passcode'), space.passcode ? el('bdi', {class: 'mono'}, space.passcode) : t('unset')),
      fact(t('waiting-room'), t(!space.waitingRoom ? 'off' : space.admitUsers ? 'guests-only' : 'on'))),
    space.linkWorks ? copyableText(link) : el('p', {class: 'soft'}, t(space.guests ? 'links-off' : 'owner-only')),
    el('div', {class: 'actions'}, el('a', {id: `join-${space.id}`, class: 'button main', href: entry, 'aria-describedby': heading}, t('join')),
      space.guests && el('button', {id: `invite-${space.id}`, class: 'button', type: 'button', 'aria-describedby': heading, onclick: invite}, t('invite')),
      button('edit', editSpace), button('new-link', replaceLink), button('delete', deleteSpace)));
}

/** @returns {Promise<Policy>} */
async function loadPolicy() {
  const answer = await fetch('/api/join/policy').then((response) => response.json()).catch(() => null);
  return answer?.success ? answer : {domain: location.hostname, others: []};
}

addEventListener('pageshow', (event) => event.persisted && location.reload());

const [policy, sso] = await Promise.all([loadPolicy(), loadSsoSession(), loadTexts('/guest').then(() => loadTexts('/spaces'))]);
document.title = `${t('title')} · Trestle`;
const login = currentLogin(sso);
if (login) {
  const problem = await signIn(login);
  if (problem) showSignIn(problem);
} else {
  showSignIn();
}
