// The entry point of the administration page: login and routing by URL fragment.
import {afterPaint, byId, el, fill} from '../shared/dom.js';
import {showLogin} from './login.js';
import {brand} from '../shared/components.js';
import {hasText, t, loadTexts} from '../shared/i18n.js';
import {logOut, onLogoutElsewhere} from '../shared/logout.js';
import {currentUser, query} from './api.js';
import {consoleLinks, otherNodes} from './other-consoles.js';

const top = byId('top');
const page = byId('page');
/** Aborts the current view. */
let view = new AbortController();
/** The other nodes, on which this browser may be logged in too. @type {import('./api-types.js').Peer[]} */
let others = [];

/** The pages by group. Each name is a path, and a text after the prefix `nav.`. */
const TAB_GROUPS = Object.entries({
  system: ['cluster', 'nodes', 'doctor', 'incidents', 'backups', 'certificates', 'log', 'commands'],
  accounts: ['users', 'operators', 'sessions'],
  calls: ['spaces', 'history', 'bridges', 'relays'],
  chat: ['rooms', 'spam', 'federation']});

/** The management pages by path. Each is loaded when it is first opened. */
const MANAGEMENT_PAGES = new Map(Object.entries({
  '/nodes': () => import('./manage/nodes.js'),
  '/incidents': () => import('./manage/incidents.js'),
  '/backups': () => import('./manage/backups.js'),
  '/operators': () => import('./manage/operators.js'),
  '/users': () => import('./manage/users.js'),
  '/users/import': () => import('./manage/user-import.js'),
  '/users/access': () => import('./manage/user-access.js'),
  '/users/events': () => import('./manage/user-events.js'),
  '/users/groups': () => import('./manage/groups.js'),
  '/users/links': () => import('./manage/links.js'),
  '/sessions': () => import('./manage/sessions.js'),
  '/spaces': () => import('./manage/spaces.js'),
  '/history': () => import('./manage/call-history.js'),
  '/rooms': () => import('./manage/rooms.js'),
  '/spam': () => import('./manage/spam.js'),
  '/bridges': () => import('./manage/bridges.js'),
  '/relays': () => import('./manage/relays.js'),
  '/federation': () => import('./manage/federation.js'),
  '/certificates': () => import('./manage/certificates.js'),
  '/log': () => import('./manage/log.js')}));

/** Renders the header for a logged-in user. */
function renderHeader() {
  fill(top,
    el('a', {class: 'skip', href: '#page', onclick: (/** @type {Event} */ event) => { event.preventDefault(); focusOn(page); }}, t('skip')),
    el('div', {class: 'wide'}, brand(), el('span', {class: 'where cut', id: 'where'}, location.host),
      el('button', {class: 'button little', onclick: endSession}, t('logout')),
      ...navigation()));
  top.hidden = false;
  // Several pages act on "this node", so the header names it. If the queries fail, it keeps the host name.
  query('xmpp cluster status').then(async (/** @type {import('./api-types.js').Status} */ status) => {
    others = otherNodes(status);
    showLocation(status.peers.find((peer) => peer.id === status.self)?.name ?? status.self, (await query('xmpp')).domain);
  }).catch(() => {});
}

/** Creates the links to the pages, and the button behind which a narrow screen hides them. */
function navigation() {
  /** @param {boolean} open */
  const setOpen = (open) => toggle.setAttribute('aria-expanded', String(open));
  /** @type {HTMLElement} */
  const toggle = el('button', {class: 'button little nav-toggle', 'aria-controls': 'nav', 'aria-expanded': 'false',
    onclick: () => setOpen(toggle.getAttribute('aria-expanded') === 'false')}, t('nav.menu'));
  return [toggle, el('nav', {class: 'nav', id: 'nav', 'aria-label': t('pages')}, ...TAB_GROUPS.map(([group, tabs]) =>
    el('div', {role: 'group', 'aria-labelledby': `nav-${group}`}, el('span', {id: `nav-${group}`}, t(`nav.group.${group}`)),
      ...tabs.map((tab) => el('a', {href: tab === 'cluster' ? '#/' : `#/${tab}`, onclick: () => setOpen(false)}, t(`nav.${tab}`))))))];
}

/**
 * @param {string} node
 * @param {string} domain empty until a domain is set
 */
function showLocation(node, domain) {
  const where = document.getElementById('where');
  if (where) where.textContent = domain ? t('location', {domain, node}) : node;
}

/** Loads the default view, which is prefetched while the user logs in. */
const dashboard = () => import('./dashboard/dashboard.js');

/** A page cannot reach the cookies of another address, so only the cluster can end this browser's logins on the other nodes. */
async function endSession() {
  const confirmation = logOut('/api/logout'), notice = el('div', {role: 'status'});
  /** @param {'pending' | 'confirmed' | 'unconfirmed'} state */
  const report = (state) => fill(notice, (state === 'unconfirmed' || others.length > 0) && el('div', {class: `notice ${state === 'confirmed' ? 'rest' : 'care'}`},
    el('h2', {class: 'sign'}, t('logout.done', {host: location.host})), state === 'unconfirmed' && el('p', {class: 'small'}, t('logout.unconfirmed')),
    ...(others.length ? [el('p', {class: 'small'}, t(state === 'confirmed' ? 'logout.others.ended' : 'logout.others.open')), consoleLinks(others)] : [])));
  requireLogin();
  page.querySelector('h1')?.after(notice);
  report('pending');
  report(await confirmation ? 'confirmed' : 'unconfirmed');
}

/** @param {string} [ended] why a session has just ended */
function requireLogin(ended) {
  // Even a dialog that holds a new secret must not stay for the next person.
  for (const dialog of document.querySelectorAll('dialog')) dialog.removeAttribute('closedby');
  closeView();
  top.hidden = true;
  showLogin(page, {ended, then: () => { renderHeader(); show(); }});
}

function closeView() {
  view.abort();
  for (const dialog of document.querySelectorAll('dialog')) dialog.close();
}

/** @param {HTMLElement} element */
function focusOn(element) {
  const title = element.querySelector('h1');
  title?.setAttribute('tabindex', '-1');
  title?.focus();
}

/** Shows the view that the URL fragment names, such as `#/sessions?part=alice`. */
async function show() {
  try {
    await route();
  } catch (error) {
    // The scripts of a view are fetched when it is opened, and the node may be down by then.
    fill(page, el('div', {class: 'sheet wide'}, el('p', {class: 'notice stop', role: 'alert'}, t('page.failed'))));
    console.error(error);
  }
}

async function route() {
  closeView();
  view = new AbortController();
  const [path, search = ''] = location.hash.slice(1).split('?');
  for (const link of top.querySelectorAll('.nav a')) {
    link.removeAttribute('aria-current');
    if (link.getAttribute('href') === `#/${path.startsWith('/do/') ? 'commands' : path.split('/')[1] ?? ''}`) {
      link.setAttribute('aria-current', 'page');
    }
  }
  const {signal} = view;
  const management = MANAGEMENT_PAGES.get(path);
  if (management) {
    const [module] = await Promise.all([management(), hasText('read-only') || loadTexts('/admin/manage')]);
    if (signal.aborted) return;
    module.show({page, params: new URLSearchParams(search), signal});
    focusOn(page);
  } else if (path.startsWith('/do/') || path === '/commands') {
    const {showCommand, showCommands} = await import('./commands/command-form.js');
    const shown = path === '/commands' ? showCommands(page)
      : showCommand(page, decodeURIComponent(path.slice('/do/'.length)).replaceAll('/', ' '), new URLSearchParams(search));
    await shown;
    if (!signal.aborted) focusOn(page);
  } else if (path === '/doctor') {
    const {showDoctor} = await import('./doctor.js');
    const shown = showDoctor(page, signal);
    focusOn(page);
    await shown;
  } else {
    const {showDashboard} = await dashboard();
    if (!signal.aborted) await showDashboard(page, signal, showLocation);
  }
}

addEventListener('hashchange', () => { if (!top.hidden) show(); });
addEventListener('log-in-again', (event) => { if (!top.hidden) requireLogin(/** @type {CustomEvent<string>} */ (event).detail); });
addEventListener('pageshow', (event) => event.persisted && location.reload());
onLogoutElsewhere(() => { if (!top.hidden) requireLogin('logged-out'); });

const [person] = await Promise.all([currentUser().catch(() => null), loadTexts('/admin')]);
if (person) {
  renderHeader();
  show();
} else {
  requireLogin();
  afterPaint(dashboard);
}
