// Decides what the local participant sends and announces, from the local media and from what the call bridge supports.
import {CALLS} from './admission.js';
import {SOURCES} from './local-media.js';
import {NICK} from './participant.js';
import {CLIENT, xml} from './xmpp.js';

const ROOM = 'http://jabber.org/protocol/muc';
const RESEND_SECONDS = 4;

export class Announcement {
  hand = false;
  /** @type {import('./quality.js').Quality} */
  quality = '';
  /** By how many steps the others should reduce the video that they send to this computer. */
  reduction = 0;
  /** Whether the bridge carries a screen beside the camera, and raised hands. With another bridge, a screen replaces the camera. */
  isExtended = false;
  #name;
  #own;
  /** The content of the latest presence. */
  #sent = '';
  #disagreements = 0;

  /**
   * @param {string} name
   * @param {import('./local-media.js').LocalMedia} own
   */
  constructor(name, own) {
    this.#name = name;
    this.#own = own;
  }

  get sources() {
    return this.isExtended ? SOURCES : SOURCES.slice(0, 2);
  }

  /** @param {import('./local-media.js').Source} source */
  track(source) {
    return this.#own.track(source === 'camera' && !this.isExtended && this.#own.isSharing ? 'screen' : source);
  }

  /** Whether the state differs from the latest presence. */
  get hasChanged() {
    return this.#sent !== JSON.stringify([this.#media(), this.hand]);
  }

  /**
   * Compares the state with the bridge's view of it, once per second. A lasting difference means that a presence was lost.
   * @param {import('./participant.js').Person} echoed
   */
  verify({audible, shows, sharesScreen, hand}) {
    const {audio, video, screen} = this.#media();
    const agrees = audible === (audio === 'on') && shows === video && sharesScreen === Boolean(screen) && hand > 0 === this.hand;
    this.#disagreements = agrees ? 0 : this.#disagreements + 1;
    if (!agrees && this.#disagreements % RESEND_SECONDS === 0) this.refused();
  }

  /** Notes that the bridge has refused the latest presence. */
  refused() {
    this.#sent = '';
  }

  /**
   * @param {string} to the participant's own JID in the call
   * @param {string} [ticket] makes the presence a request to join
   */
  presence(to, ticket) {
    this.#sent = JSON.stringify([this.#media(), this.hand]);
    // With `hold`, the admission outlasts this page, because a page cannot tell a reload from the closing of its tab.
    return xml('presence', CLIENT, {to}, xml('x', ROOM), xml('nick', NICK, {}, this.#name), xml('media', CALLS, this.#media()),
      this.hand ? xml('hand', CALLS) : '', ticket ? xml('ticket', CALLS, {hold: 'true'}, ticket) : '');
  }

  #media() {
    const own = this.#own;
    return {audio: own.isLive('microphone') ? 'on' : 'off', screen: own.isSharing && this.isExtended ? 'on' : null, quality: this.quality || null,
      reduction: this.reduction || null,
      video: own.isSharing && !this.isExtended ? 'screen' : own.isLive('camera') ? 'camera' : 'nothing'};
  }
}
