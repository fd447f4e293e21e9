// The sign-in that the pages for calls, spaces and devices share. A sign-in with a password leaves a login token (XEP-0484) in the
// browser, and single sign-on leaves a cookie. The password is never stored.
import {account, prefer, preferences} from './storage.js';
import {ssoSignOut} from '../shared/sso.js';

/** A sign-in with a password ends when no page has used it for this long, because the computer may be shared. */
const IDLE_LIMIT_MILLIS = 12 * 3_600_000;

/**
 * @typedef {import('./authentication.js').LoginToken} LoginToken
 * @typedef {{user: string, password: string, token?: LoginToken}} Login
 */

/**
 * Returns a token that all tabs share through the storage, because the server replaces a token from time to time.
 * @param {string} user
 * @param {string} known the secret, or an empty string until the server has issued one
 * @returns {LoginToken}
 */
function sharedToken(user, known) {
  const agent = preferences.get().agent ?? crypto.randomUUID();
  prefer({agent});
  return {
    agent,
    get secret() {
      const stored = account.get();
      return known && stored?.user === user ? stored.secret : known;
    },
    set secret(secret) {
      known = secret;
      if (secret) account.set({user, secret, usedAt: Date.now()});
    },
  };
}

/**
 * Returns the bare JID for what a user has typed.
 * @param {string} typed
 * @param {string} domain the server's primary domain
 */
export const addressOf = (typed, domain) => (typed.includes('@') ? typed : `${typed}@${domain}`).trim().toLowerCase();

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
  if (stored) forgetSignIn();
  return sso.user && sso.password ? {user: sso.user, password: sso.password} : null;
}

/** Notes that a page has used the sign-in until now. */
export function keepSignIn() {
  const stored = account.get();
  if (stored) account.set({...stored, usedAt: Date.now()});
}

/** Drops a token that the server has refused. */
export const forgetSignIn = () => account.set(null);

/**
 * Signs out of all pages at once, and has the token invalidated. Resolves to false if the server has not confirmed the end of a
 * single sign-on session.
 * @param {import('../shared/sso.js').SsoSession} sso loses its user
 */
export async function signOut(sso) {
  const stored = account.get(), {agent} = preferences.get();
  forgetSignIn();
  if (stored && agent) {
    // If the server cannot be reached, the token expires there, and nobody has it any more.
    import('./client.js').then(({Client}) => new Client([location.host], stored.user, '', {agent, secret: stored.secret}).revokeToken()).catch(() => undefined);
  }
  if (sso.user && !await ssoSignOut()) return false;
  sso.user = sso.password = undefined;
  return true;
}
