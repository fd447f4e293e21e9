// The network check: sends data through every relay over every transport and shows the results.
import {byId, el, fill, svg} from '../../shared/dom.js';
import {showLogin} from '../login.js';
import {summarize, transportName, report, groupByTransport, outcomeText, rangeState, rangeText} from './summary.js';
import {brand, copy, statusBadge, table} from '../../shared/components.js';
import {probe} from './probe.js';
import {reflexiveAddress, sampleRange} from './range.js';
import {isOutside, submit} from './submit.js';
import {t, loadTexts} from '../../shared/i18n.js';
import {ApiError, fetchRelays} from '../api.js';

/**
 * @typedef {import('./summary.js').Attempt} Attempt
 * @typedef {import('./summary.js').RangeResult} RangeResult
 * @typedef {import('./summary.js').Relay} Relay
 * @typedef {import('./summary.js').TransportResult} TransportResult
 */

const page = byId('page');
/** The timeout in seconds. Slow connections can raise it: /relay-check?seconds=60. */
const TIMEOUT_SECONDS = Number(new URLSearchParams(location.search).get('seconds')) || 8;

/** Runs all probes and shows each result as it arrives. */
async function check() {
  frame(el('h1', {class: 'headline rest'}, t('check.going')));
  let given;
  try {
    given = await fetchRelays();
  } catch (refused) {
    if (refused instanceof ApiError && refused.status === 401) return showLogin(page, {ended: false, then: check});
    return frame(el('h1', {class: 'headline stop'}, t('check.unknown')), el('p', {class: 'lead'}, /** @type {Error} */ (refused).message), again());
  }
  if (!('RTCPeerConnection' in globalThis)) return frame(el('h1', {class: 'headline stop'}, t('check.no-webrtc')), el('p', {class: 'lead'}, t('check.no-webrtc.lead')));
  /** @type {Attempt[]} */
  const tries = given.relays.flatMap((/** @type {Relay} */ relay) => relay.ways.map((way) => ({...way, host: relay.host, outcome: null})));
  if (!tries.length) return frame(el('h1', {class: 'headline stop'}, t('check.no-relay')), el('p', {class: 'lead'}, t('check.no-relay.lead')), again());
  const stop = new AbortController();
  const started = performance.now();
  /** @type {RangeResult} */
  const range = {ports: [...new Set(given.relays.map((/** @type {Relay} */ relay) => relay.relayPorts))].join(', '), samples: null, submission: null};
  show(tries, range, given.address, stop);
  await Promise.all(tries.map(async (each) => {
    each.outcome = await probe(each.url, given.username, given.credential, TIMEOUT_SECONDS, stop.signal);
    show(tries, range, given.address, stop);
  }));
  try {
    await checkRange(tries, range, given, started, stop.signal);
  } catch {
    range.submission = 'failed';
  }
  range.samples ??= [];
  show(tries, range, given.address, stop);
}

/**
 * Tests the relay ports and reports all results to the cluster. Neither proves anything if the browser is inside the firewall.
 * @param {Attempt[]} tries
 * @param {RangeResult} range receives the results
 * @param {{address: string, username: string, credential: string}} given
 * @param {number} started
 * @param {AbortSignal} signal
 */
async function checkRange(tries, range, {address, username, credential}, started, signal) {
  const udp = tries.filter((each) => each.kind === 'udp' && (each.outcome?.open || each.outcome?.cause === 'lost'));
  const own = (udp.length && await reflexiveAddress(udp[0].url, signal)) || address;
  if (!await isOutside(own)) {
    range.submission = 'inside';
    return;
  }
  const samples = (await Promise.all(udp.map(({host, url}) => sampleRange(host, {urls: url, username, credential}, own, TIMEOUT_SECONDS, signal)))).flat();
  if (signal.aborted) return; // A port that the user did not wait for is not known to be closed.
  range.samples = samples;
  range.submission = await submit(tries, samples, own, performance.now() - started);
}

/** @param {...import('../../shared/dom.js').Part} parts */
function frame(...parts) {
  fill(page, el('div', {class: 'sheet check'}, brand(), ...parts));
}

const again = () => el('div', {class: 'actions'}, el('button', {class: 'button', id: 'again', onclick: check}, t('check.again')));

/**
 * @param {Attempt[]} tries
 * @param {RangeResult} range
 * @param {string} address
 * @param {AbortController} stop
 */
function show(tries, range, address, stop) {
  const verdict = summarize(tries, range);
  const all = groupByTransport(tries);
  const done = range.samples !== null;
  const hosts = [...new Set(tries.map((each) => each.host))];
  document.title = `${verdict.title} · Trestle`;
  frame(
    el('div', {role: done ? 'status' : null}, el('h1', {class: `headline ${verdict.sign}`}, verdict.title)), el('p', {class: 'lead'}, verdict.lead),
    el('section', {'aria-label': t('check.ways')}, el('div', {class: 'ends'}, el('span', {}, t('check.you')), el('span', {}, t('check.relays'))),
      el('ul', {class: 'tracks'}, ...all.map(line), rangeLine(range))),
    range.submission ? el('p', {class: 'small soft', id: 'submission'}, t(`check.submission.${range.submission}`)) : null,
    verdict.letter ? el('section', {class: 'card'},
      el('header', {}, el('h2', {}, t('check.letter')), el('button', {class: 'button main', id: 'copy-letter', onclick: () => copy(verdict.letter)}, t('check.letter.copy'))),
      el('pre', {class: 'letter', tabindex: '0'}, verdict.letter)) : null,
    done ? el('div', {class: 'actions'}, el('button', {class: 'button', id: 'again', onclick: check}, t('check.again')),
      el('button', {class: 'button', id: 'copy-report', onclick: () => copy(report(tries, range, address))}, t('check.report.copy')))
      : el('div', {class: 'actions'}, el('button', {class: 'button', id: 'again', onclick: () => stop.abort()}, t('check.stop'))),
    done ? el('details', {}, el('summary', {}, t('check.all')),
      table(t('check.all'), [{name: t('check.relay')}, ...all.map((track) => ({name: transportName(track)}))],
        hosts.map((host) => [el('bdi', {}, host), ...all.map((track) => {
          const one = tries.find((each) => each.host === host && each.kind === track.kind && each.port === track.port);
          return one ? statusBadge(one.outcome?.open ? 'well' : 'stop', outcomeText(one)) : '–';
        })])),
      el('p', {class: 'small soft'}, t('check.address', {address}))) : null);
}

/** @param {TransportResult} track */
const line = (track) => el('li', {},
  el('span', {}, el('b', {}, transportName(track)), el('span', {class: 'soft small what'}, t(`check.${track.kind}`))),
  el('span', {class: 'small'}, track.is === 'open' ? statusBadge('well', t('check.open', {count: track.millis}))
    : track.is === 'closed' ? statusBadge('stop', t('check.closed')) : statusBadge('rest', t('check.is.going'))),
  svg('svg', {'aria-hidden': 'true'}, ...rail(track.is)));

/** @param {RangeResult} range */
function rangeLine(range) {
  const state = rangeState(range);
  const sign = /** @type {const} */ ({going: 'rest', untested: 'rest', open: 'well', closed: 'stop'})[state];
  return el('li', {class: 'range'},
    el('span', {}, el('b', {}, el('bdi', {}, `UDP ${range.ports}`)), el('span', {class: 'soft small what'}, t('check.range'))),
    el('span', {class: 'small'}, statusBadge(sign, rangeText(range))),
    svg('svg', {'aria-hidden': 'true'}, ...rail(state)));
}

/** @param {TransportResult['is'] | 'untested'} is */
function rail(is) {
  /** @param {Record<string, string | number>} how */
  const piece = (how) => svg('line', {y1: 7, y2: 7, x1: 0, x2: '100%', ...how});
  if (is === 'open') return [piece({})];
  if (is === 'untested') return [piece({class: 'dim'})];
  if (is === 'going') return [piece({class: 'dim'}), piece({class: 'going', pathLength: 100})];
  return [piece({class: 'dim', x1: '46%'}), piece({x2: '45%'}), piece({class: 'end', x1: '45.3%', x2: '45.3%', y1: 0, y2: 14})];
}

await loadTexts('/admin');
check();
