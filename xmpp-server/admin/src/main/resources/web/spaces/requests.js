// The requests with which a user manages spaces. The protocol is described in docs/reference/spaces-protocol.md.
import {XmppError, xml} from '../guest/xmpp.js';

const CALLS = 'urn:trestle:calls:0';

/**
 * @typedef {object} Space
 * @property {string} id
 * @property {string} name
 * @property {string} call the call ID, or empty
 * @property {string} passcode empty if there is none
 * @property {boolean} ofGroup whether a group owns it, so that only the operator can delete it
 * @property {string} path the join link without its origin
 * @property {boolean} linkWorks false if the space or the server's policy admits nobody by link
 * @property {boolean} guests
 * @property {boolean} waitingRoom
 * @property {boolean} admitUsers whether users who have signed in skip the waiting room
 * @property {number} participants
 * @property {number} waiting
 * @typedef {{quota: number, spaces: Space[]}} SpaceList
 * @typedef {import('../guest/client.js').Client} Client
 */

/** The last part of the key of the text for each error condition. @type {Record<string, string>} */
const PROBLEMS = {'bad-request': 'invalid', 'not-allowed': 'quota', 'item-not-found': 'missing', 'policy-violation': 'too-often', forbidden: 'guest'};

/**
 * Returns the key of the text that explains a failed request.
 * @param {unknown} failure
 * @param {Record<string, string>} [meanings] what conditions mean for this request in particular
 */
export const problemOf = (failure, meanings) => `problem.${(failure instanceof XmppError && {...PROBLEMS, ...meanings}[failure.condition]) || 'server'}`;

/** @param {Client} client */
export const listSpaces = async (client) => parse(await client.sendIq('get', client.domain, xml('spaces', CALLS)));

/**
 * Returns the `<invitation/>` of a space.
 * @param {Client} client
 * @param {string} id
 * @param {string} origin
 * @returns {Promise<Element>}
 */
export const loadInvitation = async (client, id, origin) =>
  (await client.sendIq('get', client.domain, xml('spaces', CALLS, {invitation: id, origin}))).getElementsByTagNameNS(CALLS, 'invitation')[0];

/**
 * Adds, changes or deletes a space, and returns the new list.
 * @param {Client} client
 * @param {Record<string, string>} attributes
 */
export const changeSpace = async (client, attributes) => parse(await client.sendIq('set', client.domain, xml('space', CALLS, attributes)));

/**
 * @param {Element} answer
 * @returns {SpaceList}
 */
function parse(answer) {
  const spaces = [...answer.getElementsByTagNameNS(CALLS, 'space')].map((space) => {
    /** @param {string} name */
    const read = (name) => space.getAttribute(name) ?? '';
    return {id: read('id'), name: read('name'), call: read('call'), passcode: read('passcode'), ofGroup: read('of-group') === 'true', path: read('path'),
      linkWorks: read('link-works') === 'true', guests: read('guests') === 'true', waitingRoom: read('waiting-room') === 'true',
      admitUsers: read('admit-users') === 'true', participants: Number(read('participants')), waiting: Number(read('waiting'))};
  });
  return {quota: Number(answer.getElementsByTagNameNS(CALLS, 'spaces')[0]?.getAttribute('quota')), spaces};
}
