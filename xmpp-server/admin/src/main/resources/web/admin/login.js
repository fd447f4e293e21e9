// The login form and its error messages.
import {relayCheckLink} from '../guest/relay-check-link.js';
import {el, fill, svg} from '../shared/dom.js';
import {brand, commandLine, toast} from '../shared/components.js';
import {t} from '../shared/i18n.js';
import {loadSsoSession, ssoUrl} from '../shared/sso.js';
import {ApiError, explain, logIn} from './api.js';

/** The message key for each HTTP status. */
const REFUSED = /** @type {Record<number, string>} */ ({
  401: 'login.wrong', 403: 'login.no-administrator', 429: 'login.too-often', 0: 'login.no-answer'});

/**
 * Shows the form, and calls `then` after a successful login.
 * @param {HTMLElement} page
 * @param {{ended?: string, purpose?: string, then: () => void}} options `ended` is the server's keyword for why a session has just ended;
 *     `purpose` says why another page than the console needs a login
 */
export function showLogin(page, {ended, purpose, then}) {
  document.title = `${t('login')} · Trestle`;
  const name = el('input', {id: 'name', name: 'user', autocomplete: 'username', autocapitalize: 'none', spellcheck: 'false',
    required: true, 'aria-describedby': 'name-hint'});
  const password = el('input', {id: 'password', name: 'password', type: 'password', autocomplete: 'current-password', required: true,
    'aria-describedby': 'wrong'});
  const errorMessage = el('p', {class: 'wrong', id: 'wrong', role: 'alert'});
  const submitButton = el('button', {class: 'button main'}, t('login'));

  // The form never waits for this, so that a local administrator can always log in.
  loadSsoSession().then(({enabled, user}) => enabled && submitButton.after(
    el('a', {class: 'button', href: ssoUrl(`/${location.hash}`)}, t('login.sso')),
    user ? el('p', {class: 'small', role: 'status'}, t('login.sso.no-role', {user}), ' ', el('a', {href: '/devices'}, t('login.sso.devices'))) : ''));

  /** @param {SubmitEvent} event */
  async function submit(event) {
    event.preventDefault();
    submitButton.disabled = true;
    password.removeAttribute('aria-invalid');
    fill(errorMessage);
    try {
      const {note} = await logIn(name.value.trim(), password.value);
      password.value = '';
      then();
      if (note) toast(t('login.here'));
    } catch (error) {
      const status = error instanceof ApiError ? error.status : 0;
      fill(errorMessage, REFUSED[status] ? t(REFUSED[status]) : explain(error), status === 403 && el('p', {}, explain(error)));
      if (status === 401) password.setAttribute('aria-invalid', 'true');
      password.select();
    } finally {
      submitButton.disabled = false;
    }
  }

  fill(page,
    el('div', {class: 'yard'},
      el('div', {class: 'head'}, brand(), el('span', {class: 'soft cut'}, el('bdi', {}, location.host))),
      el('div', {class: 'under'}, steel(),
        el('form', {class: 'hang', onsubmit: submit},
          el('h1', {class: 'unseen'}, t('login')),
          purpose && el('p', {}, purpose),
          ended && el('div', {class: 'notice rest', role: 'status'},
            el('h2', {class: 'sign'}, t('login.ended')), el('p', {class: 'small'}, t(`login.ended.${ended}`))),
          el('div', {class: 'field'}, el('label', {for: 'name'}, t('login.name')), name,
            el('span', {class: 'hint', id: 'name-hint'}, t('login.name.hint'))),
          el('div', {class: 'field'}, el('label', {for: 'password'}, t('login.password')), password, errorMessage),
          submitButton,
          el('details', {class: 'small'}, el('summary', {}, t('login.none')), el('p', {}, t('login.none.why')), commandLine('trestle user add admin admin')),
          el('nav', {class: 'links', 'aria-label': t('for-guests')}, el('a', {href: '/join'}, t('join')), !purpose && relayCheckLink())))));
  name.focus();
}

const steel = () =>
  svg('svg', {'aria-hidden': 'true'},
    svg('defs', {},
      svg('pattern', {id: 'bents', width: 260, height: 960, patternUnits: 'userSpaceOnUse', x: '50%'},
        svg('path', {class: 'steel', d: 'M-12 10-60 960M12 10 60 960M248 10 200 960M272 10 320 960M16 40 228 300M244 40 32 300'
          + 'M30 330 216 600M230 330 44 600M-20 315H280M-20 615H280'}))),
    svg('rect', {width: '100%', height: '100%', fill: 'url(#bents)'}),
    svg('rect', {class: 'beam', width: '100%', height: 10}));
