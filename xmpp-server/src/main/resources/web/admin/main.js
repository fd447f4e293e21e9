// The entry point of the administration page: login and routing by URL fragment.
import {afterPaint, byId, el, fill} from '../shared/dom.js';
import {showLogin} from './login.js';
import {brand} from '../shared/components.js';
import {t, loadTexts} from '../shared/i18n.js';
import {logOut, currentUser} from './api.js';

const top = byId('top');
const page = byId('page');
/** Aborts the current view. */
let view = new AbortController();

const PAGES = [['#/', 'nav.cluster'], ['#/doctor', 'nav.doctor'], ['#/do/xmpp/sessions', 'nav.sessions'], ['#/do/xmpp/user/list', 'nav.users'], ['#/do/xmpp/callbridge/list', 'nav.bridges'],
  ['#/do/turn/relays', 'nav.relays'], ['#/do/pki/list', 'nav.certificates'], ['#/do/xmpp/log', 'nav.log'], ['#/commands', 'nav.commands']];

/** Renders the header for a logged-in user. */
function renderHeader() {
  fill(top,
    el('a', {class: 'skip', href: '#page', onclick: (/** @type {Event} */ event) => { event.preventDefault(); focusOn(page); }}, t('skip')),
    el('div', {class: 'wide'}, brand(), el('span', {class: 'where cut', id: 'where'}, location.host),
      el('button', {class: 'button little', onclick: endSession}, t('logout')),
      el('nav', {class: 'nav', 'aria-label': t('pages')}, ...PAGES.map(([href, text]) => el('a', {href}, t(text))))));
  top.hidden = false;
}

/**
 * @param {string} node
 * @param {string} domain empty until a domain is set
 */
function showLocation(node, domain) {
  const where = document.getElementById('where');
  if (where) where.textContent = domain ? t('where', {domain, node}) : node;
}

/** Loads the default view, which is prefetched while the user logs in. */
const dashboard = () => import('./dashboard/dashboard.js');

async function endSession() {
  await logOut().catch(() => null);
  requireLogin(false);
}

/** @param {boolean} ended whether a session has just expired */
function requireLogin(ended) {
  view.abort();
  top.hidden = true;
  showLogin(page, {ended, then: () => { renderHeader(); show(); }});
}

/** @param {HTMLElement} element */
function focusOn(element) {
  const title = element.querySelector('h1');
  title?.setAttribute('tabindex', '-1');
  title?.focus();
}

/** Shows the view that the URL fragment names, such as `#/do/xmpp/sessions?part=alice`. */
async function show() {
  view.abort();
  view = new AbortController();
  const [path, query = ''] = location.hash.slice(1).split('?');
  for (const link of top.querySelectorAll('.nav a')) {
    const here = link.getAttribute('href') === `#${path || '/'}`;
    if (here) link.setAttribute('aria-current', 'page');
    else link.removeAttribute('aria-current');
  }
  const {signal} = view;
  if (path.startsWith('/do/') || path === '/commands') {
    const {showCommand, showCommands} = await import('./commands/command-form.js');
    const shown = path === '/commands' ? showCommands(page)
      : showCommand(page, decodeURIComponent(path.slice('/do/'.length)).replaceAll('/', ' '), new URLSearchParams(query));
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
addEventListener('log-in-again', () => { if (!top.hidden) requireLogin(true); });

const [person] = await Promise.all([currentUser().catch(() => null), loadTexts('/admin')]);
if (person) {
  renderHeader();
  show();
} else {
  requireLogin(false);
  afterPaint(dashboard);
}
