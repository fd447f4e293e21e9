// The sign-in form and the XMPP session of the pages for spaces and devices.
import {isRefusal} from '../guest/authentication.js';
import {Client} from '../guest/client.js';
import {addressOf, forgetSignIn, onSignOutElsewhere, passwordLogin, signOut} from '../guest/sign-in.js';
import {XmppError} from '../guest/xmpp.js';
import {toast} from '../shared/components.js';
import {el} from '../shared/dom.js';
import {field, form} from '../shared/form.js';
import {t} from '../shared/i18n.js';

/**
 * @typedef {import('../guest/sign-in.js').Login} Login
 * @typedef {{domain: string, others: string[], origin?: string | null, logo?: string | null}} Policy the response of /api/join/policy
 */

/** @returns {Promise<Policy>} */
export async function loadPolicy() {
  const answer = await fetch('/api/join/policy').then((response) => response.json()).catch(() => null);
  return answer?.success ? answer : {domain: location.hostname, others: []};
}

/**
 * @param {string} domain completes a name that has none
 * @param {(login: Login) => Promise<string | undefined>} signIn resolves to the text of a problem, if there is one
 */
export function signInForm(domain, signIn) {
  const user = el('input', {id: 'user', required: true, dir: 'ltr', autocomplete: 'username', autocapitalize: 'none', spellcheck: 'false'});
  const password = el('input', {id: 'password', required: true, type: 'password', autocomplete: 'current-password'});
  return form([field(user, t('user')), field(password, t('password'))], [el('button', {class: 'button main'}, t('sign-in'))], async () => {
    const problem = await signIn(passwordLogin(addressOf(user.value, domain), password.value));
    if (!problem) password.value = '';
    return problem;
  });
}

/** Connects a page to the user's account, and returns it to its sign-in form when the login ends in any way. */
export class PageSession {
  #sso;
  #showSignIn;
  #lifetime = new AbortController();

  /**
   * @param {import('../shared/sso.js').SsoSession} sso
   * @param {(notice?: string) => void} showSignIn
   */
  constructor(sso, showSignIn) {
    this.#sso = sso;
    this.#showSignIn = showSignIn;
    onSignOutElsewhere(sso, () => this.end(t('signed-out')));
  }

  /**
   * Logs in and shows the page. Resolves to the text of a problem, if there is one.
   * @param {Login} login
   * @param {string[]} hosts
   * @param {(client: Client, signal: AbortSignal) => Promise<string | undefined>} show `signal` is aborted when the login ends
   */
  async start({user, password, token}, hosts, show) {
    const client = new Client(hosts, user, password, token), isTyped = Boolean(password && token), lifetime = this.#lifetime = new AbortController();
    lifetime.signal.addEventListener('abort', () => client.close());
    try {
      await client.start();
    } catch (failure) {
      if (failure instanceof XmppError && failure.condition === 'temporary-auth-failure') return t('problem.too-often');
      if (!isRefusal(failure)) return t('problem.connection');
      if (isTyped) return t('problem.sign-in');
      forgetSignIn(this.#sso, user);
      return t('signed-out');
    }
    client.addEventListener('logged-out', () => {
      forgetSignIn(this.#sso, user);
      this.end(t('signed-out'));
    });
    client.addEventListener('ended', () => this.end(t('problem.connection')));
    client.addEventListener('iq', (event) => client.answer(/** @type {CustomEvent<Element>} */ (event).detail, 'service-unavailable'));
    const problem = await show(client, lifetime.signal);
    if (problem) lifetime.abort();
    return problem;
  }

  /** @param {string} [notice] */
  end(notice) {
    this.#lifetime.abort();
    document.querySelector('dialog')?.remove();
    this.#showSignIn(notice);
  }

  signOutButton() {
    return el('button', {id: 'sign-out', class: 'button little', type: 'button', onclick: async () => {
      const confirmation = signOut(this.#sso);
      this.end();
      if (!await confirmation) toast(t('sign-out.unconfirmed'));
    }}, t('sign-out'));
  }
}
