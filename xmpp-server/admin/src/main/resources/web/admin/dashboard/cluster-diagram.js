// Draws the cluster as a trestle bridge with one leg per node. It is redrawn for each width, so that text is never scaled.
import {svg} from '../../shared/dom.js';
import {t} from '../../shared/i18n.js';

/**
 * @typedef {object} Leg a node
 * @property {string} name
 * @property {'leader' | 'follower' | 'draining' | 'lost' | 'alone' | 'joining' | 'witness'} role
 * @property {string} address
 * @property {string} site empty if it has none. The legs of a site are adjacent
 * @property {boolean} witness
 * @property {number | null} roundTripMillis from the node that serves the page, if that is in another site
 *
 * @typedef {object} Wagon a call bridge on the deck
 * @property {string} name
 * @property {string} node the node that it is connected to, or empty
 *
 * @typedef {{legs: Leg[], wagons: Wagon[], open: boolean, old: boolean}} Trestle `open`: the deck is broken because there is no quorum
 */

const NARROW_PIXELS = 520;
const CROWDED_COLUMN_PIXELS = 80; // Five members on a phone need smaller labels.
const SITE_BRACKET_PIXELS = 52;
const CHARACTER_PIXELS = 7.1; // The typical character width of a label, in pixels.

/**
 * @param {string} text
 * @param {number} availableWidth in pixels
 */
function truncate(text, availableWidth) {
  const maxCount = Math.max(3, Math.floor(availableWidth / CHARACTER_PIXELS));
  return text.length > maxCount ? `${text.slice(0, maxCount - 1)}…` : text;
}

/** @param {Leg} leg */
const isInService = (leg) => ['leader', 'follower', 'draining', 'witness'].includes(leg.role);

/**
 * @param {Trestle} model
 * @param {number} width
 */
export function drawCluster({legs, wagons, open, old}, width) {
  const narrow = width < NARROW_PIXELS;
  const column = width / legs.length;
  /** @param {number} i */
  const middle = (i) => column * (i + 0.5);
  const at = legs.map((leg) => wagons.filter((wagon) => wagon.node === leg.name));
  const maxCount = Math.max(1, ...at.map((all) => all.length));
  const deck = open ? 34 : narrow ? 2 + 30 * maxCount : 34;
  const plate = deck + (narrow ? 96 : 118);
  const plateWidth = Math.min(column - 10, 196);
  const plateHeight = plateWidth > 130 ? 70 : 50;
  const parts = [];

  for (let i = 0; i + 1 < legs.length; i++) parts.push(...brace(middle(i), middle(i + 1), deck, plate, isInService(legs[i]) && isInService(legs[i + 1]), open));
  parts.push(...(open ? brokenDeck(legs.length, column, width, deck) : [svg('rect', {class: 'bar', x: 0, y: deck, width, height: 10})]));
  legs.forEach((leg, i) => {
    if (!open) parts.push(...drawBridges(at[i], middle(i), column, deck, narrow));
    parts.push(pillar(leg, middle(i), deck, plate, plateWidth, plateHeight));
  });
  const brackets = drawSites(legs, column, plate + plateHeight + 8);
  parts.push(...brackets);
  const label = legs.map((leg) => t('drawing.node', {node: leg.name, role: t(`role.${leg.role}`)})).join(', ');
  return svg('svg', {viewBox: `0 0 ${width} ${plate + plateHeight + (brackets.length ? SITE_BRACKET_PIXELS : 4)}`, role: 'group', 'aria-label': t('drawing', {nodes: label}), class: [old && 'faded', column < CROWDED_COLUMN_PIXELS && 'crowded'].filter(Boolean).join(' ') || null}, ...parts);
}

/**
 * @param {number} from
 * @param {number} to
 * @param {number} deck
 * @param {number} plate
 * @param {boolean} linked
 * @param {boolean} open
 */
function brace(from, to, deck, plate, linked, open) {
  const a = from + 24, b = to - 24, middle = (a + b) / 2;
  if (linked) return [svg('path', {class: 'brace', d: `M${a - 8} ${deck + 16}L${b} ${plate - 12}M${b + 8} ${deck + 16}L${a} ${plate - 12}`})];
  return to - from < CROWDED_COLUMN_PIXELS || (b - a < 50 && !open) ? [] : [svg('text', {class: 'tiny fault', x: middle, y: (deck + plate) / 2 + 6, 'text-anchor': 'middle'}, t('drawing.no-link'))];
}

/**
 * Draws the broken deck.
 * @param {number} pieces
 * @param {number} column
 * @param {number} width
 * @param {number} deck
 */
function brokenDeck(pieces, column, width, deck) {
  const parts = Array.from({length: pieces}, (_, i) => {
    const tilt = i === 0 ? 5 : i === pieces - 1 ? -5 : 0;
    return svg('rect', {class: 'shut', x: column * i + 5, y: deck, width: column - 10, height: 10,
      transform: `rotate(${tilt} ${i ? column * i + 5 : column - 5} ${deck + 5})`});
  });
  return [...parts, svg('text', {class: 'fault', x: width / 2, y: 14, 'text-anchor': 'middle', 'font-size': 14}, t('drawing.no-quorum'))];
}

/**
 * Draws the call bridges above their node, stacked on narrow screens.
 * @param {Wagon[]} wagons
 * @param {number} middle
 * @param {number} column
 * @param {number} deck
 * @param {boolean} narrow
 */
function drawBridges(wagons, middle, column, deck, narrow) {
  const width = Math.min(column - 16, 150) / Math.max(1, narrow ? 1 : wagons.length) - 4;
  return wagons.map((wagon, i) => {
    const x = narrow ? middle - width / 2 : middle - ((width + 4) * wagons.length) / 2 + i * (width + 4) + 2;
    const y = deck - 28 - (narrow ? i * 30 : 0);
    return svg('g', {}, svg('title', {}, wagon.name),
      svg('rect', {class: 'wagon', x, y, width, height: 24, rx: 2}),
      svg('text', {x: x + width / 2, y: y + 16.5, 'text-anchor': 'middle', 'font-size': 12.5}, truncate(wagon.name, width - 8)));
  });
}

/**
 * Draws a bracket below the legs of each site, and below each witness that has no site.
 * @param {Leg[]} legs
 * @param {number} column
 * @param {number} top
 */
function drawSites(legs, column, top) {
  return legs.flatMap((leg, first) => {
    if (leg.site ? legs[first - 1]?.site === leg.site : !leg.witness) return [];
    const members = leg.site ? legs.filter((each) => each.site === leg.site) : [leg];
    const left = column * first + 5, width = column * members.length - 10;
    const name = leg.site || t('role.witness');
    const roundTrips = members.flatMap((member) => member.roundTripMillis ?? []);
    /**
     * @param {string} className
     * @param {number} below
     * @param {string} label
     */
    const line = (className, below, label) => svg('text', {class: className, x: left + width / 2, y: top + below, 'text-anchor': 'middle'}, truncate(label, width + 6));
    return [svg('g', {class: members.every((member) => member.role === 'lost') ? 'site gone' : 'site'}, svg('title', {}, name),
      svg('path', {d: `M${left} ${top}v6h${width}v-6`}), line('label', 23, name),
      roundTrips.length ? line('tiny', 39, t('millis', {count: Math.min(...roundTrips)})) : null)];
  });
}

const ROLE_CLASSES = {witness: 'witness', leader: 'leads', follower: '', draining: 'free', lost: 'gone', alone: '', joining: 'free'};

/**
 * @param {Leg} leg
 * @param {number} middle
 * @param {number} deck
 * @param {number} plate
 * @param {number} width
 * @param {number} plateHeight
 */
function pillar(leg, middle, deck, plate, width, plateHeight) {
  const role = t(`role.${leg.role}`);
  /**
   * @param {string} className
   * @param {number} below
   * @param {string} label
   */
  const line = (className, below, label) => svg('text', {class: className, x: middle, y: plate + below, 'text-anchor': 'middle'}, truncate(label, width - 6));
  return svg('a', {class: ROLE_CLASSES[leg.role], href: `#/sessions?part=${encodeURIComponent(leg.name)}`},
    svg('title', {}, t('drawing.node', {node: leg.name, role})),
    svg('path', {class: 'leg', d: `M${middle - 22} ${plate}L${middle - 9} ${deck + 12}M${middle + 22} ${plate}L${middle + 9} ${deck + 12}`}),
    svg('rect', {class: 'plate', x: middle - width / 2, y: plate, width, height: plateHeight, rx: 3}),
    line('name', 21, leg.name), line('tiny role', 39, role), plateHeight > 50 ? line('addr', 58, leg.address) : null);
}
