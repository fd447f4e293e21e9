// Reads the state of a participant from the presence that the call bridge sends.
import {CALLS} from './admission.js';

export const NICK = 'http://jabber.org/protocol/nick';

/**
 * @typedef {object} Identity what the bridge has verified about a person
 * @property {'user' | 'guest' | ''} identity empty if the bridge does not say
 * @property {string} account a user's address, which only moderators learn
 */
/** @typedef {Identity & PersonState} Person */
/**
 * @typedef {object} PersonState
 * @property {string} name
 * @property {boolean} audible
 * @property {string} shows `camera` or `nothing`; or `screen`, if a screen takes the place of the camera, as on an older bridge
 * @property {boolean} sharesScreen whether a screen is sent beside the camera
 * @property {import('./quality.js').Quality} quality what the participant reports about its own connection
 * @property {number} reduction by how many steps the participant asks the others to reduce their video
 * @property {number} hand the position of a raised hand in the order of raising, or 0
 * @property {boolean} owner
 * @property {boolean} moderator
 * @property {string} session changes when the participant rejoins
 * @property {boolean} here false if the bridge does not list the participant, who may be rejoining
 * @property {number} keepUntil the time until which a participant who is not listed is still shown
 */

/**
 * Returns the part of a participant's JID that stays the same when the call moves to another bridge.
 * @param {string} jid
 */
export const nicknameOf = (jid) => jid.slice(jid.indexOf('/') + 1);

/**
 * @param {Element | undefined} element the bridge's description of a participant or a waiting guest
 * @returns {Identity}
 */
export const readIdentity = (element) => ({
  identity: /** @type {const} */ (['user', 'guest']).find((each) => each === element?.getAttribute('identity')) ?? '',
  account: element?.getAttribute('account') ?? ''});

/**
 * @param {Element} presence
 * @param {boolean} trusted whether the bridge vouches for the roles. A third-party bridge may pass on whatever a participant sends.
 * @returns {Person}
 */
export function readPerson(presence, trusted) {
  const media = presence.getElementsByTagNameNS(CALLS, 'media')[0], participant = presence.getElementsByTagNameNS(CALLS, 'participant')[0];
  const owner = trusted && participant?.getAttribute('owner') === 'true';
  return {
    ...readIdentity(trusted ? participant : undefined),
    name: presence.getElementsByTagNameNS(NICK, 'nick')[0]?.textContent?.trim().slice(0, 80) || '?',
    audible: media?.getAttribute('audio') !== 'off', shows: media?.getAttribute('video') ?? 'camera',
    sharesScreen: media?.getAttribute('screen') === 'on',
    quality: /** @type {const} */ (['good', 'fair', 'poor']).find((each) => each === media?.getAttribute('quality')) ?? '',
    reduction: [1, 2].find((steps) => String(steps) === media?.getAttribute('reduction')) ?? 0,
    hand: Number(participant?.getAttribute('hand')) || 0,
    owner, moderator: owner || (trusted && participant?.getAttribute('moderator') === 'true'),
    session: participant?.getAttribute('session') ?? '', here: true, keepUntil: 0};
}
