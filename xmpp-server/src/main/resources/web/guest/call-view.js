// The call view: a tile per participant, the controls and the speaking indicator.
import {button, deviceSelectors, deviceButton, icon, initials, videoElement, screenButton} from './controls.js';
import {SidePanel} from './side-panel.js';
import {el, fill} from '../shared/dom.js';
import {copy, toast} from '../shared/components.js';
import {t} from '../shared/i18n.js';

/**
 * @typedef {import('./call.js').Call} Call
 * @typedef {import('./call.js').Person} Person
 * @typedef {{tile: HTMLElement, face: HTMLElement, who: HTMLElement, name: string, stream: MediaStream | null}} Tile
 */

const SPEAKING_LEVEL = 0.02;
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
      el('header', {class: 'head'}, title, this.#locked, this.#link, panel.toggles),
      el('div', {class: 'body'}, this.#stage, panel.element), this.#announcer, devices,
      el('footer', {class: 'controls'},
        deviceButton(own, 'audio', signal), deviceButton(own, 'video', signal), screenButton(own, signal),
        button('choose', t('join.devices'), () => devices.showModal()), button('leave', t('join.leave'), leave))));
    title.focus();
    call.addEventListener('change', () => this.#show(), {signal});
    call.addEventListener('away', () => this.#lost(true), {signal});
    call.addEventListener('back', () => this.#lost(false), {signal});
    call.addEventListener('muted', () => toast(t('join.muted-by-owner')), {signal});
    own.addEventListener('video', () => this.#show(), {signal});
    own.addEventListener('speaker', () => { for (const {tile} of this.#tiles.values()) this.#useSpeaker(tile); }, {signal});
    const timer = setInterval(() => this.#markSpeakers(), 250);
    signal.addEventListener('abort', () => clearInterval(timer));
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
      fill(this.#announcer, t('join.went', {name}));
    }
    for (const [jid, person] of people) this.#draw(this.#tiles.get(nicknameOf(jid)) ?? this.#add(jid, person), person, media?.remote(jid) ?? null);
    const others = this.#tiles.size, many = others + 1 >= MIN_GRID_PARTICIPANTS;
    this.#stage.className = `stage n${Math.max(1, many ? others + 1 : others)}${many ? ' many' : ''}`;
    this.alone.hidden = others > 0;
    this.#own.classList.toggle('blind', !own.isOn('video'));
    const poor = !this.#notice.hidden || [...people.keys()].some((jid) => media?.remote(jid)?.state !== 'connected');
    this.#locked.hidden = !this.call.locked;
    this.#link.classList.toggle('poor', poor);
    fill(this.#link, el('span', {class: 'label'}, t(poor ? 'join.link.poor' : 'join.link.good')));
  }

  /**
   * @param {string} jid
   * @param {Person} person
   * @returns {Tile}
   */
  #add(jid, {name}) {
    const face = el('span', {class: 'face', 'aria-hidden': 'true'}), who = el('figcaption', {class: 'who'});
    const made = {tile: el('figure', {class: 'tile'}, face, who), face, who, name, stream: null};
    this.#tiles.set(nicknameOf(jid), made);
    this.#own.before(made.tile); // Moving an existing video element would pause it.
    fill(this.#announcer, t('join.came', {name}));
    return made;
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
    for (const [jid, {audible}] of this.call.people) {
      this.#tiles.get(nicknameOf(jid))?.tile.classList.toggle('speaks', audible && (this.call.media?.remote(jid)?.loudness() ?? 0) > SPEAKING_LEVEL);
    }
  }

  close() {
    clearTimeout(this.#noticeTimer);
    this.#end.abort();
  }
}
