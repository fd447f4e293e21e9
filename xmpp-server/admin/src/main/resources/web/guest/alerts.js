// Calls the user's attention to a waiting guest, a raised hand or a message: with a sound, and with the title of the tab.
import {playNotes} from './speakers.js';
import {prefer, preferences} from './storage.js';
import {el} from '../shared/dom.js';
import {formatNumber, t} from '../shared/i18n.js';

/** The pitches in hertz for each kind of event. */
const NOTES = {knock: [1047, 784], hand: [784, 1047], chat: [1047]};
/** One kind of event sounds at most this often, so that no participant can make the others' pages ring. */
const QUIET_MILLIS = 5_000;

const isWatching = () => !document.hidden && document.hasFocus();

export class Alerts {
  #call;
  #sound;
  /** The events since the user has last looked at the page. */
  #missed = {count: 0, latest: ''};
  #soundedAt = {knock: -Infinity, hand: -Infinity, chat: -Infinity};

  /**
   * @param {import('./call.js').Call} call
   * @param {import('./tab-sound.js').TabSound} sound
   * @param {AbortSignal} signal
   */
  constructor(call, sound, signal) {
    this.#call = call;
    this.#sound = sound;
    call.addEventListener('change', () => this.#showTitle(), {signal});
    addEventListener('focus', () => this.#showTitle(), {signal});
    signal.addEventListener('abort', () => { document.title = `${call.admission.name} · Trestle`; });
    this.#showTitle();
  }

  /** A guest has entered the waiting room. The title names the guest for as long as it waits. */
  knock() {
    this.#ring('knock');
  }

  /** @param {string} words */
  hand(words) {
    if (this.#call.self.moderator) this.#ring('hand');
    this.#note(words);
  }

  /**
   * @param {string} words
   * @param {boolean} isChatOpen
   */
  message(words, isChatOpen) {
    if (!isChatOpen || !isWatching()) this.#ring('chat');
    this.#note(words);
  }

  /** @param {string} words */
  #note(words) {
    this.#missed = {count: this.#missed.count + 1, latest: words};
    this.#showTitle();
  }

  /** @param {keyof typeof NOTES} kind */
  #ring(kind) {
    if (preferences.get().noAlerts || !this.#sound.isHere || performance.now() - this.#soundedAt[kind] < QUIET_MILLIS) return;
    this.#soundedAt[kind] = performance.now();
    playNotes(NOTES[kind], this.#call.own.intent.speaker).catch(() => undefined); // The title still changes.
  }

  #showTitle() {
    if (isWatching()) this.#missed = {count: 0, latest: ''};
    const {waiting, admission} = this.#call, count = waiting.length + this.#missed.count;
    const words = waiting.length ? t('join.waiting.one', {name: waiting[0].name}) : this.#missed.latest;
    const title = `${count && !preferences.get().noAlerts ? `(${formatNumber(count)}) ${words} · ` : ''}${admission.name} · Trestle`;
    if (document.title !== title) document.title = title;
  }
}

/** Creates the switch for the alerts. */
export function alertSwitch() {
  const enabled = el('input', {type: 'checkbox', checked: !preferences.get().noAlerts});
  enabled.addEventListener('change', () => prefer({noAlerts: !enabled.checked}));
  return el('label', {class: 'option'}, enabled, t('join.alerts'));
}
