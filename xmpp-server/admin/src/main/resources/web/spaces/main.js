// The page at /spaces, on which a user signs in and manages the spaces that the account owns.
import {showInvitation} from '../guest/invitation.js';
import {currentLogin} from '../guest/sign-in.js';
import {brand, copyableText, emptyState, statusBadge, toast} from '../shared/components.js';
import {byId, el, fill, fillIfChanged} from '../shared/dom.js';
import {loadTexts, t} from '../shared/i18n.js';
import {loadSsoSession, ssoUrl} from '../shared/sso.js';
import {deleteSpace, editSpace, replaceLink} from './forms.js';
import {changeSpace, listSpaces, loadInvitation, problemOf} from './requests.js';
import {loadPolicy, PageSession, signInForm} from './session.js';

/**
 * @typedef {import('./requests.js').Space} Space
 * @typedef {import('./requests.js').SpaceList} SpaceList
 * @typedef {import('../guest/client.js').Client} Client
 */

/** The interval at which the numbers of participants and waiting guests are updated. */
const REFRESH_MILLIS = 5_000;

const page = byId('page');

/** @param {...(HTMLElement | false)} actions */
const header = (...actions) => el('header', {class: 'top'},
  policy.logo ? el('a', {href: '/join'}, el('img', {src: policy.logo, alt: t('join-call')})) : brand('/join'), el('div', {class: 'actions'}, ...actions));

/** @param {string} [notice] */
function showSignIn(notice) {
  fill(page, header(el('a', {href: '/join'}, t('join-call'))), el('main', {class: 'narrow'},
    el('h1', {}, t('title')), el('p', {role: notice ? 'alert' : null}, notice ?? t('sign-in.why')),
    sso.enabled && el('a', {class: 'button', href: ssoUrl('/spaces')}, t('sso')), signInForm(policy.domain, signIn)));
  byId('user').focus();
}

/**
 * Resolves to the text of a problem, if there is one.
 * @param {import('../guest/sign-in.js').Login} login
 */
const signIn = (login) => session.start(login, [location.host, ...policy.others], (client, signal) =>
  listSpaces(client).then((first) => { showSpaces(client, first, signal); return undefined; }, (failure) => t(problemOf(failure))));

/**
 * @param {Client} client
 * @param {SpaceList} first
 * @param {AbortSignal} signal
 */
function showSpaces(client, first, signal) {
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
  signal.addEventListener('abort', () => clearInterval(timer));

  fill(page, header(el('a', {href: '/devices'}, t('devices')), el('bdi', {class: 'soft'}, client.user), session.signOutButton()),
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
    .then((invitation) => showInvitation(invitation, origin), (failure) => toast(t(problemOf(failure))));
  // A link that admits nobody would fail the join page's check. The owner needs only the call ID.
  const entry = `${space.linkWorks || !space.call ? `${space.path}&` : `/join/${space.call}?`}user`;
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
      button('edit', editSpace), button('new-link', replaceLink), !space.ofGroup && button('delete', deleteSpace)),
    space.ofGroup && el('p', {class: 'soft small'}, t('problem.group')));
}

addEventListener('pageshow', (event) => event.persisted && location.reload());

const [policy, sso] = await Promise.all([loadPolicy(), loadSsoSession(), loadTexts('/guest', '/spaces')]);
document.title = `${t('title')} · Trestle`;
const session = new PageSession(sso, showSignIn), login = currentLogin(sso);
if (login) {
  const problem = await signIn(login);
  if (problem) showSignIn(problem);
} else {
  showSignIn();
}
