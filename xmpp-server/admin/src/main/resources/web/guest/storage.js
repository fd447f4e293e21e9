// What the page keeps in the browser. Preferences and the sign-in last; the state of the devices, the admission and the chat last
// as long as the tab.

/**
 * @typedef {object} Preferences
 * @property {string} [name]
 * @property {Record<string, string>} [devices] the IDs of the chosen devices
 * @property {boolean} [noShortcuts]
 * @property {boolean} [noAlerts]
 * @property {string} [agent] identifies this browser to the server, which issues one login token for it (XEP-0484)
 */
/**
 * @typedef {object} Stay what a reloaded page needs to return to its call
 * @property {string} path the path of the page
 * @property {string} [id] the call ID
 * @property {string} [passcode] as it was typed, for joining again
 * @property {string} name
 * @property {string} user
 * @property {string} password a guest's temporary password; the password of a user is never stored
 * @property {string[]} others the other servers
 * @property {string} receipt
 * @property {boolean} hand
 * @property {{at: number, historyLength: number}} [left] when the page was unloaded, and the length of the tab's history then
 */

/**
 * Returns accessors for one stored value. A browser may refuse storage, and the page then only forgets.
 * @template T
 * @param {'localStorage' | 'sessionStorage'} area
 * @param {string} key
 * @param {T} fallback
 */
function stored(area, key, fallback) {
  return {
    /** @returns {T} */
    get() {
      try {
        return JSON.parse(window[area].getItem(`trestle.${key}`) ?? 'null') ?? fallback;
      } catch {
        return fallback;
      }
    },
    /** @param {T} value */
    set(value) {
      try {
        window[area].setItem(`trestle.${key}`, JSON.stringify(value));
      } catch {
        // The value is lost with the page.
      }
    },
  };
}

export const preferences = stored('localStorage', 'call', /** @type {Preferences} */ ({}));
export const stay = stored('sessionStorage', 'stay', /** @type {Stay | null} */ (null));
export const chatHistory = stored('sessionStorage', 'chat', /** @type {import('./chat.js').ChatMessage[]} */ ([]));
/** The user who has signed in with a password, with the secret of the login token. */
export const account = stored('localStorage', 'account', /** @type {{user: string, secret: string, usedAt: number} | null} */ (null));
/** The call ID in the form, which a reload would lose. */
export const typedCallId = stored('sessionStorage', 'call-id', '');
const switches = stored('sessionStorage', 'devices', {audio: true, video: true});

/** @param {Preferences} changes */
export const prefer = (changes) => preferences.set({...preferences.get(), ...changes});

/** @returns {import('./local-media.js').Intent} */
export function loadIntent() {
  const {audio = '', video = '', speaker = ''} = preferences.get().devices ?? {}, on = switches.get();
  return {audio: {on: on.audio, id: audio}, video: {on: on.video, id: video}, speaker};
}

/**
 * @param {import('./local-media.js').LocalMedia} own
 * @param {boolean} inCall before a call, a reload tries a failed device again, because the user may have allowed it meanwhile
 */
export function saveIntent({intent: {audio, video, speaker}, problems}, inCall) {
  prefer({devices: {audio: audio.id, video: video.id, speaker}});
  switches.set({audio: audio.on || (!inCall && Boolean(problems.audio)), video: video.on || (!inCall && Boolean(problems.video))});
}
