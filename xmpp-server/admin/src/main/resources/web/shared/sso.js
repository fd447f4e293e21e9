// The browser's session at the OpenID provider, which all pages share.
import {prepareLogin} from './logout.js';

/**
 * @typedef {object} SsoSession
 * @property {boolean} enabled whether the server offers single sign-on
 * @property {string} [user] the bare JID, if the person has signed in
 * @property {string} [password] logs in to XMPP until the person signs out, and at most for a day
 */

/**
 * Sends a request to /api/sso. It is a POST if it has fields. The status is 0 if the server has not answered.
 * @param {string} path
 * @param {Record<string, string>} [fields]
 * @returns {Promise<{status: number, body: any}>}
 */
export async function ssoRequest(path, fields) {
  try {
    const response = await fetch(`/api/sso/${path}`,
      fields && {method: 'POST', headers: {'content-type': 'application/json', 'x-trestle': '1'}, body: JSON.stringify(fields)});
    return {status: response.status, body: await response.json()};
  } catch {
    return {status: 0, body: null};
  }
}

/** @returns {Promise<SsoSession>} */
export async function loadSsoSession() {
  const {status, body} = await ssoRequest('session');
  return status === 200 ? body : {enabled: false};
}

/**
 * Prepares a sign-in, and returns the URL that leads to the provider.
 * @param {string} destination the path and query of the page to show afterwards
 */
export function ssoUrl(destination) {
  prepareLogin();
  return `/sso/start?${new URLSearchParams({return: destination})}`;
}
