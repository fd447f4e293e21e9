// The call view: a tile per participant, the controls and the speaking indicator.
import {button, deviceSelectors, deviceButton, icon, videoElement, screenButton} from './controls.js';
import {el, fill} from '../shared/dom.js';
import {copy} from '../shared/components.js';
import {t} from '../shared/i18n.js';

/**
 * @typedef {import('./call.js').Call} Call
 * @typedef {import('./call.js').Person} Person
 * @typedef {{tile: HTMLElement, face: HTMLElement, who: HTMLElement, name: string, stream: MediaStream | null}} Tile
 */

const SPEAKS = 0.02;
/** With this many participants or more, the local preview becomes a regular tile. */
const MANY = 4;
/** The delay in milliseconds before the reconnection notice appears. Failover usually finishes sooner. */
const NOTICED = 2_000;

/**
 * Returns the initials that are shown when there is no video.
 * @param {string} name
 */
const initials = (name) => name.split(/\s+/).slice(0, 2).map((word) => [...word][0] ?? '').join('');

export class CallView {
  /** @type {Map<string, Tile>} */
  #tiles = new Map();
  #end = new AbortController();
  #tiled = el('div', {class: 'stage'});
  #link = el('span', {class: 'good'});
  /** The live region for screen readers. */
  #told = el('p', {class: 'unseen', role: 'status'});
  #away = el('div', {class: 'over', role: 'status', hidden: true});
  #own = el('figure', {class: 'tile own'});
  #late = 0;

  /**
   * @param {HTMLElement} page
   * @param {Call} call
   * @param {{id: string, leave: () => void}} how
   */
  constructor(page, call, {id, leave}) {
    const {signal} = this.#end, {own} = call;
    this.call = call;
    this.alone = el('div', {class: 'middle'}, el('h2', {}, t('join.alone')), el('p', {}, t('join.alone.why')),
      el('button', {class: 'button', type: 'button', onclick: () => copy(`${location.origin}/join/${encodeURIComponent(id)}`)}, t('join.invite')));
    const devices = el('dialog', {class: 'dialog', 'aria-labelledby': 'devices'}, el('form', {method: 'dialog'},
      el('h2', {id: 'devices'}, t('join.devices')), deviceSelectors(own, signal), el('button', {class: 'button main'}, t('join.done'))));
    const title = el('h1', {class: 'cut', tabindex: '-1', title: call.ticket.name}, el('bdi', {}, call.ticket.name));
    document.title = `${call.ticket.name} · Trestle`;
    this.#own.append(videoElement(own.picture, true), el('span', {class: 'face', 'aria-hidden': 'true'}, initials(call.name)),
      el('figcaption', {class: 'who'}, t('join.you')));
    this.#tiled.append(this.#away, this.alone, this.#own);
    fill(page, el('main', {class: 'call'},
      el('header', {class: 'head'}, title, this.#link),
      this.#tiled, this.#told, devices,
      el('footer', {class: 'controls'},
        deviceButton(own, 'audio', signal), deviceButton(own, 'video', signal), screenButton(own, signal),
        button('choose', t('join.devices'), () => devices.showModal()), button('leave', t('join.leave'), leave))));
    title.focus();
    call.addEventListener('change', () => this.#show(), {signal});
    call.addEventListener('away', () => this.#lost(true), {signal});
    call.addEventListener('back', () => this.#lost(false), {signal});
    own.addEventListener('video', () => this.#show(), {signal});
    own.addEventListener('speaker', () => { for (const {tile} of this.#tiles.values()) this.#hear(tile); }, {signal});
    const timer = setInterval(() => this.#listen(), 250);
    signal.addEventListener('abort', () => clearInterval(timer));
    this.#show();
  }

  /** @param {boolean} lost */
  #lost(lost) {
    clearTimeout(this.#late);
    if (lost) this.#late = setTimeout(() => this.#say(true), NOTICED);
    else this.#say(false);
  }

  /** @param {boolean} lost */
  #say(lost) {
    this.#away.hidden = !lost;
    fill(this.#away, ...(lost ? [el('b', {}, t('join.lost')), t('join.lost.why')] : []));
    this.#show();
  }

  #show() {
    const {people, own} = this.call;
    for (const [jid, {tile, name}] of this.#tiles) {
      if (people.has(jid)) continue;
      tile.remove();
      this.#tiles.delete(jid);
      fill(this.#told, t('join.went', {name}));
    }
    for (const [jid, person] of people) this.#draw(this.#tiles.get(jid) ?? this.#add(jid, person), person);
    const others = this.#tiles.size, many = others + 1 >= MANY;
    this.#tiled.className = `stage n${Math.max(1, many ? others + 1 : others)}${many ? ' many' : ''}`;
    this.alone.hidden = others > 0;
    this.#own.classList.toggle('blind', !own.isOn('video'));
    const poor = !this.#away.hidden || [...people.values()].some(({peer}) => peer?.state !== 'connected');
    this.#link.classList.toggle('poor', poor);
    fill(this.#link, t(poor ? 'join.link.poor' : 'join.link.good'));
  }

  /**
   * @param {string} jid
   * @param {Person} person
   * @returns {Tile}
   */
  #add(jid, {name}) {
    const face = el('span', {class: 'face', 'aria-hidden': 'true'}), who = el('figcaption', {class: 'who'});
    const made = {tile: el('figure', {class: 'tile'}, face, who), face, who, name, stream: null};
    this.#tiles.set(jid, made);
    this.#own.before(made.tile); // Moving an existing video element would pause it.
    fill(this.#told, t('join.came', {name}));
    return made;
  }

  /**
   * @param {Tile} tile
   * @param {Person} person
   */
  #draw(tile, {name, audible, shows, peer}) {
    const stream = peer?.stream ?? null;
    if (tile.stream !== stream) {
      tile.stream = stream;
      tile.tile.querySelector('video')?.remove();
      if (stream) tile.tile.prepend(videoElement(stream, false));
      this.#hear(tile.tile);
    }
    const far = peer?.state !== 'connected';
    tile.tile.classList.toggle('blind', !peer?.lives || shows === 'nothing'); // A briefly stalled video stays visible.
    tile.tile.classList.toggle('whole', shows === 'screen');
    tile.name = name;
    fill(tile.face, initials(name));
    fill(tile.who, !audible && icon('audio-off'), el('bdi', {class: 'cut', title: name}, name),
      !audible && el('span', {class: 'unseen'}, t('join.muted')), far && el('span', {class: 'soft'}, t('join.link.poor')));
  }

  /** @param {HTMLElement} tile the tile to play on the selected speaker */
  #hear(tile) {
    const video = tile.querySelector('video');
    if (video && 'setSinkId' in video) video.setSinkId(this.call.own.speaker).catch(() => undefined); // The device was unplugged.
  }

  #listen() {
    for (const [jid, {tile}] of this.#tiles) tile.classList.toggle('speaks', (this.call.people.get(jid)?.peer?.loudness() ?? 0) > SPEAKS);
  }

  close() {
    clearTimeout(this.#late);
    this.#end.abort();
  }
}
