// The network check: sends data through every relay over every transport and shows the results.
import {byId, el, fill, svg} from './dom.js';
import {showLogin} from './login.js';
import {judge, name, report, tracks, words} from './outcome.js';
import {brand, copy, state, table} from './parts.js';
import {probe} from './probe.js';
import {say, speak} from './say.js';
import {Refusal, relays} from './server.js';

/**
 * @typedef {import('./outcome.js').Try} Try
 * @typedef {import('./outcome.js').Track} Track
 */

const page = byId('page');
/** The timeout in seconds. Slow connections can raise it: /relay-check?seconds=60. */
const PATIENCE = Number(new URLSearchParams(location.search).get('seconds')) || 8;

/** Runs all probes and shows each result as it arrives. */
async function check() {
  frame(el('h1', {class: 'headline rest'}, say('check.going')));
  let given;
  try {
    given = await relays();
  } catch (refused) {
    if (refused instanceof Refusal && refused.status === 401) return showLogin(page, {ended: false, then: check});
    return frame(el('h1', {class: 'headline stop'}, say('check.unknown')), el('p', {class: 'lead'}, /** @type {Error} */ (refused).message), again());
  }
  if (!('RTCPeerConnection' in globalThis)) return frame(el('h1', {class: 'headline stop'}, say('check.no-webrtc')), el('p', {class: 'lead'}, say('check.no-webrtc.lead')));
  /** @type {Try[]} */
  const tries = given.relays.flatMap((/** @type {import('./outcome.js').Relay} */ relay) => relay.ways.map((way) => ({...way, host: relay.host, outcome: null})));
  if (!tries.length) return frame(el('h1', {class: 'headline stop'}, say('check.no-relay')), el('p', {class: 'lead'}, say('check.no-relay.lead')), again());
  const stop = new AbortController();
  show(tries, given.address, stop);
  await Promise.all(tries.map(async (each) => {
    each.outcome = await probe(each.url, given.username, given.credential, PATIENCE, stop.signal);
    show(tries, given.address, stop);
  }));
}

/** @param {...import('./dom.js').Part} parts */
function frame(...parts) {
  fill(page, el('div', {class: 'sheet check'}, brand(), ...parts));
}

const again = () => el('div', {class: 'actions'}, el('button', {class: 'button', id: 'again', onclick: check}, say('check.again')));

/**
 * @param {Try[]} tries
 * @param {string} address
 * @param {AbortController} stop
 */
function show(tries, address, stop) {
  const verdict = judge(tries);
  const all = tracks(tries);
  const done = tries.every((each) => each.outcome);
  const hosts = [...new Set(tries.map((each) => each.host))];
  document.title = `${verdict.title} · Trestle`;
  frame(
    el('div', {role: done ? 'status' : null}, el('h1', {class: `headline ${verdict.sign}`}, verdict.title)), el('p', {class: 'lead'}, verdict.lead),
    el('section', {'aria-label': say('check.ways')}, el('div', {class: 'ends'}, el('span', {}, say('check.you')), el('span', {}, say('check.relays'))),
      el('ul', {class: 'tracks'}, ...all.map(line))),
    verdict.letter ? el('section', {class: 'card'},
      el('header', {}, el('h2', {}, say('check.letter')), el('button', {class: 'button main', id: 'copy-letter', onclick: () => copy(verdict.letter)}, say('check.letter.copy'))),
      el('pre', {class: 'letter', tabindex: '0'}, verdict.letter)) : null,
    done ? el('div', {class: 'actions'}, el('button', {class: 'button', id: 'again', onclick: check}, say('check.again')),
      el('button', {class: 'button', id: 'copy-report', onclick: () => copy(report(tries, address))}, say('check.report.copy')))
      : el('div', {class: 'actions'}, el('button', {class: 'button', id: 'again', onclick: () => stop.abort()}, say('check.stop'))),
    done ? el('details', {}, el('summary', {}, say('check.all')),
      table(say('check.all'), [{name: say('check.relay')}, ...all.map((track) => ({name: name(track)}))],
        hosts.map((host) => [el('bdi', {}, host), ...all.map((track) => {
          const one = tries.find((each) => each.host === host && each.kind === track.kind && each.port === track.port);
          return one ? state(one.outcome?.open ? 'well' : 'stop', words(one)) : '–';
        })])),
      el('p', {class: 'small soft'}, say('check.address', {address}))) : null);
}

/** @param {Track} track */
const line = (track) => el('li', {},
  el('span', {}, el('b', {}, name(track)), el('span', {class: 'soft small what'}, say(`check.${track.kind}`))),
  el('span', {class: 'small'}, track.is === 'open' ? state('well', say('check.open', {count: track.millis}))
    : track.is === 'closed' ? state('stop', say('check.closed')) : state('rest', say('check.is.going'))),
  svg('svg', {'aria-hidden': 'true'}, ...rail(track.is)));

/** @param {Track['is']} is */
function rail(is) {
  /** @param {Record<string, string | number>} how */
  const piece = (how) => svg('line', {y1: 7, y2: 7, x1: 0, x2: '100%', ...how});
  if (is === 'open') return [piece({})];
  if (is === 'going') return [piece({class: 'dim'}), piece({class: 'going', pathLength: 100})];
  return [piece({class: 'dim', x1: '46%'}), piece({x2: '45%'}), piece({class: 'end', x1: '45.3%', x2: '45.3%', y1: 0, y2: 14})];
}

await speak();
check();
