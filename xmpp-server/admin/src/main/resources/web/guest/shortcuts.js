// The keyboard shortcuts of a call. They use the letters that Jitsi Meet uses, and can be switched off (WCAG 2.1.4).
import {prefer, preferences} from './storage.js';
import {el} from '../shared/dom.js';
import {t} from '../shared/i18n.js';

/** @typedef {{key: string, label: string, control: HTMLElement | null}} Shortcut the key presses the control, if that is shown */

const blurControls = () => /** @type {HTMLElement | null} */ (document.querySelector('.controls :focus'))?.blur();

/**
 * @param {Shortcut[]} shortcuts
 * @param {import('./local-media.js').LocalMedia} own holding the space bar opens a muted microphone
 * @param {AbortSignal} signal
 */
export function listenForShortcuts(shortcuts, own, signal) {
  let isTalking = false;
  const stopTalking = () => {
    if (isTalking) own.setOn('audio', false);
    isTalking = false;
  };
  for (const {key, control} of shortcuts) control?.setAttribute('aria-keyshortcuts', key.toUpperCase());
  // A button that keeps the focus after a click would take the space bar, and switch a device on for good.
  addEventListener('click', ({detail}) => detail > 0 && blurControls(), {signal});
  addEventListener('keydown', (event) => {
    const target = /** @type {Element} */ (event.target);
    if (event.ctrlKey || event.metaKey || event.altKey || event.repeat || preferences.get().noShortcuts) return;
    if (target.closest('input, select, textarea, .chat') || document.querySelector('dialog[open]')) return;
    if (event.key === ' ' && !target.closest('button, a, summary') && !own.isOn('audio')) {
      isTalking = true;
      own.setOn('audio', true);
      return event.preventDefault();
    }
    // On a keyboard without Latin letters, the position of the key counts.
    const typed = event.key.replace(/[؟？]/, '?');
    const key = /^[ -~]$/.test(typed) ? typed.toLowerCase() : event.code.replace(/^Key/, '').toLowerCase();
    const control = shortcuts.find((shortcut) => shortcut.key === key)?.control;
    if (!control?.offsetParent) return;
    event.preventDefault();
    control.click();
  }, {signal});
  addEventListener('keyup', ({key}) => key === ' ' && stopTalking(), {signal});
  addEventListener('blur', stopTalking, {signal});
  signal.addEventListener('abort', stopTalking);
}

/**
 * Lists the shortcuts, with the switch for them.
 * @param {Shortcut[]} shortcuts
 */
export function shortcutHelp(shortcuts) {
  const rows = [...shortcuts.filter(({control}) => control && !control.hidden), {key: t('join.shortcuts.space'), label: t('join.shortcuts.talk')}];
  const enabled = el('input', {type: 'checkbox', checked: !preferences.get().noShortcuts});
  enabled.addEventListener('change', () => prefer({noShortcuts: !enabled.checked}));
  return el('section', {class: 'shortcuts'}, el('label', {class: 'option'}, enabled, t('join.shortcuts')),
    el('dl', {}, ...rows.map(({key, label}) => el('div', {}, el('dt', {}, el('kbd', {}, key.length > 1 ? key : key.toUpperCase())), el('dd', {}, label)))));
}
