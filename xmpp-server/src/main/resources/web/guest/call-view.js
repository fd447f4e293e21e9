// The call view: a tile per participant, in a grid or around the active speaker, and the controls.
import {button, deviceSelectors, deviceButton, icon, initials, videoElement, screenButton} from './controls.js';
import {SidePanel} from './side-panel.js';
import {gridTile, SpeakerTracker, speakerTiles} from './stage-layout.js';
import {el, fill} from '../shared/dom.js';
import {copy, toast} from '../shared/components.js';
import {t} from '../shared/i18n.js';

/**
 * @typedef {import('./call.js').Call} Call
 * @typedef {import('./call.js').Person} Person
 * @typedef {{tile: HTMLElement, face: HTMLElement, who: HTMLElement, name: string, stream: MediaStream | null}} Tile
 */

const SPEAKING_LEVEL = 0.02, SAMPLE_MILLIS = 250;
/** With this many participants or more, a call starts in the speaker view. */
const MIN_SPEAKER_VIEW_PARTICIPANTS = 7;
/** The gap between tiles, as in stage.css, and the width below which a tile gets a smaller caption. */
const GAP_PIXELS = 8, SMALL_TILE_PIXELS = 160;
/** Denser displays do not get larger video, because the difference is hardly visible. */
const MAX_PIXEL_RATIO = 1.5;
/** With this many participants or more, the local preview becomes a regular tile. */
const MIN_GRID_PARTICIPANTS = 4;
/** The delay in milliseconds before the reconnection notice appears. Failover usually finishes sooner. */
const NOTICE_DELAY_MILLIS = 2_000;

/** @param {string} jid */
const nicknameOf = (jid) => jid.slice(jid.indexOf('/') + 1);

export class CallView {
  /** The tiles by nickname, which stays the same when the call moves to another bridge. @type {Map<string, Tile>} */
  #tiles = new Map();
  #end = new AbortController();
  #stage = el('div', {class: 'stage'});
  #link = el('span', {class: 'good'});
  /** The live region for screen readers. */
  #announcer = el('p', {class: 'unseen', role: 'status'});
  #notice = el('div', {class: 'over', role: 'status', hidden: true});
  #own = el('figure', {class: 'tile own'});
  #locked = el('span', {class: 'locked', hidden: true}, icon('lock'), el('span', {class: 'label'}, t('join.locked')));
  #noticeTimer = 0;
  #speakers = new SpeakerTracker();
  /** The user's choice of the speaker view, or null if it depends on the call. @type {boolean | null} */
  #speakerView = null;
  #viewToggle = el('button', {class: 'toggle view', type: 'button', title: t('join.speaker-view'), onclick: () => this.#toggleView()},
    icon('speaker-view'), el('span', {class: 'label'}, t('join.speaker-view')));
  /** The nickname of the participant whose shared screen is featured. @type {string | undefined} */
  #presenter;

  /**
   * @param {HTMLElement} page
   * @param {Call} call
   * @param {{invitation: string, leave: () => void}} how
   */
  constructor(page, call, {invitation, leave}) {
    const {signal} = this.#end, {own} = call;
    this.call = call;
    this.alone = el('div', {class: 'middle'}, el('h2', {}, t('join.alone')), el('p', {}, t('join.alone.why')),
      el('button', {class: 'button', type: 'button', onclick: () => copy(invitation)}, t('join.invite')));
    const devices = el('dialog', {class: 'dialog', 'aria-labelledby': 'devices'}, el('form', {method: 'dialog'},
      el('h2', {id: 'devices'}, t('join.devices')), deviceSelectors(own, signal), el('button', {class: 'button main'}, t('join.done'))));
    const title = el('h1', {class: 'cut', tabindex: '-1', title: call.admission.name}, el('bdi', {}, call.admission.name));
    document.title = `${call.admission.name} · Trestle`;
    this.#own.append(videoElement(own.picture, true), el('span', {class: 'face', 'aria-hidden': 'true'}, initials(call.name)),
      el('figcaption', {class: 'who'}, t('join.you')));
    this.#stage.append(this.#notice, this.alone, this.#own);
    const panel = new SidePanel(call, signal);
    fill(page, el('main', {class: 'call'},
      el('header', {class: 'head'}, title, this.#locked, this.#link, this.#viewToggle, panel.toggles),
      el('div', {class: 'body'}, this.#stage, panel.element), this.#announcer, devices,
      el('footer', {class: 'controls'},
        deviceButton(own, 'audio', signal), deviceButton(own, 'video', signal), screenButton(own, signal),
        button('choose', t('join.devices'), () => devices.showModal()), button('leave', t('join.leave'), leave))));
    title.focus();
    call.addEventListener('change', () => this.#show(), {signal});
    call.addEventListener('disconnected', () => this.#lost(true), {signal});
    call.addEventListener('reconnected', () => this.#lost(false), {signal});
    call.addEventListener('muted', () => toast(t('join.muted-by-owner')), {signal});
    own.addEventListener('video', () => this.#show(), {signal});
    own.addEventListener('speaker', () => { for (const {tile} of this.#tiles.values()) this.#useSpeaker(tile); }, {signal});
    const timer = setInterval(() => this.#markSpeakers(), SAMPLE_MILLIS);
    const resizes = new ResizeObserver(() => this.#arrange());
    resizes.observe(this.#stage);
    document.addEventListener('visibilitychange', () => this.#arrange(), {signal});
    signal.addEventListener('abort', () => {
      clearInterval(timer);
      resizes.disconnect();
    });
    this.#show();
  }

  /** @param {boolean} lost */
  #lost(lost) {
    if (lost) {
      this.#noticeTimer ||= setTimeout(() => this.#showNotice(true), NOTICE_DELAY_MILLIS);
    } else {
      clearTimeout(this.#noticeTimer);
      this.#noticeTimer = 0;
      this.#showNotice(false);
    }
  }

  /** @param {boolean} lost */
  #showNotice(lost) {
    this.#notice.hidden = !lost;
    fill(this.#notice, ...(lost ? [el('b', {}, t('join.lost')), t('join.lost.why')] : []));
    this.#show();
  }

  #show() {
    const {people, own, media} = this.call;
    const present = new Set([...people.keys()].map(nicknameOf));
    for (const [nickname, {tile, name}] of this.#tiles) {
      if (present.has(nickname)) continue;
      tile.remove();
      this.#tiles.delete(nickname);
      fill(this.#announcer, t('join.left', {name}));
    }
    for (const [jid, person] of people) this.#draw(this.#tiles.get(nicknameOf(jid)) ?? this.#add(jid, person), person, media?.remote(jid) ?? null);
    this.alone.hidden = this.#tiles.size > 0;
    this.#arrange();
    this.#own.classList.toggle('blind', !own.isOn('video'));
    const poor = !this.#notice.hidden || [...people.keys()].some((jid) => media?.remote(jid)?.state !== 'connected');
    this.#locked.hidden = !this.call.locked;
    this.#link.classList.toggle('poor', poor);
    fill(this.#link, el('span', {class: 'label'}, t(poor ? 'join.link.poor' : 'join.link.good')));
  }

  #toggleView() {
    this.#speakerView = this.#viewToggle.getAttribute('aria-pressed') !== 'true';
    this.#arrange();
  }

  /** Returns the nickname of the participant who gets the large tile, if any. A shared screen takes precedence over the speaker. */
  #featured() {
    const sharing = [...this.call.people].filter(([, {shows}]) => shows === 'screen').map(([jid]) => nicknameOf(jid));
    if (!sharing.includes(this.#presenter ?? '')) {
      this.#presenter = sharing[0];
      if (this.#presenter && !this.#speakerView) this.#speakerView = null; // A new presentation is shown large, also after a choice of the grid.
    }
    const wanted = this.#speakerView ?? (sharing.length > 0 || this.#tiles.size + 1 >= MIN_SPEAKER_VIEW_PARTICIPANTS);
    this.#viewToggle.hidden = this.#tiles.size < 2;
    this.#viewToggle.setAttribute('aria-pressed', String(wanted));
    if (!wanted || this.#tiles.size < 2) return undefined;
    const speaker = this.#speakers.speaker ?? '';
    if (sharing.includes(speaker)) this.#presenter = speaker;
    return this.#presenter ?? (this.#tiles.has(speaker) ? speaker : [...this.#tiles.keys()][0]);
  }

  /** Sizes the tiles, and tells the media module how large each video is shown. */
  #arrange() {
    const stage = {width: this.#stage.clientWidth - 1, height: this.#stage.clientHeight - 1}; // The client size is rounded up.
    const featured = this.#featured(), others = this.#tiles.size, many = Boolean(featured) || others + 1 >= MIN_GRID_PARTICIPANTS;
    const size = featured ? speakerTiles(stage, others, GAP_PIXELS) : {...gridTile(stage, many ? others + 1 : others, GAP_PIXELS), featuredHeight: 0};
    this.#stage.classList.toggle('many', many);
    this.#stage.classList.toggle('small', size.width < SMALL_TILE_PIXELS);
    this.#stage.style.setProperty('--tile-width', `${size.width}px`);
    this.#stage.style.setProperty('--tile-height', `${size.height}px`);
    this.#stage.style.setProperty('--featured-height', `${size.featuredHeight}px`);
    for (const jid of this.call.people.keys()) {
      const isFeatured = nicknameOf(jid) === featured;
      this.#tiles.get(nicknameOf(jid))?.tile.classList.toggle('featured', isFeatured);
      const pixels = Math.max(1, isFeatured ? size.featuredHeight : size.height) * Math.min(devicePixelRatio, MAX_PIXEL_RATIO);
      this.call.media?.displayed?.(jid, document.hidden ? 0 : Math.ceil(pixels));
    }
  }

  /**
   * @param {string} jid
   * @param {Person} person
   * @returns {Tile}
   */
  #add(jid, {name}) {
    const face = el('span', {class: 'face', 'aria-hidden': 'true'}), who = el('figcaption', {class: 'who'});
    const created = {tile: el('figure', {class: 'tile'}, face, who), face, who, name, stream: null};
    this.#tiles.set(nicknameOf(jid), created);
    this.#own.before(created.tile); // Moving an existing video element would pause it.
    fill(this.#announcer, t('join.joined', {name}));
    return created;
  }

  /**
   * @param {Tile} tile
   * @param {Person} person
   * @param {import('./media-modes.js').RemoteMedia | null} remote
   */
  #draw(tile, {name, audible, shows}, remote) {
    const stream = remote?.stream ?? null;
    if (tile.stream !== stream) {
      tile.stream = stream;
      tile.tile.querySelector('video')?.remove();
      if (stream) tile.tile.prepend(videoElement(stream, false));
      this.#useSpeaker(tile.tile);
    }
    const video = tile.tile.querySelector('video');
    if (video) video.muted = !audible; // A participant whom the owner has muted stays silent even if its page keeps sending.
    const connecting = remote?.state !== 'connected';
    tile.tile.classList.toggle('blind', (connecting && remote?.state !== 'disconnected') || shows === 'nothing'); // A briefly stalled video stays visible.
    tile.tile.classList.toggle('whole', shows === 'screen');
    tile.name = name;
    fill(tile.face, initials(name));
    fill(tile.who, !audible && icon('audio-off'), el('bdi', {class: 'cut', title: name}, name),
      !audible && el('span', {class: 'unseen'}, t('join.muted')), connecting && el('span', {class: 'soft'}, t('join.link.poor')));
  }

  /** @param {HTMLElement} tile the tile to play on the selected speaker */
  #useSpeaker(tile) {
    const video = tile.querySelector('video');
    if (video && 'setSinkId' in video) video.setSinkId(this.call.own.speaker).catch(() => undefined); // The device was unplugged.
  }

  #markSpeakers() {
    let loudest = null, loudestLevel = SPEAKING_LEVEL;
    for (const [jid, {audible}] of this.call.people) {
      const level = audible ? this.call.media?.remote(jid)?.loudness() ?? 0 : 0;
      this.#tiles.get(nicknameOf(jid))?.tile.classList.toggle('speaks', level > SPEAKING_LEVEL);
      if (level > loudestLevel) [loudest, loudestLevel] = [nicknameOf(jid), level];
    }
    if (this.#speakers.sample(loudest, SAMPLE_MILLIS)) this.#arrange();
  }

  close() {
    clearTimeout(this.#noticeTimer);
    this.#end.abort();
  }
}
