// The frame of a management page, and the small elements that all of these pages use.
import {el, fill, fillIfChanged} from '../../../shared/dom.js';
import {english, qualifyCommands} from '../../../shared/components.js';
import {formatList, formatTime, t} from '../../../shared/i18n.js';
import {ApiError, explain, readOnly} from '../../api.js';
import {commandDefinitions} from '../../commands/definitions.js';
import {formOf, suggestedCommands} from '../../commands/suggestions.js';

/**
 * @typedef {import('../../../shared/dom.js').Part} Part
 *
 * @typedef {object} View what the router gives to a page
 * @property {HTMLElement} page the element to fill
 * @property {URLSearchParams} params the parameters in the URL fragment
 * @property {AbortSignal} signal aborted when the user leaves the page
 */

/**
 * Shows a page.
 * @param {View} view
 * @param {{title: string, lead: string, actions?: Part[]}} header
 * @param {...Part} sections
 */
export function showPage({page}, {title, lead, actions = []}, ...sections) {
  document.title = `${title} · Trestle`;
  fill(page, el('div', {class: 'sheet wide manage'},
    el('header', {class: 'page-header'},
      el('div', {}, el('h1', {tabindex: '-1'}, title), el('p', {class: 'soft'}, lead)),
      el('div', {class: 'actions'}, ...actions, readOnly && el('span', {class: 'badge rest'}, t('read-only')))),
    caveat(), ...sections));
}

/** Creates the notice of a page or a dialog that CSS shows for as long as any of its sections has the class `last-known`. */
export const caveat = () => el('div', {class: 'notice care caveat'});

/**
 * Fills the notice of the page or dialog that contains a section.
 * @param {HTMLElement} section
 * @param {string} warning the node's warning, which has the age of the data
 */
export function showCaveat(section, warning) {
  const notice = section.closest('.manage')?.querySelector('.caveat');
  if (notice) fillIfChanged(notice, warning, () => [el('h2', {class: 'sign'}, t('last-known')), el('p', {}, t('last-known.why')), el('p', {class: 'small'}, english(warning))]);
}

/**
 * @param {string} title empty if the page's title names the card
 * @param {...Part} parts
 */
export const card = (title, ...parts) => el('section', {class: 'card stack'}, title && el('h2', {}, title), ...parts);

/**
 * @param {string} label
 * @param {() => unknown} onclick
 * @param {string} [style] further CSS classes
 */
export const button = (label, onclick, style = '') => el('button', {class: `button ${style}`, type: 'button', onclick}, label);

/**
 * Returns the parts, or none for a read-only account. The node enforces the same rule.
 * @param {...Part} parts
 */
export const forAdmins = (...parts) => (readOnly ? [] : parts);

/**
 * Shows an address or another technical value, which reads from left to right in every language.
 * @param {string} text
 */
export const identifier = (text) => el('bdi', {class: 'identifier', dir: 'ltr'}, text);

/**
 * Shows a file's name, with its directory in a tooltip.
 * @param {string} path
 */
export const fileName = (path) => el('span', {title: path}, identifier(path.slice(path.lastIndexOf('/') + 1)));

/** @param {string | undefined} at */
export const time = (at) => (at ? el('time', {datetime: at, title: at}, formatTime(at)) : null);

/**
 * Shows labelled values, omitting those that are null or undefined.
 * @param {...[string, Part]} entries
 */
export const facts = (...entries) => el('dl', {class: 'facts'},
  ...entries.map(([label, value]) => value !== null && value !== undefined && el('div', {}, el('dt', {}, label), el('dd', {}, value))));

/** @param {boolean} value */
export const yesOrNo = (value) => t(value ? 'yes' : 'no');

/**
 * Shows the warnings that a command printed.
 * @param {string[]} notes
 */
export const warnings = (notes) => (notes.length ? el('div', {class: 'notice care'}, ...notes.map((note) => el('p', {}, english(qualifyCommands(note))))) : null);

/**
 * Says that a log lacks the lines of the nodes that did not respond, if there are any.
 * @param {string[]} [nodes]
 */
export const silentNodes = (nodes) => nodes && nodes.length > 0 && el('p', {class: 'notice care'}, t('events.silent', {nodes: formatList(nodes)}));

/** The clause of a message that advises `--force`, with the punctuation before it. */
const FORCE_ADVICE = /[;,.] (?:(?![;,.] ).)*--force(?:(?![;,.] ).)*/g;

/**
 * Shows why a request failed. The node's advice is written for a shell, so it is turned into what the console offers.
 * @param {string} title
 * @param {unknown} error
 * @param {string} noResponse the explanation if the node did not respond
 * @param {import('./fields.js').Checkbox} [force] the checkbox that stands for `--force`
 */
export function errorNotice(title, error, noResponse, force) {
  const message = error instanceof ApiError ? error.message : '', advice = force ? message.replace(FORCE_ADVICE, '') : message;
  const notice = el('div', {class: 'notice stop', role: 'alert'}, el('h3', {class: 'sign'}, title),
    el('p', {}, advice ? english(qualifyCommands(advice)) : explain(error, noResponse)),
    advice !== message && el('p', {}, t('force.advice', {label: force?.element.textContent ?? ''})));
  const commands = suggestedCommands(advice);
  if (commands.length) {
    commandDefinitions().then((definitions) => notice.append(el('div', {class: 'actions'}, ...commands.map((command) => formOf(command, definitions))
      .map((form) => form && el('a', {class: 'button little', href: form.href}, t('command.open', {command: form.words}))))), () => {});
  }
  return notice;
}
