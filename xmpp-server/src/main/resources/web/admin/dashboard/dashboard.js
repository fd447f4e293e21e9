// The cluster dashboard, which polls the node while the page is visible.
import {bridges, log, relays, sessions} from './cards.js';
import {activityCharts} from './charts.js';
import {edgesCard} from './edges.js';
import {el, fill, fillIfChanged} from '../../shared/dom.js';
import {commandLine, english} from '../../shared/components.js';
import {t} from '../../shared/i18n.js';
import {query, ApiError} from '../api.js';
import {renderSteps, setupSteps} from './setup-steps.js';
import {timeline} from './timeline.js';
import {drawCluster} from './cluster-diagram.js';
import {facts, computeVerdict, ownName, isServing} from './verdict.js';

/**
 * @typedef {import('../api-types.js').DashboardData} DashboardData
 * @typedef {import('./verdict.js').Problem} Problem
 */

const OFTEN = 1500;
/** The other data is fetched once per this many status polls. */
const REST = 2;

/**
 * Shows the dashboard until `signal` is aborted.
 * @param {HTMLElement} page
 * @param {AbortSignal} signal
 * @param {(node: string, domain: string) => void} tell updates the page header
 */
export async function showDashboard(page, signal, tell) {
  document.title = 'Trestle';
  /** @type {DashboardData | null} */
  let seen = null;
  const places = build(page, activityCharts(signal, () => seen?.terms.map((term) => term.from) ?? []), edgesCard(signal));
  const draw = () => {
    if (seen && !signal.aborted) {
      tell(ownName(seen), seen.domain);
      show(places, seen);
    }
  };
  const redraw = new ResizeObserver(draw);
  redraw.observe(places.drawing);
  signal.addEventListener('abort', () => redraw.disconnect());
  /** Whether a cluster-wide query is in flight. It can take seconds, so the status poll does not wait for it. */
  let asking = false;
  for (let turn = 0; !signal.aborted; turn++) {
    if (!document.hidden) {
      try {
        const status = await query('xmpp cluster status');
        // Without a quorum, do not wait for the other nodes.
        /** @type {Rest} */
        const known = seen ?? (isServing({status}) ? await rest(NOTHING) : NOTHING);
        seen = {...known, status, silentSince: 0};
      } catch (failed) {
        if (seen && failed instanceof ApiError && failed.status === 0) seen = {...seen, silentSince: seen.silentSince || Date.now()};
        else if (!seen) unknown(places.headline, /** @type {Error} */ (failed));
      }
      draw();
      if (seen && !seen.silentSince && !asking && turn % REST === 0) {
        asking = true;
        rest(seen).then((told) => {
          asking = false;
          if (seen) seen = {...told, status: seen.status, silentSince: seen.silentSince};
          draw();
        });
      }
    }
    await pause(OFTEN, signal);
  }
}

/**
 * @param {HTMLElement} place
 * @param {Error} why
 */
const unknown = (place, why) =>
  fillIfChanged(place, why.message, () => [el('h1', {class: 'headline stop'}, t('not-known')), el('p', {class: 'lead'}, english(why.message))]);

/**
 * Waits for the given time, or until the page's visibility changes.
 * @param {number} millis
 * @param {AbortSignal} signal
 */
const pause = (millis, signal) => new Promise((resolve) => {
  const over = new AbortController();
  const end = () => {
    clearTimeout(timer);
    over.abort();
    resolve(null);
  };
  const timer = setTimeout(end, millis);
  signal.addEventListener('abort', end, {signal: over.signal});
  document.addEventListener('visibilitychange', end, {signal: over.signal});
});

/** @typedef {Omit<DashboardData, 'status'>} Rest */

/** @type {Rest} */
const NOTHING = {load: null, terms: [], alarms: [], refusals: [], log: [], domain: '', silentSince: 0};

/**
 * Fetches everything except the status. A failed query keeps its previous value.
 * @param {Rest} known
 * @returns {Promise<Rest>}
 */
async function rest(known) {
  /**
   * @template T
   * @param {string} words
   * @param {string} part of the answer; empty for all of it
   * @param {T} otherwise
   * @returns {Promise<T>}
   */
  const ask = (words, part, otherwise) => query(words).then((told) => (part ? told[part] ?? otherwise : told), () => otherwise);
  const [load, terms, alarms, refusals, log, domain] = await Promise.all([
    ask('xmpp load', '', known.load), ask('xmpp cluster journal', 'terms', known.terms), ask('xmpp alarms', 'alarms', known.alarms),
    ask('xmpp refusals', 'refusals', known.refusals), ask('xmpp log', 'lines', known.log),
    known.domain || ask('xmpp', 'domain', '')]);
  return {load, terms, alarms, refusals, log, domain, silentSince: known.silentSince};
}

/**
 * @param {HTMLElement} page
 * @param {ReturnType<typeof activityCharts>} charts
 * @param {HTMLElement} edges
 */
function build(page, charts, edges) {
  /**
   * @param {string} title
   * @param {string} width
   * @param {HTMLElement} body
   * @param {string} [more] the page that shows the details
   */
  const card = (title, width, body, more) => el('section', {class: `card ${width}`},
    el('header', {}, el('h2', {}, t(title)), more && el('a', {class: 'small', href: `#/${more}`}, t('all'))), body);
  const places = {
    headline: el('div', {role: 'status'}), verdict: el('div', {class: 'verdict'}), steps: el('div'), busy: el('dl', {class: 'busy'}), drawing: el('div'), caption: el('figcaption'),
    facts: el('dl', {class: 'facts'}), bridges: el('div'), terms: el('div'), sessions: el('div'), relays: el('div'),
    log: el('ol', {class: 'log', tabindex: '0', dir: 'ltr', 'aria-label': t('log')})};
  fill(page,
    el('div', {class: 'board wide'},
      el('section', {class: 'five first'}, places.headline, places.verdict, places.busy, places.steps),
      el('figure', {class: 'drawing seven'}, places.drawing, places.caption, places.facts),
      edges,
      card('bridges', 'seven', places.bridges, 'bridges'), card('elections', 'five', places.terms, 'do/xmpp/cluster/journal'),
      card('sessions', 'five', places.sessions, 'sessions'), card('relays', 'seven', places.relays, 'relays'),
      el('section', {class: 'card'}, el('header', {}, el('h2', {}, t('rates')), charts.selector), charts.element),
      card('log', '', places.log, 'log')));
  return places;
}

/**
 * @param {ReturnType<typeof build>} places
 * @param {DashboardData} seen
 */
function show(places, seen) {
  const verdict = computeVerdict(seen);
  const told = facts(seen);
  const {load} = seen;
  document.title = `${verdict.title} · Trestle`;
  fillIfChanged(places.headline, [verdict.sign, verdict.title], () => [el('h1', {class: `headline ${verdict.sign}`, tabindex: '-1'}, verdict.title)]);
  fillIfChanged(places.verdict, verdict, () => [
    el('p', {class: 'lead'}, verdict.lead),
    seen.silentSince ? others(seen) : null,
    verdict.wrongs.length ? el('ul', {class: 'wrongs'}, ...verdict.wrongs.map(wrong)) : null]);
  const left = isServing(seen) && !seen.silentSince ? setupSteps(seen) : [];
  fillIfChanged(places.steps, left, () => (left.length ? [renderSteps(left)] : []));
  const busy = load && verdict.sign === 'well' ? figures(load) : [];
  fillIfChanged(places.busy, busy, () => busy.map(([name, value]) => el('div', {}, el('dt', {}, name), el('dd', {}, value))));
  const what = trestle(seen);
  const width = Math.max(280, Math.floor(places.drawing.clientWidth));
  fillIfChanged(places.drawing, [what, width], () => [drawCluster(what, width)]);
  fillIfChanged(places.caption, verdict.caption, () => [verdict.caption]);
  fillIfChanged(places.facts, told, () => told.map(([name, value]) => el('div', {}, el('dt', {}, name), el('dd', {}, value))));
  fillIfChanged(places.bridges, [load?.callbridges, seen.refusals, isServing(seen)], () => bridges(seen));
  fillIfChanged(places.terms, [seen.terms, seen.status.leader], () => timeline(seen));
  // Do not redraw the card while the user is typing in it.
  if (!places.sessions.contains(document.activeElement)) {
    fillIfChanged(places.sessions, load?.nodes.map(({node, answers, people, guests}) => [node, answers, people, guests]), () => sessions(seen));
  }
  fillIfChanged(places.relays, load?.nodes.map((node) => ({...node, at: node.answers ? '' : node.at})), () => relays(seen));
  fillIfChanged(places.log, seen.log, () => log(seen));
}

/**
 * Returns the usage figures that are shown while the cluster is healthy.
 * @param {import('../api-types.js').Load} load
 * @returns {[string, number][]}
 */
function figures({nodes, callbridges}) {
  /** @param {(node: import('../api-types.js').NodeLoad) => number | undefined} part */
  const sum = (part) => nodes.reduce((all, node) => all + (part(node) ?? 0), 0);
  const guests = sum((node) => node.guests);
  return [[t('busy.people'), sum((node) => node.people) - guests], ...(guests ? [/** @type {[string, number]} */ ([t('busy.guests'), guests])] : []), [t('busy.bridges'), callbridges.filter((place) => place.nodes.length).length],
    [t('busy.relayed'), sum((node) => (node.relaysUdp ?? 0) + (node.relaysTcp ?? 0) + (node.relaysTls ?? 0))]];
}

/** @param {Problem} what */
const wrong = (what) => {
  /** @param {string} text */
  const words = (text) => (what.english ? english(text) : text);
  return el('li', {class: `notice ${what.sign}`},
    el('h2', {class: 'sign'}, words(what.what)),
    what.why && el('p', {}, words(what.why)),
    what.todo && el('p', {}, el('b', {}, t('to-do')), ' ', words(what.todo)),
    what.command && commandLine(what.command),
    what.more && el('p', {class: 'small'}, what.more),
    what.link && el('p', {}, el('a', {class: 'button little', href: what.link.href}, what.link.words)));
};

/**
 * Links to the dashboards of the other nodes, for when this node stops responding.
 * @param {DashboardData} seen
 */
const others = ({status}) => el('div', {class: 'notice stop'},
  el('h2', {class: 'sign'}, t('silent.others')),
  el('ul', {class: 'ways'}, ...status.peers.filter((peer) => peer.id !== status.self).map((peer) => {
    const address = `https://${peer.client.replace(/:\d+$/, '')}${location.port && `:${location.port}`}/`;
    return el('li', {}, el('a', {href: address}, peer.name), ' ', el('bdi', {class: 'mono soft'}, address));
  })));

/**
 * @param {DashboardData} seen
 * @returns {import('./cluster-diagram.js').Trestle}
 */
function trestle(seen) {
  const {status} = seen;
  const shut = !isServing(seen) || seen.silentSince > 0;
  return {
    legs: status.peers.map((peer) => ({
      name: peer.name, address: peer.client.replace(/:\d+$/, ''),
      is: peer.id === status.self && seen.silentSince ? 'lost' : !peer.up && peer.id !== status.self ? 'lost'
        : !isServing(seen) ? 'alone' : !peer.voting ? 'joining' : peer.leader ? 'leader' : peer.draining ? 'draining' : 'follower'})),
    wagons: (seen.load?.callbridges ?? []).filter((place) => place.nodes.length)
      .map((place) => ({name: place.callbridge, node: place.nodes[0]})),
    open: shut && !seen.silentSince, old: seen.silentSince > 0};
}
