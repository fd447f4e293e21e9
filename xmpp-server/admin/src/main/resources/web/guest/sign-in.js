// The sign-in that the pages for calls, spaces and devices share. A sign-in with a password leaves a login token (XEP-0484) in the
// browser, and single sign-on leaves a cookie. The password is never stored.
import {account, prefer, preferences} from './storage.js';
import {logOut, onLogoutElsewhere} from '../shared/logout.js';
import {loadSsoSession} from '../shared/sso.js';

/** A sign-in with a password ends when no page has used it for this long, because the computer may be shared. */
const IDLE_LIMIT_MILLIS = 12 * 3_600_000;
/** Each check is a login, so a page that stays in front repeats it rarely. */
const CHECK_MILLIS = 60_000;

/**
 * @typedef {import('./authentication.js').LoginToken} LoginToken
 * @typedef {{user: string, password: string, token?: LoginToken}} Login
 */

/**
 * Has the server invalidate a token that the browser drops. If that fails, the token stays among the user's devices until it expires.
 * @param {{user: string, secret: string}} stored
 */
const revoke = (stored) => import('./authentication.js').then(({revokeToken}) => revokeToken(stored)).catch(() => false);

/**
 * Returns a token that all tabs share through the storage, because the server replaces a token from time to time.
 * @param {string} user
 * @param {string} known the secret, or an empty string until the server has issued one
 * @returns {LoginToken}
 */
function sharedToken(user, known) {
  const agent = preferences.get().agent ?? crypto.randomUUID();
  prefer({agent});
  /** Whether the token has been stored. A token that has then left the storage must not be used, or stored again. */
  let isShared = Boolean(known);
  return {
    agent,
    get secret() {
      const stored = account.get();
      if (!isShared) return known;
      return stored?.user === user ? stored.secret : stored ? known : '';
    },
    set secret(secret) {
      const stored = account.get();
      if (!secret || (isShared && stored?.user !== user)) return;
      if (stored && stored.user !== user) revoke(stored);
      known = secret;
      account.set({user, secret, usedAt: Date.now()});
      isShared = Boolean(account.get());
    },
  };
}

/**
 * Returns the bare JID for what a user has typed.
 * @param {string} typed
 * @param {string} domain the server's primary domain
 */
export const addressOf = (typed, domain) => (typed.includes('@') ? typed.trim() : `${typed.trim()}@${domain}`).toLowerCase();

/**
 * Returns a login that becomes the browser's sign-in once it has succeeded.
 * @param {string} user
 * @param {string} password
 * @returns {Login}
 */
export const passwordLogin = (user, password) => ({user, password, token: sharedToken(user, '')});

/**
 * Returns the login of the user who is signed in, or null.
 * @param {import('../shared/sso.js').SsoSession} sso
 * @returns {Login | null}
 */
export function currentLogin(sso) {
  const stored = account.get();
  if (stored && Date.now() - stored.usedAt < IDLE_LIMIT_MILLIS) return {user: stored.user, password: '', token: sharedToken(stored.user, stored.secret)};
  if (stored) {
    account.set(null);
    revoke(stored);
  }
  return sso.user && sso.password ? {user: sso.user, password: sso.password} : null;
}

/** Notes that a page has used the sign-in until now. */
export function keepSignIn() {
  const stored = account.get();
  if (stored) account.set({...stored, usedAt: Date.now()});
}

/** Drops the stored token if the server refuses it, so that a page does not claim a sign-in that has ended. */
export async function verifySignIn() {
  const {user = '', token} = currentLogin({enabled: false}) ?? {};
  // If the server cannot be asked, the page's next login shows the result.
  if (token && !await import('./authentication.js').then(({tryToken}) => tryToken(user, token)).catch(() => true) && account.get()?.user === user) account.set(null);
}

/**
 * Checks the sign-in whenever the user returns to the page, and from time to time, for a page that has no session that the server could end.
 * @param {import('../shared/sso.js').SsoSession} sso is updated
 * @param {() => void} listener called after each check
 * @param {AbortSignal} signal
 */
export function watchSignIn(sso, listener, signal) {
  let isChecking = false;
  async function check() {
    if (isChecking || document.hidden) return;
    isChecking = true;
    const [now] = await Promise.all([sso.user ? loadSsoSession() : null, verifySignIn()]);
    if (now?.enabled && !now.user) sso.user = sso.password = undefined;
    isChecking = false;
    if (!signal.aborted) listener();
  }
  const timer = setInterval(check, CHECK_MILLIS);
  for (const type of ['focus', 'visibilitychange']) addEventListener(type, check, {signal});
  signal.addEventListener('abort', () => clearInterval(timer));
}

/**
 * Signs out of all pages and tabs. Resolves to whether the server has confirmed that.
 * @param {import('../shared/sso.js').SsoSession} sso loses its user
 */
export function signOut(sso) {
  sso.user = sso.password = undefined;
  return logOut('/api/sso/sign-out');
}

/**
 * Drops the sign-in of a user whose login the server has ended or refused.
 * @param {import('../shared/sso.js').SsoSession} sso
 * @param {string} user
 */
export function forgetSignIn(sso, user) {
  if (account.get()?.user === user) account.set(null);
  // The password of single sign-on outlasts the logout of one device.
  if (sso.user === user) signOut(sso);
}

/**
 * @param {import('../shared/sso.js').SsoSession} sso loses its user
 * @param {() => void} listener called when another tab has signed out
 */
export const onSignOutElsewhere = (sso, listener) => onLogoutElsewhere(() => {
  sso.user = sso.password = undefined;
  account.set(null); // This tab may not have seen the other tab's write yet.
  listener();
});
