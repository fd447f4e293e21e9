// Renders the JSON result of any command: fields as a definition list, and arrays as tables or, if those would be too wide, as lists.
import {el} from '../../shared/dom.js';
import {commandLine, copy, english, statusBadge} from '../../shared/components.js';
import {formatTime, t} from '../../shared/i18n.js';
import {recordTable} from '../manage/ui/table.js';
import {downloadLink, startDownload} from './download.js';

/** @typedef {import('../../shared/dom.js').Part} Part */

const SECRETS = ['secret', 'token', 'password', 'command'];
const TIME = /^\d{4}-\d\d-\d\dT[\d:.]+Z$/;
const MAX_ROWS = 1000;
/** More columns, or a longer text, would push a table off the screen. */
const MAX_COLUMNS = 8, MAX_CELL_LENGTH = 60;

/**
 * `lastHeardMillis` → `last heard millis`.
 * @param {string} name
 */
const toLabel = (name) => name.replace(/([a-z])([A-Z])/g, '$1 $2').toLowerCase();

/**
 * Renders a result, and starts the download of its file.
 * @param {any} result
 */
export function renderResult(result) {
  if (result.success !== true || !Array.isArray(result.messages)) return el('div', {class: 'result', dir: 'ltr', lang: 'en'}, renderObject(result));
  const download = startDownload(result), missing = /** @type {string[]} */ (result.missing ?? []);
  const sign = missing.length ? 'care' : download ? 'rest' : 'well';
  return el('div', {class: 'stack'}, download,
    el('div', {class: `notice ${sign}`, role: 'status'}, ...[...result.messages, ...missing].map((line) => el('p', {class: 'sign'}, english(line)))));
}

/**
 * Renders the scalar fields first, then each nested value under its name.
 * @param {Record<string, any>} value
 * @returns {HTMLElement}
 */
function renderObject(value) {
  const fields = Object.entries(value);
  const plain = fields.filter(([, each]) => (typeof each !== 'object' && !isDocument(each)) || each === null || isShort(each));
  const others = fields.filter((field) => !plain.includes(field));
  return el('div', {class: 'whole'},
    plain.length ? el('dl', {class: 'facts'}, ...plain.map(([name, each]) => el('div', {class: isLong(each) && 'long'}, el('dt', {}, toLabel(name)), el('dd', {}, cell(name, each))))) : null,
    ...others.map(([name, each]) => el('section', {}, fields.length > 1 && el('h2', {}, toLabel(name)),
      isDocument(each) ? textDocument(name, each) : Array.isArray(each) ? rows(name, each) : map(name, each))));
}

/** @param {unknown} value */
const isDocument = (value) => typeof value === 'string' && value.includes('\n');

/** @param {unknown} value */
const isLong = (value) => String(value).length > MAX_CELL_LENGTH;

/** @param {unknown} value */
const isNested = (value) => typeof value === 'object' && value !== null && !isShort(value) && Object.keys(value).length > 0;

/**
 * Shows a text of several lines, such as a settings file.
 * @param {string} name
 * @param {string} text
 */
const textDocument = (name, text) => el('div', {class: 'stack'},
  el('div', {class: 'actions'}, el('button', {class: 'button little', type: 'button', onclick: () => copy(text)}, t('copy')),
    downloadLink(new Blob([text], {type: 'text/plain'}), name === 'settings' ? 'settings.conf' : `${name}.txt`)),
  el('pre', {class: 'document'}, text));

/** @param {unknown} value */
const isShort = (value) => Array.isArray(value) && value.length > 0 && value.every((each) => typeof each !== 'object');

/**
 * @param {string} name
 * @param {any[]} all
 */
function rows(name, all) {
  if (!all.length) return el('p', {class: 'soft'}, t('no-entries'));
  const shown = all.slice(0, MAX_ROWS), names = [...new Set(all.flatMap((each) => Object.keys(each)))];
  if (names.length > MAX_COLUMNS || all.some((row) => Object.values(row).some((value) => isNested(value) || isLong(value)))) {
    return el('ol', {class: 'entries'}, ...shown.map((row) => el('li', {}, renderObject(row))));
  }
  return recordTable({label: toLabel(name), columns: names.map((each) => ({name: toLabel(each), cell: (row) => cell(each, row[each])}))}, shown);
}

/**
 * Renders an object with arbitrary keys.
 * @param {string} name
 * @param {Record<string, any>} value
 */
function map(name, value) {
  const all = Object.entries(value);
  return all.length && all.every(([, each]) => isNested(each) && !Array.isArray(each))
    ? rows(name, all.map(([key, each]) => ({[toLabel(name)]: key, ...each})))
    : el('dl', {class: 'facts'}, ...all.map(([key, each]) => el('div', {class: (isLong(each) || isNested(each)) && 'long'}, el('dt', {}, key), el('dd', {}, cell(key, each)))));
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
