// One tile of the stage: a camera or a shared screen, with its caption and its buttons.
import {icon, initials, Picture} from './controls.js';
import {el, fillIfChanged} from '../shared/dom.js';
import {formatNumber, t} from '../shared/i18n.js';

/**
 * @typedef {object} TileState
 * @property {string} name the participant's name
 * @property {string} caption
 * @property {MediaStreamTrack | null} track null shows the participant's initials
 * @property {boolean} isScreen
 * @property {boolean} isGuest
 * @property {boolean} muted
 * @property {number} hand the place among the raised hands, or 0
 * @property {string} trouble what is wrong with the participant's connection
 * @property {boolean} pinned
 */

export class Tile {
  #picture = new Picture();
  #face = el('span', {class: 'face', 'aria-hidden': 'true'});
  #hand = el('span', {class: 'raised'});
  #buttons = el('div', {class: 'tools'});
  #caption = el('figcaption', {class: 'who'});
  #pin;

  /**
   * @param {string} classes
   * @param {(() => void) | null} pin toggles the pin; null for the local tiles, which have no buttons
   */
  constructor(classes, pin) {
    this.#pin = pin;
    this.element = el('figure', {class: `tile ${classes}`}, this.#picture.element, this.#face, this.#hand, this.#buttons, this.#caption);
    if (pin) this.element.addEventListener('dblclick', () => this.#toggleFullScreen());
  }

  get isFullScreen() {
    return document.fullscreenElement === this.element;
  }

  /** @param {TileState} state */
  update({name, caption, track, isScreen, isGuest, muted, hand, trouble, pinned}) {
    this.#picture.show(track);
    this.element.classList.toggle('blind', !track);
    this.element.classList.toggle('whole', isScreen);
    this.#hand.hidden = !hand;
    fillIfChanged(this.#face, name, () => [initials(name)]);
    fillIfChanged(this.#hand, hand, () => [icon('hand'), el('span', {class: 'unseen'}, t('join.hand.raised')), formatNumber(hand)]);
    fillIfChanged(this.#caption, [caption, isGuest, muted, trouble], () => [muted && icon('audio-off'), el('bdi', {class: 'cut'}, caption),
      isGuest && el('span', {class: 'guest'}, t('join.guest')), muted && el('span', {class: 'unseen'}, t('join.muted')), trouble && el('span', {class: 'trouble'}, icon('weak'), el('span', {class: 'cut'}, trouble))]);
    const pin = this.#pin;
    if (!pin) return;
    // The buttons are created once, so that they keep the focus.
    fillIfChanged(this.#buttons, caption, () => [tool('pin', t('join.pin', {name: caption}), pin),
      document.fullscreenEnabled && tool('full-screen', t('join.full-screen', {name: caption}), () => this.#toggleFullScreen())]);
    this.#buttons.querySelector('.pin')?.setAttribute('aria-pressed', String(pinned));
    this.#buttons.querySelector('.full-screen')?.setAttribute('aria-pressed', String(this.isFullScreen));
  }

  #toggleFullScreen() {
    (this.isFullScreen ? document.exitFullscreen() : this.element.requestFullscreen?.())?.catch(() => undefined); // The browser may refuse.
  }
}

/**
 * @param {string} sign
 * @param {string} words
 * @param {() => void} onclick
 */
const tool = (sign, words, onclick) => el('button', {class: `round ${sign}`, type: 'button', 'aria-label': words, title: words, onclick,
  ondblclick: (/** @type {Event} */ event) => event.stopPropagation()}, icon(sign));
