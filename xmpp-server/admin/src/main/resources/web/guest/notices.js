// Tells the user what happens in a call: with a short notice if it concerns the user, and otherwise through a screen reader.
import {problemOf} from './controls.js';
import {meterMicrophone} from './level-meter.js';
import {nicknameOf} from './participant.js';
import {toast} from '../shared/components.js';
import {el} from '../shared/dom.js';
import {t} from '../shared/i18n.js';

/** Speech is this many samples above this level among the latest ones, and the notice about it is not repeated sooner than this. */
const SPEECH_LEVEL = 0.1, SPEECH_SAMPLES = 6, RECENT_SAMPLES = 20, SPEECH_NOTICE_MILLIS = 30_000;
/** How long an announcement stays in the live region. */
const ANNOUNCEMENT_MILLIS = 15_000;

/**
 * Returns the live region.
 * @param {import('./call.js').Call} call
 * @param {import('./alerts.js').Alerts} alerts
 * @param {() => boolean} isChatOpen the open chat announces its messages itself
 * @param {AbortSignal} signal
 */
export function showNotices(call, alerts, isChatOpen, signal) {
  const region = el('div', {class: 'unseen', 'aria-live': 'polite'});
  /** @param {string} words */
  const announce = (words) => {
    const line = region.appendChild(el('p', {}, words));
    setTimeout(() => line.remove(), ANNOUNCEMENT_MILLIS);
  };
  const snapshot = () => ({moderator: call.self.moderator, isWaiting: call.isWaiting, waiting: call.waiting,
    people: new Map([...call.people].map(([jid, person]) => [nicknameOf(jid), person]))});
  let before = snapshot();
  call.addEventListener('change', () => {
    const now = snapshot();
    for (const [nickname, {name}] of before.people) if (!now.people.has(nickname)) announce(t('join.left', {name}));
    for (const [nickname, {name, hand, sharesScreen}] of now.people) {
      const earlier = before.people.get(nickname);
      if (!earlier) announce(t('join.joined', {name}));
      if (sharesScreen && !earlier?.sharesScreen) announce(t('join.screen.started', {name}));
      if (hand && earlier && !earlier.hand) {
        toast(t('join.hand.of', {name}));
        alerts.hand(t('join.hand.of', {name}));
      }
    }
    for (const {name} of now.waiting.filter(({nickname}) => !before.waiting.some((guest) => guest.nickname === nickname))) {
      announce(t('join.waiting.one', {name}));
      alerts.knock();
    }
    if (before.isWaiting && !now.isWaiting) toast(t('join.admitted'));
    if (now.moderator !== before.moderator) toast(t(now.moderator ? 'join.promoted' : 'join.demoted'));
    before = now;
  }, {signal});
  call.chat.addEventListener('message', (event) => {
    const {name, text, own} = /** @type {CustomEvent<import('./chat.js').ChatMessage>} */ (event).detail;
    if (own) return;
    alerts.message(t('join.chat.new', {name}), isChatOpen());
    if (!isChatOpen()) announce(t('join.chat.from', {name, text}));
  }, {signal});
  call.addEventListener('unreachable', () => toast(t('join.unreachable', {name: call.unreachable})), {signal});
  call.addEventListener('muted', () => toast(t('join.muted-by-moderator')), {signal});
  call.addEventListener('hand-lowered', () => toast(t('join.hand.lowered')), {signal});
  call.addEventListener('video-reduced', () => toast(t('join.video-reduced')), {signal});
  call.own.addEventListener('problem', (event) => {
    const problem = problemOf(call.own, /** @type {CustomEvent} */ (event).detail);
    if (problem) toast(t('join.device.problem', problem));
  }, {signal});
  noticeMutedSpeech(call.own, signal);
  return region;
}

/**
 * @param {import('./local-media.js').LocalMedia} own
 * @param {AbortSignal} signal
 */
function noticeMutedSpeech(own, signal) {
  /** @type {boolean[]} */
  let recent = [];
  let noticedAt = -Infinity;
  meterMicrophone(own, signal, (level) => {
    recent = own.isOn('audio') ? [] : [...recent, level > SPEECH_LEVEL].slice(-RECENT_SAMPLES);
    if (own.isOn('audio')) noticedAt = -Infinity;
    // Another notice, such as that of a moderator's mute, is not replaced.
    if (recent.length < RECENT_SAMPLES || recent.filter(Boolean).length < SPEECH_SAMPLES || document.querySelector('.toast')) return;
    if (performance.now() - noticedAt < SPEECH_NOTICE_MILLIS) return;
    noticedAt = performance.now();
    toast(t('join.speaking-muted'));
  });
}
