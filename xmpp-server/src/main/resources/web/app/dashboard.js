// The cluster dashboard, which polls the node while the page is visible.
import {bridges, log, relays, sessions} from './cards.js';
import {charts} from './charts.js';
import {el, fill, refill} from './dom.js';
import {command, english} from './parts.js';
import {say} from './say.js';
import {look, Refusal} from './server.js';
import {list as stepList, steps} from './steps.js';
import {timeline} from './timeline.js';
import {draw as trestleOf} from './trestle.js';
import {facts, judge, own, serves} from './verdict.js';

/**
 * @typedef {import('./kinds.js').Seen} Seen
 * @typedef {import('./verdict.js').Wrong} Wrong
 */

const OFTEN = 1500;
/** The other data, and the rates, are fetched once per this many status polls. */
const REST = 2, RATES = 6;

/**
 * Shows the dashboard until `signal` is aborted.
 * @param {HTMLElement} page
 * @param {AbortSignal} signal
 * @param {(node: string, domain: string) => void} tell updates the page header
 */
export async function showDashboard(page, signal, tell) {
  document.title = 'Trestle';
  /** @type {Seen | null} */
  let seen = null;
  const places = build(page);
  const draw = () => {
    if (seen && !signal.aborted) {
      tell(own(seen), seen.domain);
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
        const status = await look('xmpp cluster status');
        // Without a quorum, do not wait for the other nodes.
        /** @type {Rest} */
        const known = seen ?? (serves({status}) ? await rest(NOTHING, 0) : NOTHING);
        seen = {...known, status, silentSince: 0};
      } catch (failed) {
        if (seen && failed instanceof Refusal && failed.status === 0) seen = {...seen, silentSince: seen.silentSince || Date.now()};
        else if (!seen) unknown(places.headline, /** @type {Error} */ (failed));
      }
      draw();
      if (seen && !seen.silentSince && !asking && turn % REST === 0) {
        asking = true;
        rest(seen, turn).then((told) => {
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
  refill(place, why.message, () => [el('h1', {class: 'headline stop'}, say('not-known')), el('p', {class: 'lead'}, english(why.message))]);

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

/** @typedef {Omit<Seen, 'status'>} Rest */

/** @type {Rest} */
const NOTHING = {load: null, terms: [], alarms: [], refusals: [], rates: null, log: [], domain: '', silentSince: 0};

/**
 * Fetches everything except the status. A failed query keeps its previous value.
 * @param {Rest} known
 * @param {number} turn
 * @returns {Promise<Rest>}
 */
async function rest(known, turn) {
  /**
   * @template T
   * @param {string} words
   * @param {string} part of the answer; empty for all of it
   * @param {T} otherwise
   * @returns {Promise<T>}
   */
  const ask = (words, part, otherwise) => look(words).then((told) => (part ? told[part] ?? otherwise : told), () => otherwise);
  const [load, terms, alarms, refusals, log, rates, domain] = await Promise.all([
    ask('xmpp load', '', known.load), ask('xmpp cluster journal', 'terms', known.terms), ask('xmpp alarms', 'alarms', known.alarms),
    ask('xmpp refusals', 'refusals', known.refusals), ask('xmpp log', 'lines', known.log),
    turn % RATES === 0 ? ask('xmpp rates', '', known.rates) : known.rates, known.domain || ask('xmpp', 'domain', '')]);
  return {load, terms, alarms, refusals, log, rates, domain, silentSince: known.silentSince};
}

/** @param {HTMLElement} page */
function build(page) {
  /**
   * @param {string} title
   * @param {string} width
   * @param {HTMLElement} body
   * @param {string} [more] the command that shows the details
   */
  const card = (title, width, body, more) => el('section', {class: `card ${width}`},
    el('header', {}, el('h2', {}, say(title)), more && el('a', {class: 'small', href: `#/do/${more}`}, say('all'))), body);
  const places = {
    headline: el('div', {role: 'status'}), verdict: el('div', {class: 'verdict'}), steps: el('div'), busy: el('dl', {class: 'busy'}), drawing: el('div'), caption: el('figcaption'),
    facts: el('dl', {class: 'facts'}), bridges: el('div'), terms: el('div'), sessions: el('div'), relays: el('div'), rates: el('div'),
    log: el('ol', {class: 'log', tabindex: '0', dir: 'ltr', 'aria-label': say('log')})};
  fill(page,
    el('div', {class: 'board wide'},
      el('section', {class: 'five first'}, places.headline, places.verdict, places.busy, places.steps),
      el('figure', {class: 'drawing seven'}, places.drawing, places.caption, places.facts),
      card('bridges', 'seven', places.bridges, 'xmpp/callbridge/list'), card('elections', 'five', places.terms, 'xmpp/cluster/journal'),
      card('sessions', 'five', places.sessions, 'xmpp/sessions'), card('relays', 'seven', places.relays, 'turn/relays'),
      card('rates', '', places.rates, 'xmpp/rates'), card('log', '', places.log, 'xmpp/log')));
  return places;
}

/**
 * @param {ReturnType<typeof build>} places
 * @param {Seen} seen
 */
function show(places, seen) {
  const verdict = judge(seen);
  const told = facts(seen);
  const {load, rates} = seen;
  document.title = `${verdict.title} · Trestle`;
  refill(places.headline, [verdict.sign, verdict.title], () => [el('h1', {class: `headline ${verdict.sign}`, tabindex: '-1'}, verdict.title)]);
  refill(places.verdict, verdict, () => [
    el('p', {class: 'lead'}, verdict.lead),
    seen.silentSince ? others(seen) : null,
    verdict.wrongs.length ? el('ul', {class: 'wrongs'}, ...verdict.wrongs.map(wrong)) : null]);
  const left = serves(seen) && !seen.silentSince ? steps(seen) : [];
  refill(places.steps, left, () => (left.length ? [stepList(left)] : []));
  const busy = load && verdict.sign === 'well' ? figures(load) : [];
  refill(places.busy, busy, () => busy.map(([name, value]) => el('div', {}, el('dt', {}, name), el('dd', {}, value))));
  const what = trestle(seen);
  const width = Math.max(280, Math.floor(places.drawing.clientWidth));
  refill(places.drawing, [what, width], () => [trestleOf(what, width)]);
  refill(places.caption, verdict.caption, () => [verdict.caption]);
  refill(places.facts, told, () => told.map(([name, value]) => el('div', {}, el('dt', {}, name), el('dd', {}, value))));
  refill(places.bridges, [load?.callbridges, seen.refusals, serves(seen)], () => bridges(seen));
  refill(places.terms, [seen.terms, seen.status.leader], () => timeline(seen));
  // Do not redraw the card while the user is typing in it.
  if (!places.sessions.contains(document.activeElement)) {
    refill(places.sessions, load?.nodes.map(({node, answers, people, guests}) => [node, answers, people, guests]), () => sessions(seen));
  }
  refill(places.relays, load?.nodes.map((node) => ({...node, at: node.answers ? '' : node.at})), () => relays(seen));
  refill(places.rates, rates, () => [rates ? charts(rates, seen.terms.map((each) => each.from)) : say('rates.none')]);
  refill(places.log, seen.log, () => log(seen));
}

/**
 * Returns the usage figures that are shown while the cluster is healthy.
 * @param {import('./kinds.js').Load} load
 * @returns {[string, number][]}
 */
function figures({nodes, callbridges}) {
  /** @param {(node: import('./kinds.js').NodeLoad) => number | undefined} part */
  const sum = (part) => nodes.reduce((all, node) => all + (part(node) ?? 0), 0);
  const guests = sum((node) => node.guests);
  return [[say('busy.people'), sum((node) => node.people) - guests], ...(guests ? [/** @type {[string, number]} */ ([say('busy.guests'), guests])] : []), [say('busy.bridges'), callbridges.filter((place) => place.nodes.length).length],
    [say('busy.relayed'), sum((node) => (node.relaysUdp ?? 0) + (node.relaysTcp ?? 0) + (node.relaysTls ?? 0))]];
}

/** @param {Wrong} what */
const wrong = (what) => {
  /** @param {string} text */
  const words = (text) => (what.english ? english(text) : text);
  return el('li', {class: `notice ${what.sign}`},
    el('h2', {class: 'sign'}, words(what.what)),
    what.why && el('p', {}, words(what.why)),
    what.todo && el('p', {}, el('b', {}, say('to-do')), ' ', words(what.todo)),
    what.command && command(what.command),
    what.more && el('p', {class: 'small'}, what.more),
    what.link && el('p', {}, el('a', {class: 'button little', href: what.link.href}, what.link.words)));
};

/**
 * Links to the dashboards of the other nodes, for when this node stops responding.
 * @param {Seen} seen
 */
const others = ({status}) => el('div', {class: 'notice stop'},
  el('h2', {class: 'sign'}, say('silent.others')),
  el('ul', {class: 'ways'}, ...status.peers.filter((peer) => peer.id !== status.self).map((peer) => {
    const address = `https://${peer.client.replace(/:\d+$/, '')}${location.port && `:${location.port}`}/`;
    return el('li', {}, el('a', {href: address}, peer.name), ' ', el('bdi', {class: 'mono soft'}, address));
  })));

/**
 * @param {Seen} seen
 * @returns {import('./trestle.js').Trestle}
 */
function trestle(seen) {
  const {status} = seen;
  const shut = !serves(seen) || seen.silentSince > 0;
  return {
    legs: status.peers.map((peer) => ({
      name: peer.name, address: peer.client.replace(/:\d+$/, ''),
      is: peer.id === status.self && seen.silentSince ? 'lost' : !peer.up && peer.id !== status.self ? 'lost'
        : !serves(seen) ? 'alone' : !peer.voting ? 'joining' : peer.leader ? 'leader' : peer.draining ? 'draining' : 'follower'})),
    wagons: (seen.load?.callbridges ?? []).filter((place) => place.nodes.length)
      .map((place) => ({name: place.callbridge, node: place.nodes[0]})),
    open: shut && !seen.silentSince, old: seen.silentSince > 0};
}
