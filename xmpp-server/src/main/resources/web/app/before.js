// The form shown before a call: the call ID, the guest's name and a camera preview.
import {choices, device, picture} from './controls.js';
import {el, fill} from './dom.js';
import {brand} from './parts.js';
import {say} from './say.js';

/** @typedef {{id: string, name: string, passcode: string}} Typed */

/**
 * @param {HTMLElement} page
 * @param {import('./devices.js').Devices} own
 * @param {Typed} typed
 * @param {(typed: Typed) => void} go
 */
export function showBefore(page, own, typed, go) {
  document.title = `${say('join')} · Trestle`;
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

  const mirror = el('div', {class: 'mirror own'}), level = el('meter', {min: 0, max: 1, value: 0, 'aria-label': say('join.heard')});
  const heard = el('div', {class: 'level'});
  const seen = picture(own.picture, true);
  const blind = el('div', {class: 'say'}, el('h2', {}, say('join.no-camera')), el('p', {}, say('join.no-camera.why')));
  mirror.append(seen, blind, el('div', {class: 'switches'}, device(own, 'audio', signal), device(own, 'video', signal)));
  const show = () => {
    seen.hidden = !own.isOn('video');
    blind.hidden = own.asks || own.isOn('video');
    if (own.track('audio')) fill(heard, el('span', {}, say('join.heard')), level);
    else fill(heard, own.asks ? '' : say('join.no-microphone'));
  };
  for (const kind of ['audio', 'video']) own.addEventListener(kind, show, {signal});
  const stop = own.listen((loud) => { level.value = loud; });
  show();

  fill(page,
    el('header', {class: 'top'}, brand('/join')),
    el('main', {class: 'before'},
      el('h1', {}, say('join')),
      el('section', {class: 'look', 'aria-label': say('join.preview')}, mirror, heard),
      el('form', {class: 'form', onsubmit: (/** @type {SubmitEvent} */ event) => {
        event.preventDefault();
        end.abort();
        stop();
        go({id: id.value.trim(), name: name.value.trim(), passcode: passcode.value.trim()});
      }},
      field(id, say('join.id'), say('join.id.hint')), field(name, say('join.name'), say('join.name.hint')),
      field(passcode, say('join.passcode'), say('join.passcode.hint')),
      el('button', {class: 'button main'}, say('join.go')), el('p', {class: 'small soft'}, say('join.quiet'))),
      choices(own, signal)));
  (typed.id ? name : id).focus();
}
