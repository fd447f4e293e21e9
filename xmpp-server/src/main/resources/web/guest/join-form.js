// The form shown before a call: the call ID, the guest's name and a camera preview.
import {deviceSelectors, deviceButton, videoElement} from './controls.js';
import {el, fill} from '../shared/dom.js';
import {brand} from '../shared/components.js';
import {t} from '../shared/i18n.js';

/** @typedef {{id: string, name: string, passcode: string}} JoinFormValues */

/**
 * @param {HTMLElement} page
 * @param {import('./devices.js').Devices} own
 * @param {JoinFormValues} typed
 * @param {(typed: JoinFormValues) => void} go
 */
export function showJoinForm(page, own, typed, go) {
  document.title = `${t('join')} · Trestle`;
  const end = new AbortController(), {signal} = end;
  const id = el('input', {id: 'id', class: 'id', required: true, autocomplete: 'off', autocapitalize: 'none', spellcheck: 'false',
    value: typed.id, 'aria-describedby': 'id-hint'});
  const name = el('input', {id: 'name', required: true, autocomplete: 'name', maxlength: '80', value: typed.name, 'aria-describedby': 'name-hint'});
  const passcode = el('input', {id: 'passcode', autocomplete: 'off', maxlength: '100', value: typed.passcode, 'aria-describedby': 'passcode-hint'});
  /**
   * @param {HTMLInputElement} input
   * @param {string} label
   * @param {string} hint
   */
  const field = (input, label, hint) =>
    el('div', {class: 'field'}, el('label', {for: input.id}, label), input, el('span', {class: 'hint', id: `${input.id}-hint`}, hint));

  const mirror = el('div', {class: 'mirror own'}), level = el('meter', {min: 0, max: 1, value: 0, 'aria-label': t('join.heard')});
  const heard = el('div', {class: 'level'});
  const seen = videoElement(own.picture, true);
  const blind = el('div', {class: 'say'}, el('h2', {}, t('join.no-camera')), el('p', {}, t('join.no-camera.why')));
  mirror.append(seen, blind, el('div', {class: 'switches'}, deviceButton(own, 'audio', signal), deviceButton(own, 'video', signal)));
  const show = () => {
    seen.hidden = !own.isOn('video');
    blind.hidden = own.asks || own.isOn('video');
    if (own.track('audio')) fill(heard, el('span', {}, t('join.heard')), level);
    else fill(heard, own.asks ? '' : t('join.no-microphone'));
  };
  for (const kind of ['audio', 'video']) own.addEventListener(kind, show, {signal});
  const stop = own.listen((loud) => { level.value = loud; });
  show();

  fill(page,
    el('header', {class: 'top'}, brand('/join')),
    el('main', {class: 'before'},
      el('h1', {}, t('join')),
      el('section', {class: 'look', 'aria-label': t('join.preview')}, mirror, heard),
      el('form', {class: 'form', onsubmit: (/** @type {SubmitEvent} */ event) => {
        event.preventDefault();
        end.abort();
        stop();
        go({id: id.value.trim(), name: name.value.trim(), passcode: passcode.value.trim()});
      }},
      field(id, t('join.id'), t('join.id.hint')), field(name, t('join.name'), t('join.name.hint')),
      field(passcode, t('join.passcode'), t('join.passcode.hint')),
      el('button', {class: 'button main'}, t('join.go')), el('p', {class: 'small soft'}, t('join.quiet'))),
      deviceSelectors(own, signal)));
  (typed.id ? name : id).focus();
}
