// The cluster's history: each leader, why the previous term ended, and which call bridges moved.
import {el} from '../../shared/dom.js';
import {emptyState} from '../../shared/components.js';
import {hasText, formatMillis, formatList, formatTime, t} from '../../shared/i18n.js';
import {leader} from './verdict.js';

/**
 * @typedef {import('../api-types.js').DashboardData} DashboardData
 * @typedef {import('../api-types.js').Term} Term
 */

const MAX_TERMS = 5;

/** @param {DashboardData} data */
export function timeline(data) {
  if (!data.terms.length) return [emptyState(t('elections.none'), t('elections.none.why'))];
  return [el('ol', {class: 'rail'}, ...data.terms.slice(0, MAX_TERMS).map((term, i) =>
    el('li', {class: i || !leader(data) ? null : 'now'},
      el('time', {datetime: term.from}, formatTime(term.from)),
      el('div', {}, t('election', {node: term.leader, term: term.term}),
        ...[describeEnd(data.terms[i + 1]), ...events(term)].filter(Boolean).map((text) => el('p', {class: 'soft'}, text))))))];
}

/**
 * Describes why the previous term ended and how long there was no leader.
 * @param {Term | undefined} previous
 */
function describeEnd(previous) {
  if (!previous) return '';
  const reason = previous.ended && hasText(`ended.${previous.ended}`) ? t(`ended.${previous.ended}`, {node: previous.leader}) : '';
  const gap = previous.leaderlessMillis === undefined ? '' : t('ended.gap', {time: formatMillis(previous.leaderlessMillis)});
  return `${reason} ${gap}`.trim();
}

/**
 * Describes the events of a term. Call bridges that made the same move are grouped.
 * @param {Term} term
 */
function events({events: all}) {
  /** @type {Map<string, {describe: (bridges: string) => string, names: string[]}>} */
  const groups = new Map();
  for (const {at, what, about, why, from = '', to = ''} of all) {
    const bridge = what.startsWith('bridge-');
    if (what === 'node-new') continue;
    const key = what === 'bridge-moved' && from === to ? 'event.bridge-back' : what === 'node-lost' ? `ended.${why}` : `event.${what}`;
    if (!hasText(key)) continue;
    const groupKey = bridge ? `${key} ${from} ${to}` : `${key} ${about} ${at}`;
    const group = groups.get(groupKey) ?? {describe: (/** @type {string} */ bridges) => t(key, {node: about, from, to, bridges}), names: []};
    group.names.push(about.split('.')[0]);
    groups.set(groupKey, group);
  }
  return [...groups.values()].map((each) => each.describe(formatList([...new Set(each.names)])));
}
