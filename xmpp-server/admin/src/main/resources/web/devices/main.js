// The page at /devices, on which a user logs devices out or, with single sign-on, issues and revokes a password for each. It also explains
// why a sign-in has failed.
import {currentLogin} from '../guest/sign-in.js';
import {brand, copyableText, emptyState, toast} from '../shared/components.js';
import {byId, el, fill} from '../shared/dom.js';
import {field} from '../shared/form.js';
import {formatDate, formatTime, hasText, loadTexts, t} from '../shared/i18n.js';
import {loadSsoSession, ssoRequest, ssoUrl} from '../shared/sso.js';
import {showDialog} from '../spaces/forms.js';
import {loadPolicy, PageSession, signInForm} from '../spaces/session.js';
import {loginList} from './logins.js';

/**
 * @typedef {{id: string, name: string, created: string, browser: boolean, current: boolean}} DevicePassword
 * @typedef {{limit: number, signInBy?: string, passwords: DevicePassword[]}} PasswordList
 */

/** The last part of the key of the text for each HTTP status. @type {Record<number, string>} */
const PROBLEMS = {400: 'invalid', 401: 'signed-out', 409: 'limit', 429: 'busy'};

const page = byId('page');
const query = new URLSearchParams(location.search);

/** @param {...HTMLElement} actions */
const header = (...actions) => el('header', {class: 'top'}, brand('/join'), el('div', {class: 'actions'}, ...actions));

/** @param {unknown} failure */
const explain = (failure) => t(`problem.${PROBLEMS[/** @type {{cause: number}} */ (failure).cause] ?? 'server'}`);

/**
 * Rejects with an error whose cause is the HTTP status. A password that is already gone counts as revoked.
 * @param {string} path
 * @param {Record<string, string>} [fields]
 */
async function request(path, fields) {
  const {status, body} = await ssoRequest(path, fields);
  if (status === 401) session.end(t('problem.signed-out'));
  if (status !== 200 && !(status === 404 && fields?.id)) throw new Error(body?.error, {cause: status});
  return body;
}

/** @param {string} [notice] */
function showSignIn(notice) {
  fill(page, header(), el('main', {class: 'narrow'}, el('h1', {}, t('logins')), el('p', {role: notice ? 'alert' : null}, notice ?? t('sign-in.why')),
    sso.enabled && el('a', {class: 'button', href: ssoUrl('/devices')}, t('sso')), signInForm(policy.domain, signIn)));
  byId('user').focus();
}

/** @param {string} user */
const accountHeader = (user) => header(el('a', {href: '/spaces'}, t('spaces')), el('bdi', {class: 'soft'}, user), session.signOutButton());

/**
 * Shows the devices of an account with a password. Resolves to the text of a problem, if there is one.
 * @param {import('../guest/sign-in.js').Login} login
 */
const signIn = (login) => session.start(login, [location.host, ...policy.others], async (client) => {
  const list = await loginList(client).catch(() => null), title = el('h1', {tabindex: '-1'}, t('logins'));
  if (!list) return t('problem.connection');
  fill(page, accountHeader(client.user), el('main', {}, el('div', {}, title, el('p', {class: 'soft'}, t('logins.why'))), list));
  title.focus();
  return undefined;
});

/** @param {string} reason */
function showFailure(reason) {
  const wanted = query.get('return') ?? '', destination = /^\/(\w+(\/[^?#]*)?)?([?#].*)?$/.test(wanted) ? wanted : '/devices';
  fill(page, header(), el('main', {class: 'narrow'},
    el('div', {class: 'notice stop', role: 'alert'}, el('h1', {}, t('failed')), el('p', {}, t(hasText(`failed.${reason}`) ? `failed.${reason}` : 'failed.provider'))),
    el('div', {class: 'actions'}, el('a', {class: 'button main', href: ssoUrl(destination)}, t('again')), el('a', {class: 'button', href: destination}, t('back')))));
}

/** @param {string} user */
async function showPasswords(user) {
  const title = el('h1', {tabindex: '-1'}, t('title')), usage = el('p', {class: 'soft', id: 'usage'});
  const issued = el('div', {role: 'status', hidden: true}), lists = el('div', {class: 'spaces'});
  const add = el('button', {id: 'add', class: 'button main', type: 'button', 'aria-describedby': 'usage', onclick: issue}, t('add'));
  /** The ID of the password that is on the screen. */
  let shownId = '';

  async function refresh() {
    /** @type {PasswordList} */
    const {limit, signInBy, passwords} = await request('passwords');
    const devices = passwords.filter((each) => !each.browser);
    add.disabled = devices.length >= limit;
    fill(usage, t('usage', {count: devices.length, limit}));
    if (!devices.some(({id}) => id === shownId)) {
      issued.hidden = true;
      fill(issued);
    }
    fill(lists, signInBy && el('p', {class: 'notice care'}, t('sign-in-by', {date: formatDate(signInBy)})),
      devices.length ? list(t('devices'), devices) : emptyState(t('none'), t('none.why')),
      list(t('browsers'), passwords.filter((each) => each.browser)));
  }

  function issue() {
    const name = el('input', {id: 'name', required: true, maxlength: '60', pattern: '.*\\S.*', dir: 'auto', autocomplete: 'off'});
    showDialog(t('add'), [field(name, t('name'), t('name.hint'))], el('button', {class: 'button main'}, t('create')), async () => {
      const {id, password} = await request('passwords', {name: name.value});
      shownId = id;
      issued.hidden = false;
      fill(issued, el('section', {class: 'notice well issued'}, el('h2', {}, t('issued', {name: name.value.trim()})), el('p', {}, t('issued.why')),
        el('dl', {}, el('dt', {}, t('address')), el('dd', {}, copyableText(user)), el('dt', {}, t('password')), el('dd', {id: 'password'}, copyableText(password)))));
      // The password exists now, so a failure to list it must not invite a second attempt.
      await refresh().catch((failure) => toast(explain(failure)));
    }, explain);
  }

  /** @param {DevicePassword} password */
  function revoke({id, name, browser}) {
    showDialog(browser ? t('end.title') : t('revoke.title', {name}), [el('p', {}, t(browser ? 'end.why' : 'revoke.why'))],
      el('button', {class: 'button danger'}, t(browser ? 'sign-out' : 'revoke')), async () => {
        await request('passwords/revoke', {id});
        await refresh();
        toast(t('revoked'));
      }, explain);
  }

  /**
   * @param {string} heading
   * @param {DevicePassword[]} passwords
   */
  const list = (heading, passwords) => el('section', {class: 'card devices'}, el('h2', {}, heading), el('ul', {}, ...passwords.map((each) =>
    el('li', {},
      el('div', {id: `name-${each.id}`}, el('b', {}, each.browser ? t(each.current ? 'browser.this' : 'browser.other') : el('bdi', {}, each.name)),
        el('p', {class: 'soft small'}, t('since', {time: formatTime(each.created)}))),
      !each.current && el('button', {id: `revoke-${each.id}`, class: 'button little danger', type: 'button', 'aria-describedby': `name-${each.id}`,
        onclick: () => revoke(each)}, t(each.browser ? 'sign-out' : 'revoke'))))));

  await refresh();
  fill(page, accountHeader(user),
    el('main', {}, el('div', {class: 'title'}, el('div', {}, title, usage), add), issued, lists));
  title.focus();
}

addEventListener('pageshow', (event) => event.persisted && location.reload());

const [policy, sso] = await Promise.all([loadPolicy(), loadSsoSession(), loadTexts('/spaces', '/devices')]);
document.title = `${t('logins')} · Trestle`;
const session = new PageSession(sso, showSignIn), problem = query.get('problem'), login = currentLogin(sso);
if (problem) showFailure(problem);
else if (sso.user) await showPasswords(sso.user).catch((failure) => showSignIn(explain(failure)));
else if (login) await signIn(login).then((notice) => notice && showSignIn(notice));
else showSignIn();
