// A table of records with actions for each. On a narrow screen, CSS shows each row as a block of labelled values.
import {el} from '../../../shared/dom.js';
import {t} from '../../../shared/i18n.js';
import {unknownBadge} from '../../unknown.js';

/** @typedef {import('./layout.js').Part} Part */

/**
 * @template T
 * @typedef {{name: string, cell: (row: T) => Part, number?: boolean, live?: boolean}} Column the first column identifies the row;
 *     a `live` one describes connections, which are unknown without a quorum
 */

/**
 * @template T
 * @typedef {object} TableDefinition
 * @property {string} label
 * @property {Column<T>[]} columns
 * @property {(row: T) => Part[]} [actions]
 */

/**
 * The roles are explicit because browsers drop them when CSS changes the layout.
 * @template T
 * @param {TableDefinition<T>} definition
 * @param {T[]} rows
 * @param {boolean} [isCurrent]
 */
export function recordTable({label, columns, actions}, rows, isCurrent = true) {
  const buttons = rows.map((row) => actions?.(row).filter(Boolean) ?? []);
  const hasActions = buttons.some((each) => each.length);
  const [first, ...others] = columns;
  /** @type {(column: Column<T>, row: T) => Part} */
  const cell = (column, row) => (isCurrent || !column.live ? column.cell(row) : column === columns.find(({live}) => live) && unknownBadge());
  return el('table', {class: 'table records', role: 'table', 'aria-label': label},
    el('thead', {role: 'rowgroup'}, el('tr', {role: 'row'},
      ...columns.map((column) => el('th', {scope: 'col', role: 'columnheader', class: column.number && 'num'}, column.name)),
      hasActions && el('th', {scope: 'col', role: 'columnheader'}, el('span', {class: 'unseen'}, t('actions'))))),
    el('tbody', {role: 'rowgroup'}, ...rows.map((row, i) => el('tr', {role: 'row'},
      el('th', {scope: 'row', role: 'rowheader'}, first.cell(row)),
      ...others.map((column) => el('td', {role: 'cell', class: column.number && 'num', 'data-label': column.name}, cell(column, row))),
      hasActions && el('td', {role: 'cell', class: 'row-actions'}, ...buttons[i])))));
}

/**
 * Creates a button for one row.
 * @param {string} id names the action; with the subject, it keeps the focus on the button when the table is redrawn
 * @param {string} label
 * @param {string} subject the row's name, for screen readers
 * @param {() => unknown} onclick
 */
export const rowAction = (id, label, subject, onclick) =>
  el('button', {id: `${id}-${encodeURIComponent(subject)}`, class: `row-action${id === 'delete' ? ' destructive' : ''}`, type: 'button',
    'aria-label': `${label}: ${subject}`, onclick}, label);
