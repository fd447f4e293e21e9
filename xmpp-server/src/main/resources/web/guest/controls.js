// The camera, microphone and screen controls, used before and during a call.
import {el, fill, svg} from '../shared/dom.js';
import {toast} from '../shared/components.js';
import {t} from '../shared/i18n.js';

/**
 * @typedef {import('./devices.js').Devices} Devices
 * @typedef {import('./devices.js').Kind} Kind
 */

const ICONS = /** @type {Record<string, string>} */ ({
  audio: 'M9 6a3 3 0 0 1 6 0v5a3 3 0 0 1-6 0zM5.5 11.5a6.5 6.5 0 0 0 13 0M12 18v3M8.5 21h7',
  'audio-off': 'M9 9.5V6a3 3 0 0 1 6 0v5.5M13.8 13.6A3 3 0 0 1 9 11.5M5.5 11.5a6.5 6.5 0 0 0 10.6 5M12 18v3M8.5 21h7M4 3l16.5 18',
  video: 'M2.5 6h13v12h-13zM15.5 10.5 21.5 7v10l-6-3.5',
  'video-off': 'M8 6h7.5v7M15.5 18h-13V6H4M15.5 10.5 21.5 7v10l-3-1.7M3.5 3l16 18',
  screen: 'M2.5 4.5h19v12h-19zM8 20h8M12 13.5v-6M9.5 9.500 12 7l2.500 2.500',
  choose: 'M4 7h9M17 7h3M4 17h3M11 17h9M17 7a2 2 0 1 1-4 0 2 2 0 0 1 4 0M11 17a2 2 0 1 1-4 0 2 2 0 0 1 4 0',
  people: 'M12.5 8a3.5 3.5 0 1 1-7 0 3.5 3.5 0 0 1 7 0M2.5 20a6.5 6.5 0 0 1 13 0M16 4.7a3.5 3.5 0 0 1 0 6.6M18 14.5a6.5 6.5 0 0 1 3.5 5.5',
  'speaker-view': 'M3.5 4.5h17v10h-17zM3.5 17.5h4v2.500h-4zM10 17.5h4v2.500h-4zM16.5 17.5h4v2.500h-4z',
  chat: 'M4 4.5h16v12H9.5L5.5 20v-3.5H4z',
  lock: 'M5.5 10.5h13V20h-13zM8.5 10.5V7.5a3.5 3.5 0 0 1 7 0v3',
  send: 'M12 19V5M6 11l6-6 6 6',
  close: 'M6 6l12 12M18 6 6 18',
  leave: 'M10 4H5.5A1.5 1.5 0 0 0 4 5.5v13A1.5 1.5 0 0 0 5.5 20H10M14.5 8l4.5 4-4.5 4M9 12h10'});

/** @param {string} name */
export const icon = (name) => svg('svg', {class: 'icon', viewBox: '0 0 24 24', 'aria-hidden': 'true'}, svg('path', {d: ICONS[name]}));

/**
 * Returns the initials that stand for a participant without video.
 * @param {string} name
 */
export const initials = (name) => name.split(/\s+/).flatMap((word) => word.match(/[\p{L}\p{N}]/u) ?? []).slice(0, 2).join('');

/**
 * Creates a button for the control bar.
 * @param {string} sign
 * @param {string} words
 * @param {() => unknown} press
 */
export const button = (sign, words, press) =>
  el('button', {class: `switch ${sign}`, type: 'button', onclick: press}, icon(sign), el('span', {class: 'cut'}, words));

/**
 * @param {Devices} own
 * @param {Kind} kind
 * @param {AbortSignal} signal removes the listener
 */
export function deviceButton(own, kind, signal) {
  const control = button(kind, '', async () => {
    if (!await own.toggle(kind)) toast(t(kind === 'audio' ? 'join.no-microphone' : 'join.no-camera.why'));
  });
  const show = () => {
    control.setAttribute('aria-pressed', String(own.isOn(kind)));
    fill(control, icon(own.isOn(kind) ? kind : `${kind}-off`), el('span', {class: 'cut'}, t(kind === 'audio' ? 'join.microphone' : 'join.camera')));
  };
  own.addEventListener(kind, show, {signal});
  show();
  return control;
}

/**
 * Creates the screen sharing button, or returns null if the browser cannot share, as on phones.
 * @param {Devices} own
 * @param {AbortSignal} signal
 */
export function screenButton(own, signal) {
  if (!navigator.mediaDevices?.getDisplayMedia) return null;
  const control = button('screen', t('join.screen'), () => own.share());
  const show = () => control.setAttribute('aria-pressed', String(own.shows === 'screen'));
  own.addEventListener('video', show, {signal});
  show();
  return control;
}

/**
 * Creates the camera, microphone and speaker selectors, omitting those with only one option.
 * @param {Devices} own
 * @param {AbortSignal} signal
 */
export function deviceSelectors(own, signal) {
  const control = el('div', {class: 'choices'});
  const show = async () => {
    const {audio, video, speaker} = await own.list();
    /**
     * @param {string} name
     * @param {string} words
     * @param {{id: string, label: string}[]} all
     * @param {string} chosen
     * @param {(id: string) => unknown} choose
     */
    const one = (name, words, all, chosen, choose) => (all.length < 2 ? null : el('div', {class: 'field'}, el('label', {for: name}, words),
      el('select', {id: name, onchange: (/** @type {Event} */ {target}) => choose(/** @type {HTMLSelectElement} */ (target).value)},
        ...all.map(({id, label}) => el('option', {value: id, selected: id === chosen}, label)))));
    fill(control, one('microphones', t('join.microphone'), audio, own.chosen('audio'), (id) => own.choose('audio', id)),
      one('cameras', t('join.camera'), video, own.chosen('video'), (id) => own.choose('video', id)),
      one('speakers', t('join.speaker'), speaker, own.speaker, (id) => own.selectSpeaker(id)));
  };
  for (const kind of ['audio', 'video']) own.addEventListener(kind, show, {signal});
  navigator.mediaDevices?.addEventListener('devicechange', show, {signal});
  show();
  return control;
}

/**
 * Creates a video element that plays a stream.
 * @param {MediaStream} stream
 * @param {boolean} silent
 */
export function videoElement(stream, silent) {
  const video = el('video', {autoplay: true, playsinline: true});
  video.muted = silent;
  video.srcObject = stream;
  return video;
}
