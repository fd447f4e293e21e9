// The stage: a tile for each camera and each shared screen, in a grid or around one featured tile.
import {flipButton, icon} from './controls.js';
import {nicknameOf} from './participant.js';
import {gridTile, SpeakerTracker, speakerTiles} from './stage-layout.js';
import {Tile} from './tile.js';
import {el} from '../shared/dom.js';
import {t} from '../shared/i18n.js';

const SPEAKING_LEVEL = 0.02, SAMPLE_MILLIS = 250;
/** With this many participants or more, a call starts in the speaker view. */
const MIN_SPEAKER_VIEW_PARTICIPANTS = 7;
/** The gap between tiles, as in stage.css, and the width below which a tile gets a smaller caption. */
const GAP_PIXELS = 8, SMALL_TILE_PIXELS = 160;
/** Denser displays do not get larger video, because the difference is hardly visible. */
const MAX_PIXEL_RATIO = 1.5;
/** With this many tiles or more, the local preview becomes a regular tile. */
const MIN_GRID_TILES = 4;

/** @typedef {{tile: Tile, jid: string, source: import('./local-media.js').Source, isScreen: boolean}} RemoteTile */

/**
 * Returns the key of a tile. It stays the same when the call moves to another bridge.
 * @param {string} jid
 * @param {string} source
 */
const keyOf = (jid, source) => `${source} ${nicknameOf(jid)}`;

/**
 * Returns the place of a raised hand in the queue, from 1, or 0 if the hand is down.
 * @param {import('./call.js').Call} call
 * @param {number} hand
 */
export const placeOf = ({people, self}, hand) => (hand ? [self, ...people.values()].filter((each) => each.hand && each.hand <= hand).length : 0);

/**
 * Returns what is wrong with a participant's connection, or an empty string.
 * @param {import('./call.js').Call} call
 * @param {string} jid
 */
export function troubleOf({media, health, people}, jid) {
  const state = media?.remote(jid)?.state ?? (people.get(jid)?.here ? 'connecting' : 'reconnecting'), quality = health.others.get(jid);
  if (state !== 'connected') return t(`join.link.${state}`);
  return quality === 'fair' || quality === 'poor' ? t(`join.link.${quality}`) : '';
}

export class Stage {
  element = el('div', {class: 'stage'});
  viewToggle = el('button', {class: 'toggle view', type: 'button', title: t('join.speaker-view'), onclick: () => this.#toggleView()},
    icon('speaker-view'), el('span', {class: 'label'}, t('join.speaker-view')));
  #call;
  /** @type {Map<string, RemoteTile>} */
  #tiles = new Map();
  #camera = new Tile('own local', null);
  #screen = new Tile('local', null);
  #speakers = new SpeakerTracker();
  /** The user's choice of the speaker view, or null if it depends on the call. @type {boolean | null} */
  #speakerView = null;
  /** The keys of the pinned tile, and of the shared screen that is featured unless a tile is pinned. */
  #pinned = '';
  #presentation = '';

  /**
   * @param {import('./call.js').Call} call
   * @param {HTMLElement} placeholder what the stage shows while nobody else is present
   * @param {AbortSignal} signal
   */
  constructor(call, placeholder, signal) {
    this.#call = call;
    this.#camera.element.append(flipButton(call.own, signal));
    this.element.append(placeholder, this.#camera.element);
    const timer = setInterval(() => this.#markSpeakers(), SAMPLE_MILLIS), resizes = new ResizeObserver(() => this.#arrange());
    resizes.observe(this.element);
    for (const type of ['visibilitychange', 'fullscreenchange']) document.addEventListener(type, () => this.update(), {signal});
    signal.addEventListener('abort', () => {
      clearInterval(timer);
      resizes.disconnect();
    });
  }

  update() {
    const call = this.#call, {people, own, media, name} = call, present = new Set();
    for (const [jid, person] of people) {
      const remote = media?.remote(jid), trouble = troubleOf(call, jid);
      for (const source of /** @type {const} */ (['camera', 'screen'])) {
        if (source === 'screen' && !person.sharesScreen) continue;
        const key = keyOf(jid, source), isCamera = source === 'camera', isScreen = !isCamera || person.shows === 'screen';
        const tile = this.#tiles.get(key)?.tile ?? this.#add(key), isShown = remote?.state !== 'connecting' && (isScreen || person.shows === 'camera');
        this.#tiles.set(key, {tile, jid, source, isScreen});
        present.add(key);
        tile.update({name: person.name, caption: isCamera ? person.name : t('join.screen.of', {name: person.name}), isScreen, trouble,
          isGuest: person.identity === 'guest',
          track: (isShown && remote?.tracks[source]) || null, muted: isCamera && !person.audible, hand: isCamera ? placeOf(call, person.hand) : 0,
          pinned: key === this.#pinned});
      }
    }
    for (const [key, {tile}] of this.#tiles) {
      if (present.has(key)) continue;
      tile.element.remove();
      this.#tiles.delete(key);
      if (key === this.#pinned) this.#pinned = '';
    }
    const local = {name, isGuest: false, trouble: '', pinned: false};
    this.#camera.update({...local, caption: t('join.you'), track: own.track('camera'), isScreen: false, muted: !own.isLive('microphone'), hand: placeOf(call, call.self.hand)});
    this.#screen.update({...local, caption: t('join.screen.own'), track: own.track('screen'), isScreen: true, muted: false, hand: 0});
    if (!own.isSharing) this.#screen.element.remove();
    else if (!this.#screen.element.isConnected) this.#camera.element.before(this.#screen.element);
    this.#arrange();
  }

  /** @param {string} key */
  #add(key) {
    const tile = new Tile('', () => {
      this.#pinned = this.#pinned === key ? '' : key;
      this.update();
    });
    this.#camera.element.before(tile.element); // Moving an existing video element would pause it.
    return tile;
  }

  #toggleView() {
    this.#speakerView = this.viewToggle.getAttribute('aria-pressed') !== 'true';
    this.#pinned = '';
    this.update();
  }

  /** Returns the key of the large tile, if any. A pin takes precedence over a shared screen, and that over the speaker. */
  #featured() {
    const screens = [...this.#tiles].filter(([, {isScreen}]) => isScreen).map(([key]) => key);
    if (!screens.includes(this.#presentation)) {
      this.#presentation = screens[0] ?? '';
      if (this.#presentation && !this.#speakerView) this.#speakerView = null; // A new presentation is shown large, also after a choice of the grid.
    }
    const isLarge = this.#call.people.size + 1 >= MIN_SPEAKER_VIEW_PARTICIPANTS, hasChoice = this.#tiles.size > 1;
    const wanted = Boolean(this.#pinned) || (hasChoice && (this.#speakerView ?? (screens.length > 0 || isLarge)));
    this.viewToggle.hidden = !hasChoice;
    this.viewToggle.setAttribute('aria-pressed', String(wanted));
    if (!wanted) return '';
    const speaker = this.#speakers.speaker ?? '';
    return this.#pinned || this.#presentation || (this.#tiles.has(speaker) ? speaker : [...this.#tiles.keys()][0]);
  }

  /** Sizes the tiles, and tells the media module how large each video is shown. */
  #arrange() {
    const {classList, style, clientWidth, clientHeight} = this.element, {own, media} = this.#call;
    const stage = {width: clientWidth - 1, height: clientHeight - 1}; // The client size is rounded up.
    const featured = this.#featured(), count = this.#tiles.size + (own.isSharing ? 2 : 1);
    const many = Boolean(featured) || own.isSharing || count >= MIN_GRID_TILES;
    const size = featured ? speakerTiles(stage, count - 1, GAP_PIXELS) : {...gridTile(stage, many ? count : count - 1, GAP_PIXELS), count, beside: false, featured: stage};
    classList.toggle('many', many);
    classList.toggle('beside', size.beside);
    classList.toggle('small', size.width < SMALL_TILE_PIXELS);
    for (const [name, pixels] of Object.entries({'tile-width': size.width, 'tile-height': size.height, 'featured-width': size.featured.width,
      'featured-height': size.featured.height})) style.setProperty(`--${name}`, `${pixels}px`);
    let places = size.count - (count - this.#tiles.size); // The local tiles are always shown.
    for (const [key, {tile, jid, source}] of this.#tiles) {
      tile.element.hidden = key !== featured && places-- <= 0 && !tile.isFullScreen;
      tile.element.classList.toggle('featured', key === featured);
      tile.element.classList.toggle('presenter', key !== featured && jid === this.#tiles.get(featured)?.jid);
      const height = tile.isFullScreen ? innerHeight : key === featured ? size.featured.height : size.height;
      media?.displayed?.(jid, source, document.hidden || tile.element.hidden ? 0 : Math.ceil(Math.max(1, height) * Math.min(devicePixelRatio, MAX_PIXEL_RATIO)));
    }
  }

  #markSpeakers() {
    let loudest = null, loudestLevel = SPEAKING_LEVEL;
    for (const [jid, {audible}] of this.#call.people) {
      const key = keyOf(jid, 'camera'), level = audible ? this.#call.media?.remote(jid)?.loudness() ?? 0 : 0;
      this.#tiles.get(key)?.tile.element.classList.toggle('speaks', level > SPEAKING_LEVEL);
      if (level > loudestLevel) [loudest, loudestLevel] = [key, level];
    }
    if (this.#speakers.sample(loudest, SAMPLE_MILLIS)) this.#arrange();
  }
}
