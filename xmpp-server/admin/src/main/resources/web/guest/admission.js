// Obtains admission to a call: over HTTP for a guest, and over XMPP for a user who signs in or a participant who rejoins.
import {isRefusal} from './authentication.js';
import {Client} from './client.js';
import {XmppError, xml} from './xmpp.js';

export const CALLS = 'urn:trestle:calls:0';

/**
 * @typedef {object} Admission
 * @property {string} call the call's JID
 * @property {string} name the call's name
 * @property {string} nickname the resource of the participant's JID in the call
 * @property {string} ticket empty for a call on a third-party bridge
 * @property {string} instance identifies the process of the call bridge
 */

/** The causes that the stanza errors of the server and the call bridge stand for. @type {Record<string, string>} */
export const REFUSALS = {
  'not-authorized': 'call', 'resource-constraint': 'full', 'not-allowed': 'locked', forbidden: 'removed', gone: 'ended',
  'policy-violation': 'too-often', 'jid-malformed': 'name'};

/** A failure to join or to stay in a call. */
export class JoinError extends Error {
  /**
   * @param {string} reason the last part of the key of the text to show
   * @param {number} [code] the error code of a relay
   */
  constructor(reason, code = 0) {
    super(reason);
    this.reason = reason;
    this.code = code;
  }
}

/**
 * @param {string} path
 * @param {Record<string, string>} fields
 */
export const post = (path, fields) =>
  fetch(path, {method: 'POST', headers: {'content-type': 'application/json'}, body: JSON.stringify(fields), keepalive: true}).catch(() => null);

/**
 * Asks for a guest account and logs in with it.
 * @param {Record<string, string>} credentials the call ID, with the passcode or the secret of a link
 * @param {(number: string) => void} onCase receives the number under which the server logs this attempt
 * @returns {Promise<{client: Client, admission: Admission}>}
 */
export async function admitGuest(credentials, onCase) {
  const response = await post('/api/join', credentials);
  const answer = await response?.json().catch(() => null);
  onCase(answer?.case ?? '');
  if (!answer?.success) throw new JoinError(answer?.cause ?? (response?.status === 400 ? 'call' : 'service'));
  const client = new Client([location.host, ...answer.others], answer.user, answer.password);
  await client.start().catch(() => { throw new JoinError('login'); });
  const {call, name, nickname = answer.user.split('@')[0], ticket = '', instance = ''} = answer;
  return {client, admission: {call, name, nickname, ticket, instance}};
}

/**
 * Logs in with an existing account, and asks for a ticket.
 * @param {Record<string, string>} credentials as for a guest, but the owner needs only the call ID; or an earlier `ticket`
 * @param {{user: string, password: string, others: string[], token?: import('./authentication.js').LoginToken}} login
 * @returns {Promise<{client: Client, admission: Admission}>}
 */
export async function admitUser(credentials, {user, password, others, token}) {
  const client = new Client([location.host, ...others], user, password, token);
  await client.start().catch((failure) => {
    if (!(failure instanceof XmppError)) throw new JoinError('login');
    if (failure.condition === 'temporary-auth-failure') throw new JoinError('too-often');
    throw new JoinError(!isRefusal(failure) ? 'service' : password ? 'sign-in' : 'signed-out');
  });
  try {
    return {client, admission: await requestTicket(client, credentials)};
  } catch (failure) {
    client.close();
    throw new JoinError((failure instanceof XmppError && REFUSALS[failure.condition]) || 'service');
  }
}

/**
 * @param {Client} client
 * @param {Record<string, string>} proof the credentials for a space, or an earlier `ticket`
 * @returns {Promise<Admission>}
 */
export async function requestTicket(client, proof) {
  const call = (await client.sendIq('set', client.domain, xml('admit', CALLS, proof))).getElementsByTagNameNS(CALLS, 'call')[0];
  /** @param {string} name */
  const read = (name) => call.getAttribute(name) ?? '';
  return {call: read('jid'), name: read('name'), nickname: read('nickname'), ticket: read('ticket'), instance: read('instance')};
}
