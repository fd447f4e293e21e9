// The cluster's incidents, each with its cause, its duration, its effect on users and its further events.
import {el} from '../../shared/dom.js';
import {emptyState} from '../../shared/components.js';
import {hasText, formatMillis, formatList, formatTime, t} from '../../shared/i18n.js';

/**
 * @typedef {import('../api-types.js').Event} Event
 * @typedef {import('../api-types.js').Incident} Incident
 */

const MAX_INCIDENTS = 4;
const MAX_EVENTS = 8;
/** Call bridges that make the same move within this time share a line. */
const SAME_MOVE_MILLIS = 5000;

/** @param {Incident[]} incidents */
export const electionTimes = (incidents) => incidents.flatMap(({events}) => events).filter(({what}) => what === 'leader-elected').map(({at}) => at);

/**
 * @param {string} at
 * @param {string} [knownDay]
 */
const time = (at, knownDay) => el('time', {datetime: at}, formatTime(at, knownDay));

/**
 * @param {Incident[]} incidents
 * @param {boolean} [isComplete] whether to show every incident and event, instead of the latest ones
 */
export function timeline(incidents, isComplete = false) {
  const [maxIncidents, maxEvents] = isComplete ? [Infinity, Infinity] : [MAX_INCIDENTS, MAX_EVENTS];
  if (!incidents.length) return [emptyState(t('incidents.none'), t('incidents.none.why'))];
  return [el('ol', {class: 'rail'}, ...incidents.slice(0, maxIncidents).map((incident) => {
    const lines = groupBridges(incident.events);
    return el('li', {class: incident.ongoing ? 'now' : null}, time(incident.from), el('div', {},
      el('strong', {}, describe([incident.cause])),
      el('p', {}, summary(incident)),
      ...(lines.length > maxEvents ? [el('p', {class: 'soft'}, t('incident.more', {count: lines.length - maxEvents}))] : []),
      ...lines.slice(-maxEvents).map((line) => el('p', {class: 'soft event'}, time(line[0].at, incident.from), el('span', {}, describe(line))))));
  }))];
}

/** @param {Incident} incident */
export function summary({durationMillis, ongoing, effect, outageMillis, nodes, cause, events}) {
  const duration = durationMillis === undefined ? t('incident.removed') : t(ongoing ? 'incident.ongoing' : 'incident.lasted', {time: formatMillis(durationMillis)});
  const bridges = bridgeNames([cause, ...events].filter(({endedCalls}) => endedCalls));
  return `${duration} ${t(`effect.${effect}`, {time: formatMillis(outageMillis), nodes: formatList(nodes), bridges})}`;
}

/** @param {Event[]} events */
const bridgeNames = (events) => formatList([...new Set(events.map(({about}) => about.split('.')[0]))]);

/** @param {Event[]} events */
function groupBridges(events) {
  /** @type {Event[][]} */
  const lines = [];
  for (const event of events) {
    const same = event.what.startsWith('bridge-') && lines.find(([{what, from, to, at}]) =>
      what === event.what && from === event.from && to === event.to && Date.parse(event.at) - Date.parse(at) < SAME_MOVE_MILLIS);
    if (same) same.push(event);
    else lines.push([event]);
  }
  return lines;
}

/** @param {Event[]} line one event, or the same move of several call bridges */
export function describe(line) {
  const [{what, about, why, from = '', to = '', endedCalls}] = line;
  if (what === 'node-lost' || what === 'leader-lost') return t(hasText(`ended.${why}`) ? `ended.${why}` : 'ended.silent', {node: about});
  const bridges = bridgeNames(line);
  if (endedCalls) {
    const {count, calls, participants} = endedCalls;
    return t('event.calls-ended', {bridges, participants, calls: formatList(count > calls.length ? [...calls, '…'] : calls)});
  }
  const text = t(what === 'bridge-moved' && from === to ? 'event.bridge-back' : `event.${what}`, {node: about, from, to, bridges});
  const away = what === 'bridge-moved' ? Math.max(...line.map((event) => event.awayMillis ?? 0)) : 0;
  return away ? `${text} ${t('event.away', {time: formatMillis(away)})}` : text;
}
