// Ends every login of this browser, in all of its tabs, whether or not a server can be reached.
import {account} from '../guest/storage.js';

/** The server accepts the cookie of a session only together with the value that this cookie had at the login. */
const KEY_COOKIE = '__Host-trestle-browser';
/** This is longer than any session. */
const KEY_LIFETIME_SECONDS = 7 * 86_400;
/** Makes the next single sign-on ask the provider for a new login. */
const LOGGED_OUT_COOKIE = '__Host-trestle-logged-out';
const LOGGED_OUT_LIFETIME_SECONDS = 400 * 86_400;
const TIMEOUT_MILLIS = 15_000;
const CHANNEL = 'trestle.logout';

/** Identifies this tab, which must not react to its own logout. */
const tab = crypto.getRandomValues(new Uint32Array(2)).join();

/** @param {string} [value] */
function setKey(value = crypto.getRandomValues(new Uint32Array(4)).join('-')) {
  // Single sign-on returns from another site, and its request must carry the key.
  document.cookie = `${KEY_COOKIE}=${value}; Path=/; Max-Age=${KEY_LIFETIME_SECONDS}; Secure; SameSite=Lax`;
}

/** Gives the browser the key to which the server binds its next session. */
export const prepareLogin = () => setKey(document.cookie.match(`(?:^|; )${KEY_COOKIE}=([^;]+)`)?.[1]);

/**
 * Ends the logins in the browser first, and then asks the server to end them too. Resolves to whether the server has confirmed that.
 * @param {string} path the request that ends the page's session on the server
 */
export async function logOut(path) {
  setKey();
  document.cookie = `${LOGGED_OUT_COOKIE}=1; Path=/; Max-Age=${LOGGED_OUT_LIFETIME_SECONDS}; Secure; SameSite=Lax`;
  const stored = account.get(), channel = new BroadcastChannel(CHANNEL);
  account.set(null);
  channel.postMessage(tab);
  channel.close();
  const [hasEnded, isRevoked] = await Promise.all([
    fetch(path, {method: 'POST', headers: {'x-trestle': '1'}, keepalive: true, signal: AbortSignal.timeout(TIMEOUT_MILLIS)}).then(({ok}) => ok, () => false),
    !stored || import('../guest/authentication.js').then(({revokeToken}) => revokeToken(stored)).catch(() => false)]);
  return hasEnded && isRevoked;
}

/**
 * Calls the listener whenever another tab has logged out.
 * @param {() => void} listener
 */
export function onLogoutElsewhere(listener) {
  new BroadcastChannel(CHANNEL).addEventListener('message', ({data}) => data !== tab && listener());
}
