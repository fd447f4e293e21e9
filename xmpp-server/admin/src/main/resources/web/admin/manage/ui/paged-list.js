// A table with a search field, filters and paging. It requests one page at a time.
import {el} from '../../../shared/dom.js';
import {emptyState} from '../../../shared/components.js';
import {formatNumber, t} from '../../../shared/i18n.js';
import {unknownBadge} from '../../unknown.js';
import {button} from './layout.js';
import {loader} from './loader.js';
import {recordTable} from './table.js';

/**
 * @typedef {import('./layout.js').Part} Part
 * @typedef {import('../../api.js').Query} Query
 * @typedef {{name: string, label: string, options?: [string, string][], sorts?: boolean}} Filter
 *     a search field, or a choice of values with their labels; `sorts` if it changes only the order
 * @typedef {{filters: Record<string, string>, offset: number, limit: number, after?: string}} PageRequest empty filters are omitted
 */

/**
 * @template T
 * @typedef {{rows: T[], offset: number, total: number, next?: string}} Page `next` is the `after` of the following page
 */

const PAGE_ROWS = 25;
const SEARCH_DELAY_MILLIS = 200;
let lists = 0;

/**
 * Builds a page from a command's result.
 * @param {any} result
 * @param {string} field the field that holds the rows
 * @returns {Page<any>}
 */
export const pageOf = (result, field) => ({rows: result[field], offset: result.offset, total: result.total, next: result.next});

/**
 * Builds a page from rows that are all in the browser.
 * @template T
 * @param {T[]} rows
 * @param {PageRequest} request
 * @returns {Page<T>}
 */
export const slice = (rows, {offset, limit}) => ({rows: rows.slice(offset, offset + limit), offset, total: rows.length});

/**
 * @template T
 * @param {object} options
 * @param {AbortSignal} options.signal
 * @param {URLSearchParams} [options.params] if given, the filters and the offset are kept in the URL
 * @param {Filter[]} [options.filters]
 * @param {(request: PageRequest, query: Query) => Page<T> | Promise<Page<T>>} options.load
 * @param {boolean} [options.live] as for a loader
 * @param {boolean} [options.byCursor] whether pages are requested by `after` instead of `offset`
 * @param {import('./table.js').TableDefinition<T>} options.table
 * @param {() => Part} options.empty
 * @param {number} [options.limit]
 * @param {number} [options.pollMillis]
 */
export function pagedList({signal, params, filters = [], load, live, byCursor, table, empty, limit = PAGE_ROWS, pollMillis}) {
  const id = `list${++lists}`;
  let offset = !byCursor && /^\d{1,9}$/.test(params?.get('offset') ?? '') ? Number(params?.get('offset')) : 0;
  /** @type {string[]} The `after` of each page up to the current one. */
  let cursors = [];
  let typing = 0;
  /** @type {(HTMLInputElement | HTMLSelectElement)[]} */
  const controls = filters.map(control);
  const announcement = el('p', {class: 'unseen', role: 'status'});
  const values = () => Object.fromEntries(controls.map((each) => [each.name, each.value.trim()]).filter(([, value]) => value));
  const {element, refresh} = loader({signal, load: fetchPage, render, live, pollMillis});

  /** @param {Filter} filter */
  function control({name, label, options}) {
    const value = params?.get(name) ?? '';
    if (options) {
      return el('select', {name, 'aria-label': label, onchange: restart},
        ...options.map(([option, text]) => el('option', {value: option, selected: option === value}, text)));
    }
    return el('input', {name, value, type: 'search', 'aria-label': label, placeholder: label, maxlength: 200, autocomplete: 'off',
      autocapitalize: 'none', spellcheck: 'false', oninput: () => {
        clearTimeout(typing);
        typing = setTimeout(restart, SEARCH_DELAY_MILLIS);
      }});
  }

  function restart() {
    clearTimeout(typing);
    return goToPage(0, []);
  }

  /**
   * @param {number} newOffset
   * @param {string[]} newCursors
   * @returns {Promise<void>}
   */
  function goToPage(newOffset, newCursors) {
    offset = newOffset;
    cursors = newCursors;
    if (params && !signal.aborted) {
      const query = new URLSearchParams({...values(), ...(offset && !byCursor ? {offset: String(offset)} : {})});
      history.replaceState(null, '', location.hash.split('?')[0] + (query.size ? `?${query}` : ''));
    }
    return refresh();
  }

  /** @param {Query} query */
  async function fetchPage(query) {
    const request = {filters: values(), offset, limit, after: cursors.at(-1)};
    let page = await load(request, query);
    // The last rows may have been deleted since the user opened this page.
    if (!page.rows.length && page.total) page = await load({...request, offset: byCursor ? 0 : lastOffset(page), after: undefined}, query);
    return {...page, filtered: filters.some(({name, sorts}) => !sorts && name in request.filters)};
  }

  /** @param {Page<T>} page */
  const lastOffset = ({total}) => Math.floor((total - 1) / limit) * limit;

  /**
   * @param {Page<T> & {filtered: boolean}} page
   * @param {boolean} isCurrent
   */
  function render(page, isCurrent) {
    const range = t('page.range', {from: formatNumber(page.offset + 1), to: formatNumber(page.offset + page.rows.length), total: formatNumber(page.total)});
    const summary = page.rows.length ? range : page.filtered && isCurrent ? t('no-match') : '';
    if (announcement.textContent !== summary) announcement.textContent = summary;
    announcement.className = controls.length && page.rows.length ? 'small soft' : 'unseen';
    // The other nodes may have rows by now, so the advice for an empty list could be needless.
    if (!page.rows.length && !isCurrent) return [el('p', {}, unknownBadge())];
    if (!page.rows.length) return [page.filtered ? emptyState(summary, button(t('clear-filters'), clear, 'little')) : empty()];
    return [recordTable(table, page.rows, isCurrent), page.total > page.rows.length && pager(page, range)];
  }

  function clear() {
    for (const each of controls) each.value = '';
    controls[0].focus();
    restart();
  }

  /**
   * @param {Page<T>} page
   * @param {string} range
   */
  function pager(page, range) {
    const hasPrevious = page.offset > 0;
    const hasNext = byCursor ? Boolean(page.next) : page.offset + page.rows.length < page.total;
    const visited = hasPrevious ? cursors : [];
    /**
     * An unavailable button stays focusable, so that the focus is not lost on the last page.
     * @param {string} name
     * @param {string} label
     * @param {boolean} enabled
     * @param {() => unknown} move
     */
    const step = (name, label, enabled, move) =>
      el('button', {id: `${id}-${name}`, class: 'button little', type: 'button', 'aria-disabled': !enabled && 'true', onclick: async () => {
        if (!enabled) return;
        await move();
        if (element.getBoundingClientRect().top < 0) element.scrollIntoView();
      }}, label);
    return el('nav', {class: 'pager', 'aria-label': t('page.of', {list: table.label})}, el('span', {class: 'soft small'}, range),
      el('div', {class: 'actions'},
        step('first', t('page.first'), hasPrevious, restart),
        step('previous', t('page.previous'), hasPrevious, () => goToPage(Math.max(0, page.offset - limit), visited.slice(0, -1))),
        step('next', t('page.next'), hasNext, () => goToPage(page.offset + limit, page.next ? [...visited, page.next] : [])),
        !byCursor && step('last', t('page.last'), hasNext, () => goToPage(lastOffset(page), []))));
  }

  const toolbar = controls.length > 0 && el('form', {class: 'toolbar field', role: 'search', onsubmit: (/** @type {Event} */ event) => {
    event.preventDefault();
    restart();
  }}, ...controls, announcement);
  return {
    element: el('div', {class: 'stack'}, toolbar || announcement, element),
    refresh,
    /**
     * Clears the filters and searches for a text.
     * @param {string} text
     */
    search(text) {
      controls.forEach((each, i) => { each.value = i ? '' : text; });
      return restart();
    }};
}
