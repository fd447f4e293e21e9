// Authenticates a stream with a password, or with a login token (XEP-0484). The token keeps a user signed in across pages and reloads
// without storing the password.
import {browserName} from './browser-name.js';
import {openFirst} from './sockets.js';
import {preferences} from './storage.js';
import {Stream, TIMEOUT_MILLIS, XmppError, xml} from './xmpp.js';

const SASL = 'urn:ietf:params:xml:ns:xmpp-sasl';
const SASL2 = 'urn:xmpp:sasl:2';
const FAST = 'urn:xmpp:fast:0';
const TOKEN_MECHANISM = 'HT-SHA-256-NONE';
/** The conditions with which a server refuses the credentials themselves (RFC 6120 6.5). */
const REFUSED_CREDENTIALS = ['not-authorized', 'account-disabled', 'credentials-expired'];

/**
 * Returns whether a failure means that the password, the token or the account is not valid.
 * @param {unknown} failure
 */
export const isRefusal = (failure) => failure instanceof XmppError && REFUSED_CREDENTIALS.includes(failure.condition);

/**
 * @typedef {object} LoginToken
 * @property {string} agent the ID of this browser, to which the token is bound
 * @property {string} secret empty until the server has issued one; it is replaced when the server issues another
 */

/** @param {string} text */
const utf8 = (text) => new TextEncoder().encode(text);
/** @param {Iterable<number>} bytes */
const base64 = (bytes) => btoa(String.fromCharCode(...bytes));

/**
 * @param {import('./xmpp.js').Stream} stream a stream that has not been opened yet
 * @param {{user: string, password: string, token?: LoginToken}} credentials
 * @param {boolean} [invalidate] whether this is the last use of the token
 */
export async function authenticate(stream, {user, password, token}, invalidate = false) {
  if (!password && !token?.secret) throw new XmppError('not-authorized');
  const [name, domain] = user.split('@'), plain = base64(utf8(`\0${name}\0${password}`));
  const features = await stream.open(domain);
  if (!token || !features.getElementsByTagNameNS(FAST, 'fast').length) {
    if (!password) throw new XmppError('invalid-mechanism');
    requireSuccess(await stream.exchange(xml('auth', SASL, {mechanism: 'PLAIN'}, plain)));
    await stream.open(domain);
    return;
  }
  const response = password ? plain : base64([...utf8(`${name}\0`), ...await prove(token.secret)]);
  const success = requireSuccess(await stream.exchange(xml('authenticate', SASL2, {mechanism: password ? 'PLAIN' : TOKEN_MECHANISM},
    xml('initial-response', SASL2, {}, response), xml('user-agent', SASL2, {id: token.agent}, xml('software', SASL2, {}, browserName(navigator.userAgent))),
    password ? xml('request-token', FAST, {mechanism: TOKEN_MECHANISM}) : xml('fast', FAST, {invalidate: invalidate ? 'true' : null}))));
  token.secret = success.getElementsByTagNameNS(FAST, 'token')[0]?.getAttribute('token') ?? token.secret;
  await stream.next(); // The stream features follow without a restart.
}

/**
 * Logs in with a token, without starting a session. Resolves to whether the token was valid, and rejects if that is unknown.
 * @param {string} user
 * @param {LoginToken} token
 * @param {boolean} [invalidate]
 */
export async function tryToken(user, token, invalidate = false) {
  const stream = new Stream((await openFirst([location.host], TIMEOUT_MILLIS)).socket, () => undefined, () => undefined);
  try {
    await authenticate(stream, {user, password: '', token}, invalidate);
    return true;
  } catch (failure) {
    if (isRefusal(failure)) return false;
    throw failure;
  } finally {
    stream.close();
  }
}

/**
 * Has the server invalidate a token that the browser no longer stores.
 * @param {{user: string, secret: string}} stored
 */
export const revokeToken = ({user, secret}) => tryToken(user, {agent: preferences.get().agent ?? '', secret}, true).then(() => true);

/** @param {Element} answer */
function requireSuccess(answer) {
  if (answer.localName !== 'success') throw new XmppError(answer.firstElementChild?.localName ?? 'not-authorized');
  return answer;
}

/** @param {string} secret */
async function prove(secret) {
  const key = await crypto.subtle.importKey('raw', utf8(secret), {name: 'HMAC', hash: 'SHA-256'}, false, ['sign']);
  return new Uint8Array(await crypto.subtle.sign('HMAC', key, utf8('Initiator')));
}
