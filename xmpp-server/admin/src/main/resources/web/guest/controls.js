// The camera, microphone and screen controls, used before and during a call.
import {isHandheld} from './handheld.js';
import {playNotes} from './speakers.js';
import {el, fill, fillIfChanged, svg} from '../shared/dom.js';
import {toast} from '../shared/components.js';
import {t} from '../shared/i18n.js';

/**
 * @typedef {import('./local-media.js').LocalMedia} LocalMedia
 * @typedef {import('./local-media.js').Kind} Kind
 */

/** The pitches of the test sound in hertz. */
const TEST_NOTES = [523, 659, 784];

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
  hand: 'M8 13V5.5a1.5 1.5 0 0 1 3 0V11m0-1V4a1.5 1.5 0 0 1 3 0v7m0-1V5.5a1.5 1.5 0 0 1 3 0V12m0-3.5a1.5 1.5 0 0 1 3 0V14a7 7 0 0 1-12.8 4L4 13.3a1.5 1.5 0 0 1 2.4-1.8L8 13.5',
  invite: 'M13 8a3.5 3.5 0 1 1-7 0 3.5 3.5 0 0 1 7 0M3 20a6.5 6.5 0 0 1 13 0M19 8v6M16 11h6',
  pin: 'M9 3.5h6M10 3.5V9l-3.5 5h11L14 9V3.5M12 14v7',
  'full-screen': 'M4 9V4h5M15 4h5v5M20 15v5h-5M9 20H4v-5',
  flip: 'M4 11a8 8 0 0 1 14.5-3.7M19 3v4.5h-4.5M20 13a8 8 0 0 1-14.5 3.7M5 21v-4.5h4.5',
  more: 'M5 11.5v1M12 11.5v1M19 11.5v1',
  verified: 'M12 3l7.5 3v5.5c0 4.5-3 8-7.5 9.5-4.5-1.5-7.5-5-7.5-9.5V6zM8.5 12l2.5 2.5 4.5-5',
  weak: 'M5 20v-4M10 20v-7M17 5v9M17 19v.5',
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
 * Returns why a device cannot be used and what the user can do, or nothing if it has no problem.
 * @param {LocalMedia} own
 * @param {Kind} kind
 */
export const problemOf = ({problems}, kind) => (problems[kind]
  ? {title: t(`join.${kind}.${problems[kind]}`), help: t(`join.device.${problems[kind]}`, {button: t(kind === 'audio' ? 'join.microphone' : 'join.camera')})} : null);

/**
 * @param {LocalMedia} own
 * @param {Kind} kind
 * @param {AbortSignal} signal removes the listener
 */
export function deviceButton(own, kind, signal) {
  const control = button(kind, '', () => own.toggle(kind));
  const show = () => {
    control.setAttribute('aria-pressed', String(own.isOn(kind)));
    fillIfChanged(control, own.isOn(kind), () =>
      [icon(own.isOn(kind) ? kind : `${kind}-off`), el('span', {class: 'cut'}, t(kind === 'audio' ? 'join.microphone' : 'join.camera'))]);
  };
  own.addEventListener('change', show, {signal});
  show();
  return control;
}

/**
 * Creates the screen sharing button, or returns null if the browser cannot share, as on phones.
 * @param {LocalMedia} own
 * @param {AbortSignal} signal
 */
export function screenButton(own, signal) {
  if (!navigator.mediaDevices?.getDisplayMedia) return null;
  const control = button('screen', t('join.screen'), () => own.toggleSharing());
  const show = () => control.setAttribute('aria-pressed', String(own.isSharing));
  own.addEventListener('change', show, {signal});
  show();
  return control;
}

/**
 * Creates the button that switches between the cameras of a phone. It is hidden elsewhere.
 * @param {LocalMedia} own
 * @param {AbortSignal} signal
 */
export function flipButton(own, signal) {
  const control = el('button', {class: 'round flip', type: 'button', 'aria-label': t('join.flip'), title: t('join.flip'), onclick: () => own.flipCamera()}, icon('flip'));
  const show = () => {
    control.hidden = !own.facing || !isHandheld();
    control.classList.toggle('rear', own.facing === 'environment'); // The style sheet then stops mirroring the preview.
  };
  own.addEventListener('change', show, {signal});
  show();
  return control;
}

/**
 * Creates the microphone, camera and speaker selectors, omitting those with only one option, and the test of the speaker.
 * @param {LocalMedia} own
 * @param {AbortSignal} signal
 */
export function deviceSelectors(own, signal) {
  const selectors = el('div', {class: 'choices'});
  const show = async () => {
    // Browsers reveal the devices only after a permission is granted.
    const all = (await navigator.mediaDevices?.enumerateDevices() ?? []).filter(({deviceId}) => deviceId);
    /** @type {[id: string, label: string, kind: string, chosen: string, choose: (device: string) => void][]} */
    const fields = [
      ['microphones', t('join.microphone'), 'audioinput', own.deviceOf('audio'), (device) => own.choose('audio', device)],
      ['cameras', t('join.camera'), 'videoinput', own.deviceOf('video'), (device) => own.choose('video', device)],
      ['speakers', t('join.speaker'), 'setSinkId' in HTMLMediaElement.prototype ? 'audiooutput' : '', own.intent.speaker, (device) => own.chooseSpeaker(device)]];
    fillIfChanged(selectors, [all, fields], () => fields.map(([id, words, kind, chosen, choose]) => {
      const devices = all.filter((device) => device.kind === kind);
      return devices.length > 1 && el('div', {class: 'field'}, el('label', {for: id}, words),
        el('select', {id, onchange: (/** @type {Event} */ {target}) => choose(/** @type {HTMLSelectElement} */ (target).value)},
          ...devices.map(({deviceId, label}) => el('option', {value: deviceId, selected: deviceId === chosen}, label))));
    }));
  };
  own.addEventListener('change', show, {signal});
  show();
  const test = el('button', {class: 'button little', type: 'button', onclick: async () => {
    if (test.ariaDisabled) return;
    test.ariaDisabled = 'true';
    fill(test, t('join.speaker.playing'));
    await playNotes(TEST_NOTES, own.intent.speaker).catch(() => toast(t('join.speaker.failed')));
    test.ariaDisabled = null;
    fill(test, t('join.speaker.test'));
  }}, t('join.speaker.test'));
  return el('div', {class: 'devices'}, selectors, test);
}

/** A video element that shows one track. It never plays sound; see speakers.js. */
export class Picture {
  element = Object.assign(el('video', {autoplay: true, playsinline: true, 'aria-hidden': 'true'}), {muted: true});
  /** @type {MediaStreamTrack | null} */
  #track = null;

  /** @param {MediaStreamTrack | null} track */
  show(track) {
    if (track === this.#track) return;
    this.#track = track;
    this.element.srcObject = track && new MediaStream([track]);
  }
}

/**
 * Shows a modal dialog, and removes it when it closes.
 * @param {string} title
 * @param {...import('../shared/dom.js').Part} parts
 */
export function showDialog(title, ...parts) {
  const dialog = el('dialog', {class: 'dialog', 'aria-labelledby': 'dialog-title'},
    el('form', {method: 'dialog'}, el('h2', {id: 'dialog-title'}, title), ...parts));
  dialog.addEventListener('close', () => dialog.remove());
  // The dialog belongs to the view, and ends with it.
  document.querySelector('main')?.append(dialog);
  dialog.showModal();
  return dialog;
}
