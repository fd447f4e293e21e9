// The cluster dashboard, which polls the node while the page is visible.
import {bridges, log, relays, sessions} from './cards.js';
import {activityCharts} from './charts.js';
import {edgesCard} from './edges.js';
import {el, fill, fillIfChanged} from '../../shared/dom.js';
import {commandLine, english} from '../../shared/components.js';
import {t} from '../../shared/i18n.js';
import {ApiError, explain, query, read} from '../api.js';
import {consoleLinks, otherNodes} from '../other-consoles.js';
import {renderSteps, setupSteps} from './setup-steps.js';
import {sitesCard} from './sites.js';
import {electionTimes, summary, timeline} from './timeline.js';
import {drawCluster} from './cluster-diagram.js';
import {facts, computeVerdict, lostPeers, ownName, isServing} from './verdict.js';

/**
 * @typedef {import('../api-types.js').DashboardData} DashboardData
 * @typedef {import('./verdict.js').Problem} Problem
 */

const POLL_MILLIS = 1500;
/** The other data is fetched once per this many status polls. */
const DETAIL_INTERVAL = 2;

/** The doctor tests the network, so it runs rarely. */
const DOCTOR_PAUSE_MILLIS = 20_000;
/** A node that has returned needs this long to start its services, and its clients and call bridges to reconnect. */
const START_MILLIS = 15_000;

/**
 * Shows the dashboard until `signal` is aborted.
 * @param {HTMLElement} page
 * @param {AbortSignal} signal
 * @param {(node: string, domain: string) => void} showLocation updates the page header
 */
export async function showDashboard(page, signal, showLocation) {
  document.title = 'Trestle';
  /** @type {DashboardData | null} */
  let data = null;
  const sites = sitesCard(), startingNodes = startTracker();
  let edgeAllocations = 0;
  const edges = edgesCard(signal, (count) => { edgeAllocations = count; });
  const elements = build(page, activityCharts(signal, () => electionTimes(data?.incidents ?? [])), [sites.element, edges]);
  /** The doctor's latest report. It is shown only in the situation in which it was requested. @type {{report: DashboardData['doctor'], situation: string}} */
  let doctor = {report: undefined, situation: ''};
  const draw = () => {
    if (data && !signal.aborted) {
      showLocation(ownName(data), data.domain);
      show(elements, {...data, doctor: doctor.situation === situationOf(data) ? doctor.report : undefined}, edgeAllocations);
    }
  };
  const redraw = new ResizeObserver(draw);
  redraw.observe(elements.drawing);
  signal.addEventListener('abort', () => redraw.disconnect());
  /** Whether a cluster-wide query is in flight. It can take seconds, so the status poll does not wait for it. */
  let inFlight = false;
  let doctorDue = 0;
  /** @param {string} situation */
  async function runDoctor(situation) {
    if (doctorDue === Infinity || (situation === doctor.situation && Date.now() < doctorDue)) return;
    doctorDue = Infinity;
    doctor = {report: await query('xmpp doctor').catch(() => null), situation};
    doctorDue = Date.now() + (doctor.report ? DOCTOR_PAUSE_MILLIS : POLL_MILLIS);
    draw();
  }
  for (let poll = 0; !signal.aborted; poll++) {
    if (!document.hidden) {
      try {
        const status = await query('xmpp cluster status');
        // Without a quorum, do not wait for the other nodes.
        /** @type {Details} */
        const previous = data ?? (isServing({status}) ? await fetchDetails(NO_DETAILS) : NO_DETAILS);
        data = {...previous, status, isCurrent: previous.isCurrent && isServing({status}), starting: startingNodes(status, data), silentSince: 0};
        sites.update(status.peers, isServing({status}));
      } catch (error) {
        if (data && error instanceof ApiError && error.status === 0) data = {...data, silentSince: data.silentSince || Date.now()};
        else if (!data) showUnavailable(elements.headline, /** @type {Error} */ (error));
      }
      draw();
      if (data && !data.silentSince && isServing(data) && !data.starting.length) runDoctor(situationOf(data));
      if (data && !data.silentSince && !inFlight && poll % DETAIL_INTERVAL === 0) {
        inFlight = true;
        fetchDetails(data).then((values) => {
          inFlight = false;
          if (data) data = {...data, ...values, isCurrent: values.isCurrent && isServing(data)};
          draw();
        });
      }
    }
    await pause(POLL_MILLIS, signal);
  }
}

/**
 * @param {HTMLElement} place
 * @param {Error} error
 */
const showUnavailable = (place, error) =>
  fillIfChanged(place, String(error), () => [el('h1', {class: 'headline stop'}, t('status-unavailable')), el('p', {class: 'lead'}, explain(error))]);

/**
 * Waits for the given time, or until the page's visibility changes.
 * @param {number} millis
 * @param {AbortSignal} signal
 */
const pause = (millis, signal) => new Promise((resolve) => {
  const listeners = new AbortController();
  const end = () => {
    clearTimeout(timer);
    listeners.abort();
    resolve(null);
  };
  const timer = setTimeout(end, millis);
  signal.addEventListener('abort', end, {signal: listeners.signal});
  document.addEventListener('visibilitychange', end, {signal: listeners.signal});
});

/** Returns a function that receives each status with the data before it, and names the nodes that have just returned to service. */
function startTracker() {
  /** @type {Map<string, number>} */
  const returnedAt = new Map();
  let polledAt = 0;
  /** @type {(status: DashboardData['status'], before: DashboardData | null) => string[]} */
  return (status, before) => {
    // A hidden page does not poll, so it cannot tell when a node has returned meanwhile.
    const now = performance.now(), recent = now - polledAt < START_MILLIS ? before : null;
    polledAt = now;
    return status.peers.filter(({id, up}) => {
      const isSelf = id === status.self;
      if (!(isSelf ? isServing({status}) : up)) return false;
      if (isSelf ? before?.silentSince || (recent && !isServing(recent)) : recent?.status.peers.some((peer) => peer.id === id && !peer.up)) returnedAt.set(id, now);
      return now - (returnedAt.get(id) ?? -Infinity) < START_MILLIS;
    }).map(({name}) => name);
  };
}

/** @typedef {Omit<DashboardData, 'status' | 'starting' | 'silentSince'>} Details */

/**
 * Returns what the doctor's findings depend on: the members' states and the alarms.
 * @param {DashboardData} data
 */
const situationOf = ({status, alarms}) =>
  JSON.stringify([isServing({status}), status.peers.map(({id, up, draining}) => [id, up, draining]), alarms.map(({type, about}) => [type, about])]);

/** @type {Details} */
const NO_DETAILS = {isCurrent: false, load: null, hosts: [], incidents: null, alarms: [], refusals: [], log: [], domain: ''};

/**
 * Fetches everything except the status. A failed query keeps its previous value.
 * @param {Details} previous
 * @returns {Promise<Details>}
 */
async function fetchDetails(previous) {
  /**
   * @template T
   * @param {string} words
   * @param {string} part of the answer
   * @param {T} fallback
   * @returns {Promise<T>}
   */
  const queryOr = (words, part, fallback) => query(words).then((values) => values[part] ?? fallback, () => fallback);
  const [load, hosts, incidents, alarms, refusals, log, domain] = await Promise.all([
    read((query) => query('xmpp load')).catch(() => null), queryOr('bridge status', 'bridges', previous.hosts),
    queryOr('xmpp cluster incidents', 'incidents', previous.incidents), queryOr('xmpp alarms', 'alarms', previous.alarms),
    queryOr('xmpp refusals', 'refusals', previous.refusals), queryOr('xmpp log', 'lines', previous.log),
    previous.domain || queryOr('xmpp', 'domain', '')]);
  return {isCurrent: load ? !load.lastKnown : previous.isCurrent, load: load?.data ?? previous.load, hosts, incidents, alarms, refusals, log, domain};
}

/**
 * @param {HTMLElement} page
 * @param {ReturnType<typeof activityCharts>} charts
 * @param {HTMLElement[]} optionalCards the cards that hide themselves in a cluster that does not need them
 */
function build(page, charts, optionalCards) {
  /**
   * @param {string} title
   * @param {string} width
   * @param {HTMLElement} body
   * @param {string} [more] the page that shows the details
   */
  const card = (title, width, body, more) => el('section', {class: `card ${width}`},
    el('header', {}, el('h2', {}, t(title)), more && el('a', {class: 'small', href: `#/${more}`}, t('all'))), body);
  const elements = {
    headline: el('div', {role: 'status'}), verdict: el('div', {class: 'verdict'}), steps: el('div'), busy: el('dl', {class: 'busy'}), drawing: el('div'), caption: el('figcaption'),
    facts: el('dl', {class: 'facts'}), bridges: el('div'), incidents: el('div'), sessions: el('div'), relays: el('div'),
    log: el('ol', {class: 'log', tabindex: '0', dir: 'ltr', 'aria-label': t('log')})};
  fill(page,
    el('div', {class: 'board wide'},
      el('section', {class: 'five first'}, elements.headline, elements.verdict, elements.busy, elements.steps),
      el('figure', {class: 'drawing seven'}, elements.drawing, elements.caption, elements.facts),
      ...optionalCards,
      card('bridges', 'seven', elements.bridges, 'bridges'), card('incidents', 'five', elements.incidents, 'incidents'),
      card('sessions', 'five', elements.sessions, 'sessions'), card('relays', 'seven', elements.relays, 'relays'),
      el('section', {class: 'card'}, el('header', {}, el('h2', {}, t('rates')), charts.selector), charts.element),
      card('log', '', elements.log, 'log')));
  return elements;
}

/**
 * @param {ReturnType<typeof build>} elements
 * @param {DashboardData} data
 * @param {number} edgeAllocations
 */
function show(elements, data, edgeAllocations) {
  const verdict = computeVerdict(data);
  const values = facts(data);
  const {load, incidents} = data;
  document.title = `${verdict.title} · Trestle`;
  fillIfChanged(elements.headline, [verdict.sign, verdict.title], () => [el('h1', {class: `headline ${verdict.sign}`, tabindex: '-1'}, verdict.title)]);
  fillIfChanged(elements.verdict, verdict, () => [
    el('p', {class: 'lead'}, verdict.lead),
    (data.silentSince > 0 || (!isServing(data) && lostPeers(data).length > 0)) && otherNodeLinks(data),
    verdict.problems.length ? el('ul', {class: 'wrongs'}, ...verdict.problems.map(problemNotice)) : null]);
  const remainingSteps = data.isCurrent && !data.silentSince ? setupSteps(data) : [];
  fillIfChanged(elements.steps, remainingSteps, () => (remainingSteps.length ? [renderSteps(remainingSteps)] : []));
  const busy = load && data.isCurrent && !data.silentSince ? figures(load, data.hosts, edgeAllocations) : [];
  fillIfChanged(elements.busy, busy, () => busy.map(([name, value]) => el('div', {}, el('dt', {}, name), el('dd', {}, value))));
  const model = diagramModel(data);
  const width = Math.max(280, Math.floor(elements.drawing.clientWidth));
  fillIfChanged(elements.drawing, [model, width], () => [drawCluster(model, width)]);
  fillIfChanged(elements.caption, verdict.caption, () => [verdict.caption]);
  fillIfChanged(elements.facts, values, () => values.map(([name, value]) => el('div', {}, el('dt', {}, name), el('dd', {}, value))));
  fillIfChanged(elements.bridges, [load?.callbridges, data.refusals, data.alarms.map(({type, about}) => [type, about]), data.isCurrent, isServing(data)], () => bridges(data));
  fillIfChanged(elements.incidents, incidents && incidents.map((each) => ({...each, durationMillis: summary(each)})), () => (incidents ? timeline(incidents) : []));
  // Do not redraw the card while the user is typing in it.
  if (!elements.sessions.contains(document.activeElement)) {
    fillIfChanged(elements.sessions, load?.nodes.map(({node, answers, people, guests}) => [node, answers, people, guests]), () => sessions(data));
  }
  fillIfChanged(elements.relays, load?.nodes.map((node) => ({...node, at: node.answers ? '' : node.at})), () => relays(data));
  fillIfChanged(elements.log, data.log, () => log(data));
}

/**
 * Returns the usage figures that are shown while this node serves.
 * @param {import('../api-types.js').Load} load
 * @param {DashboardData['hosts']} hosts
 * @param {number} edgeAllocations
 * @returns {[string, number][]}
 */
function figures({nodes, callbridges}, hosts, edgeAllocations) {
  /** @param {(node: import('../api-types.js').NodeLoad) => number | undefined} part */
  const sum = (part) => nodes.reduce((all, node) => all + (part(node) ?? 0), 0);
  const guests = sum((node) => node.guests);
  /** @type {[string, number][]} */
  const calls = hosts.length ? [[t('usage.calls'), hosts.reduce((all, host) => all + host.calls, 0)],
    [t('usage.participants'), hosts.reduce((all, host) => all + host.participants, 0)]] : [];
  return [[t('usage.users'), sum((node) => node.people) - guests], ...(guests ? [/** @type {[string, number]} */ ([t('usage.guests'), guests])] : []), [t('usage.bridges'), callbridges.filter((place) => place.nodes.length).length],
    ...calls, [t('usage.relayed'), edgeAllocations + sum((node) => (node.relaysUdp ?? 0) + (node.relaysTcp ?? 0) + (node.relaysTls ?? 0))]];
}

/** @param {Problem} problem */
const problemNotice = (problem) => {
  /** @param {string} text */
  const words = (text) => (problem.english ? english(text) : text);
  return el('li', {class: `notice ${problem.sign}`},
    el('h2', {class: 'sign'}, words(problem.title)),
    problem.cause && el('p', {}, words(problem.cause)),
    problem.remedy && el('p', {}, el('b', {}, t('to-do')), ' ', words(problem.remedy)),
    problem.command && commandLine(problem.command),
    problem.link && el('p', {}, el('a', {class: 'button little', href: problem.link.href}, problem.link.label)));
};

/**
 * Links to the dashboards of the other nodes, for when this node stops responding or cannot reach them.
 * @param {DashboardData} data
 */
const otherNodeLinks = ({status}) => el('div', {class: 'notice rest'},
  el('h2', {class: 'sign'}, t('unresponsive.others')), consoleLinks(otherNodes(status)));

/**
 * Puts the members of a site next to each other, and those without a site last.
 * @param {import('../api-types.js').Peer} one
 * @param {import('../api-types.js').Peer} other
 */
const bySite = (one, other) => Number(!one.site) - Number(!other.site) || (one.site ?? '').localeCompare(other.site ?? '')
  || Number(one.witness ?? false) - Number(other.witness ?? false);

/**
 * @param {DashboardData} data
 * @returns {import('./cluster-diagram.js').Trestle}
 */
function diagramModel(data) {
  const {status} = data;
  const ownSite = status.peers.find((peer) => peer.id === status.self)?.site;
  const unavailable = !isServing(data) || data.silentSince > 0;
  return {
    legs: [...status.peers].sort(bySite).map((peer) => ({
      name: peer.name, address: (peer.witness ? peer.cluster : peer.client).replace(/:\d+$/, ''), site: peer.site ?? '',
      roundTripMillis: peer.roundTripMicros === undefined || (peer.site && peer.site === ownSite) ? null : Math.max(1, Math.round(peer.roundTripMicros / 1000)),
      witness: peer.witness ?? false,
      role: peer.id === status.self && data.silentSince ? 'lost' : !peer.up && peer.id !== status.self ? 'lost'
        : !isServing(data) ? 'alone' : !peer.voting ? 'joining' : peer.leader ? 'leader' : peer.witness ? 'witness' : peer.draining ? 'draining' : 'follower'})),
    wagons: ((data.isCurrent && data.load?.callbridges) || [])
      .flatMap(({callbridge, nodes, pool}) => (pool ? nodes : nodes.slice(0, 1)).map((node) => ({name: callbridge, node}))),
    open: unavailable && !data.silentSince, old: data.silentSince > 0};
}
