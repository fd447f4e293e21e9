// Renders the JSON result of any command: fields as a definition list and arrays as tables.
import {el} from '../../shared/dom.js';
import {commandLine, english, statusBadge, table} from '../../shared/components.js';
import {formatTime, t} from '../../shared/i18n.js';
import {displayName} from './definitions.js';

/** @typedef {import('../../shared/dom.js').Part} Part */

const SECRETS = ['secret', 'token', 'password', 'command'];
const TIME = /^\d{4}-\d\d-\d\dT[\d:.]+Z$/;
const MAX_ROWS = 1000;

/**
 * `lastHeardMillis` → `last heard millis`.
 * @param {string} name
 */
const toLabel = (name) => name.replace(/([a-z])([A-Z])/g, '$1 $2').toLowerCase();

/** @param {any} result */
export function renderResult(result) {
  if (result.success === true && Array.isArray(result.messages)) {
    return el('div', {class: 'notice well', role: 'status'},
      ...result.messages.map((/** @type {string} */ line) => el('p', {class: 'sign'}, english(line))),
      String(result.file).startsWith('data:') ? el('p', {}, el('a', {class: 'button', href: result.file, download: displayName(result.file)}, displayName(result.file))) : null);
  }
  return el('div', {class: 'result', dir: 'ltr', lang: 'en'}, renderObject(result));
}

/**
 * Renders the scalar fields first, then each nested value under its name.
 * @param {Record<string, any>} value
 * @returns {HTMLElement}
 */
function renderObject(value) {
  const fields = Object.entries(value);
  const plain = fields.filter(([, each]) => typeof each !== 'object' || each === null || isShort(each));
  const others = fields.filter((field) => !plain.includes(field));
  return el('div', {class: 'whole'},
    plain.length ? el('dl', {class: 'facts'}, ...plain.map(([name, each]) => el('div', {}, el('dt', {}, toLabel(name)), el('dd', {}, cell(name, each))))) : null,
    ...others.map(([name, each]) => el('section', {}, fields.length > 1 && el('h3', {}, toLabel(name)), Array.isArray(each) ? rows(name, each) : map(name, each))));
}

/** @param {unknown} value */
const isShort = (value) => Array.isArray(value) && value.length > 0 && value.every((each) => typeof each !== 'object');

/**
 * @param {string} name
 * @param {any[]} all
 */
function rows(name, all) {
  if (!all.length) return el('p', {class: 'soft'}, t('no-entries'));
  const names = [...new Set(all.flatMap((each) => Object.keys(each)))];
  return table(toLabel(name), names.map((each) => ({name: toLabel(each)})),
    all.slice(0, MAX_ROWS).map((row) => names.map((each) => cell(each, row[each]))));
}

/**
 * Renders an object with arbitrary keys as a table.
 * @param {string} name
 * @param {Record<string, any>} value
 */
function map(name, value) {
  const all = Object.entries(value);
  return all.some(([, each]) => typeof each === 'object')
    ? rows(name, all.map(([key, each]) => ({[toLabel(name)]: key, ...each})))
    : table(toLabel(name), [{name: toLabel(name)}, {name: ''}], all.map(([key, each]) => [key, cell(key, each)]));
}

/**
 * @param {string} name
 * @param {any} value
 * @returns {Part}
 */
function cell(name, value) {
  if (value === null || value === undefined) return '–';
  if (typeof value === 'boolean') return name === 'success' ? statusBadge(value ? 'well' : 'stop', t(value ? 'yes' : 'no')) : t(value ? 'yes' : 'no');
  if (typeof value === 'string' && SECRETS.includes(name)) return commandLine(value);
  if (typeof value === 'string' && TIME.test(value)) return el('time', {datetime: value, title: value}, formatTime(value));
  if (Array.isArray(value)) return value.every((each) => typeof each !== 'object') ? value.join(', ') || '–' : rows(name, value);
  if (typeof value === 'object') return renderObject(value);
  return el('bdi', {}, String(value));
}
