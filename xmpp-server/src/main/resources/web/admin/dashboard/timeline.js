// The cluster's history: each leader, why the previous term ended, and which call bridges moved.
import {el} from '../../shared/dom.js';
import {emptyState} from '../../shared/components.js';
import {hasText, formatMillis, formatList, formatTime, t} from '../../shared/i18n.js';
import {leader} from './verdict.js';

/**
 * @typedef {import('../api-types.js').DashboardData} DashboardData
 * @typedef {import('../api-types.js').Term} Term
 */

const SHOWN = 5;

/** @param {DashboardData} data */
export function timeline(data) {
  if (!data.terms.length) return [emptyState(t('elections.none'), t('elections.none.why'))];
  return [el('ol', {class: 'rail'}, ...data.terms.slice(0, SHOWN).map((term, i) =>
    el('li', {class: i || !leader(data) ? null : 'now'},
      el('time', {datetime: term.from}, formatTime(term.from)),
      el('div', {}, t('election', {node: term.leader, term: term.term}),
        ...[ending(data.terms[i + 1]), ...events(term)].filter(Boolean).map((words) => el('p', {class: 'soft'}, words))))))];
}

/**
 * Describes why the previous term ended and how long there was no leader.
 * @param {Term | undefined} before
 */
function ending(before) {
  if (!before) return '';
  const why = before.ended && hasText(`ended.${before.ended}`) ? t(`ended.${before.ended}`, {node: before.leader}) : '';
  const gap = before.leaderlessMillis === undefined ? '' : t('ended.gap', {time: formatMillis(before.leaderlessMillis)});
  return `${why} ${gap}`.trim();
}

/**
 * Describes the events of a term. Call bridges that made the same move are grouped.
 * @param {Term} term
 */
function events({events: all}) {
  /** @type {Map<string, {say: (bridges: string) => string, names: string[]}>} */
  const told = new Map();
  for (const {at, what, about, why, from = '', to = ''} of all) {
    const bridge = what.startsWith('bridge-');
    if (what === 'node-new') continue;
    const key = what === 'bridge-moved' && from === to ? 'event.bridge-back' : what === 'node-lost' ? `ended.${why}` : `event.${what}`;
    if (!hasText(key)) continue;
    const way = bridge ? `${key} ${from} ${to}` : `${key} ${about} ${at}`;
    const known = told.get(way) ?? {say: (/** @type {string} */ bridges) => t(key, {node: about, from, to, bridges}), names: []};
    known.names.push(about.split('.')[0]);
    told.set(way, known);
  }
  return [...told.values()].map((each) => each.say(formatList([...new Set(each.names)])));
}
