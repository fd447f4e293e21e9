// Small components shared by several pages.
import {el, svg} from './dom.js';
import {t} from './i18n.js';

/** @typedef {'well' | 'care' | 'stop' | 'rest'} Sign a status icon, always shown with a label */

/**
 * The logo and product name. Each page's HTML repeats them, so that they appear before the scripts load.
 * @param {string} [home] the link target
 */
export const brand = (home = '/') =>
  el('a', {class: 'brand', href: home},
    svg('svg', {viewBox: '0 0 24 24', 'aria-hidden': 'true'},
      svg('path', {fill: 'currentColor', d: 'M1.5 3.5h21v3.6h-21zM10.4 7.1h3.2V21h-3.2z'}),
      svg('path', {stroke: 'currentColor', 'stroke-width': '1.9', d: 'M7.2 7 3 21M16.8 7 21 21'})),
    'Trestle');

/**
 * Shows a temporary notification.
 * @param {string} words
 */
export function toast(words) {
  document.querySelector('.toast')?.remove();
  const box = el('div', {class: 'toast', role: 'status', popover: 'manual'});
  document.body.append(box);
  box.showPopover?.(); // Only a popover is shown above a modal dialog.
  setTimeout(() => box.append(words), 50); // A screen reader announces only changes of a region that it already knows.
  setTimeout(() => box.remove(), Math.max(4000, 70 * words.length));
}

/**
 * Copies text to the clipboard and shows a confirmation.
 * @param {string} text
 */
export async function copy(text) {
  try {
    await navigator.clipboard.writeText(text);
    toast(t('copied'));
  } catch {
    toast(t('not-copied'));
  }
}

/** The first words of the console commands, except `xmpp`. Only `trestle` and `xmpp` are programs in every installation. */
const COMMAND_FAMILIES = 'api|backup|bridge|call|connector|dns|edge|node|pki|probe|settings|site|space|status|support|syslog|turn|user';

/**
 * Prefixes the console commands that a message has in double quotes with `trestle`, so that they work in a shell.
 * @param {string} text
 */
export const qualifyCommands = (text) => text.replace(new RegExp(`(?<=(?:^|\\s|\\()")(?:${COMMAND_FAMILIES})(?=[ "])`, 'g'), 'trestle $&');

/**
 * Shows a command, in the form that works in every installation, with a copy button. Lines wrap only between words.
 * @param {string} command
 */
export const commandLine = (command) => copyableText(command.replace(new RegExp(`^(?:${COMMAND_FAMILIES})(?= |$)`), 'trestle $&'));

/**
 * Shows a text, such as a secret or a link, with a copy button.
 * @param {string} text
 */
export const copyableText = (text) =>
  el('div', {class: 'command'},
    el('code', {}, ...text.split(' ').flatMap((word) => [el('span', {}, word), ' '])),
    el('button', {class: 'button little', type: 'button', onclick: () => copy(text)}, t('copy')));

/**
 * Shows a status icon with its label.
 * @param {Sign} sign
 * @param {string} word
 */
export const statusBadge = (sign, word) => el('span', {class: `sign ${sign}`}, word);

/**
 * Marks text from the node as English, regardless of the page's language.
 * @param {string} text
 */
export const english = (text) => el('bdi', {lang: 'en', dir: 'ltr'}, text);

/**
 * @typedef {object} Column
 * @property {string} name
 * @property {boolean} [number]
 * @property {boolean} [lesser] hidden on narrow screens
 */

/**
 * Creates a table whose first column holds the row headers. It scrolls horizontally if it is too wide.
 * @param {string} label
 * @param {Column[]} columns
 * @param {import('./dom.js').Part[][]} rows
 */
export function table(label, columns, rows) {
  /** @param {number} i */
  const cellClass = (i) => [columns[i]?.number && 'num', columns[i]?.lesser && 'lesser'].filter(Boolean).join(' ') || null;
  return el('div', {class: 'scroll', tabindex: '0', role: 'region', 'aria-label': label},
    el('table', {class: 'table'},
      el('thead', {}, el('tr', {}, ...columns.map((column, i) => el('th', {scope: 'col', class: cellClass(i)}, column.name)))),
      el('tbody', {}, ...rows.map((row) =>
        el('tr', {}, ...row.map((cell, i) => (i ? el('td', {class: cellClass(i)}, cell) : el('th', {scope: 'row'}, cell))))))));
}

/**
 * Creates the placeholder for an empty list.
 * @param {string} title
 * @param {...import('./dom.js').Part} more
 */
export const emptyState = (title, ...more) => el('div', {class: 'empty'}, el('strong', {}, title), ...more);
