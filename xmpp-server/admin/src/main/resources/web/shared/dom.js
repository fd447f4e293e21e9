// Creates all DOM elements. Strings are always inserted as text and never parsed as markup.

/** @typedef {Node | string | number | null | undefined | false} Part */
/** @typedef {Record<string, string | number | boolean | null | undefined | ((event: any) => unknown)>} Attributes */

const SVG = 'http://www.w3.org/2000/svg';

/**
 * Creates an HTML element.
 * @template {keyof HTMLElementTagNameMap} T
 * @param {T} tag
 * @param {Attributes} [attributes] attributes, and listeners by names such as `onclick`; false and null are omitted
 * @param {...Part} parts
 * @returns {HTMLElementTagNameMap[T]}
 */
export function el(tag, attributes = {}, ...parts) {
  const node = document.createElement(tag);
  populate(node, attributes, parts);
  return node;
}

/**
 * Creates an SVG element.
 * @param {string} tag
 * @param {Attributes} [attributes]
 * @param {...Part} parts
 */
export function svg(tag, attributes = {}, ...parts) {
  const node = document.createElementNS(SVG, tag);
  populate(node, attributes, parts);
  return node;
}

/**
 * @param {Element} node
 * @param {Attributes} attributes
 * @param {Part[]} parts
 */
function populate(node, attributes, parts) {
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === 'function') node.addEventListener(name.slice(2), value);
    else if (value === true) node.setAttribute(name, '');
    else if (value !== false && value !== null && value !== undefined) node.setAttribute(name, String(value));
  }
  node.append(...present(parts));
}

/** @param {Part[]} parts */
const present = (parts) =>
  parts.flatMap((part) =>
    part === null || part === undefined || part === false ? [] : [typeof part === 'number' ? String(part) : part]);

/**
 * Replaces an element's children, and restores the focus by ID.
 * @param {Element} into
 * @param {...Part} parts
 */
export function fill(into, ...parts) {
  const focus = into.contains(document.activeElement) ? document.activeElement?.id : '';
  into.replaceChildren(...present(parts));
  if (focus) document.getElementById(focus)?.focus({preventScroll: true});
}

/**
 * Replaces an element's children only if their data has changed, so that the page does not flicker.
 * @param {Element} into
 * @param {unknown} shown the data that the children show
 * @param {() => Part[]} make
 */
export function fillIfChanged(into, shown, make) {
  const now = JSON.stringify(shown);
  if (into instanceof HTMLElement && into.dataset.shown !== now) {
    into.dataset.shown = now;
    fill(into, ...make());
  }
}

/**
 * Returns the element with this ID, which must exist.
 * @param {string} id
 */
export function byId(id) {
  const found = document.getElementById(id);
  if (!found) throw new Error(`the page has no #${id}`);
  return found;
}

/**
 * Defers work until after the next paint.
 * @param {() => unknown} work
 */
export const afterPaint = (work) => requestAnimationFrame(() => setTimeout(work));
