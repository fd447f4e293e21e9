// The network check: sends data through every relay over every transport and shows the results.
import {byId, el, fill, svg} from '../../shared/dom.js';
import {showLogin} from '../login.js';
import {summarize, transportName, report, groupByTransport, outcomeText, rangeState, rangeText} from './summary.js';
import {brand, copy, statusBadge, table} from '../../shared/components.js';
import {probe} from './probe.js';
import {reflexiveAddress, sampleRange} from './range.js';
import {isOutside, submit} from './submit.js';
import {t, loadTexts} from '../../shared/i18n.js';
import {ApiError, explain, fetchRelays} from '../api.js';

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
  frame(el('h1', {class: 'headline rest'}, t('check.running')));
  let config;
  try {
    config = await fetchRelays();
  } catch (error) {
    if (error instanceof ApiError && error.status === 401) return showLogin(page, {purpose: t('check.needs-login'), then: check});
    return frame(el('h1', {class: 'headline stop'}, t('check.unknown')), el('p', {class: 'lead'}, explain(error)), retryButton());
  }
  if (!('RTCPeerConnection' in globalThis)) return frame(el('h1', {class: 'headline stop'}, t('check.no-webrtc')), el('p', {class: 'lead'}, t('check.no-webrtc.lead')));
  /** @type {Attempt[]} */
  const attempts = config.relays.flatMap((/** @type {Relay} */ relay) => relay.ways.map((endpoint) => ({...endpoint, host: relay.host, outcome: null})));
  if (!attempts.length) return frame(el('h1', {class: 'headline stop'}, t('check.no-relay')), el('p', {class: 'lead'}, t('check.no-relay.lead')), retryButton());
  const stop = new AbortController();
  const started = performance.now();
  /** @type {RangeResult} */
  const range = {ports: [...new Set(config.relays.map((/** @type {Relay} */ relay) => relay.relayPorts))].join(', '), samples: null, submission: null};
  show(attempts, range, config.address, stop);
  await Promise.all(attempts.map(async (each) => {
    each.outcome = await probe(each.url, config.username, config.credential, TIMEOUT_SECONDS, stop.signal);
    show(attempts, range, config.address, stop);
  }));
  try {
    await checkRange(attempts, range, config, started, stop.signal);
  } catch {
    range.submission = 'failed';
  }
  range.samples ??= [];
  show(attempts, range, config.address, stop);
}

/**
 * Tests the relay ports and reports all results to the cluster. Neither proves anything if the browser is inside the firewall.
 * @param {Attempt[]} attempts
 * @param {RangeResult} range receives the results
 * @param {{address: string, username: string, credential: string}} given
 * @param {number} started
 * @param {AbortSignal} signal
 */
async function checkRange(attempts, range, {address, username, credential}, started, signal) {
  const udp = attempts.filter((each) => each.kind === 'udp' && (each.outcome?.open || each.outcome?.cause === 'lost'));
  const ownAddress = (udp.length && await reflexiveAddress(udp[0].url, signal)) || address;
  if (!await isOutside(ownAddress)) {
    range.submission = 'inside';
    return;
  }
  const samples = (await Promise.all(udp.map(({host, url}) => sampleRange(host, {urls: url, username, credential}, ownAddress, TIMEOUT_SECONDS, signal)))).flat();
  if (signal.aborted) return; // A port that the user did not wait for is not known to be closed.
  range.samples = samples;
  range.submission = await submit(attempts, samples, ownAddress, performance.now() - started);
}

/** @param {...import('../../shared/dom.js').Part} parts */
function frame(...parts) {
  fill(page, el('div', {class: 'sheet check'}, brand(), ...parts));
}

const retryButton = () => el('div', {class: 'actions'}, el('button', {class: 'button', id: 'again', onclick: check}, t('check.again')));

/**
 * @param {Attempt[]} attempts
 * @param {RangeResult} range
 * @param {string} address
 * @param {AbortController} stop
 */
function show(attempts, range, address, stop) {
  const verdict = summarize(attempts, range);
  const transports = groupByTransport(attempts);
  const done = range.samples !== null;
  const hosts = [...new Set(attempts.map((each) => each.host))];
  document.title = `${verdict.title} · Trestle`;
  frame(
    el('div', {role: done ? 'status' : null}, el('h1', {class: `headline ${verdict.sign}`}, verdict.title)), el('p', {class: 'lead'}, verdict.lead),
    el('section', {'aria-label': t('check.transports')}, el('div', {class: 'ends'}, el('span', {}, t('check.you')), el('span', {}, t('check.relays'))),
      el('ul', {class: 'tracks'}, ...transports.map(line), rangeLine(range))),
    range.submission ? el('p', {class: 'small soft', id: 'submission'}, t(`check.submission.${range.submission}`)) : null,
    verdict.letter ? el('section', {class: 'card'},
      el('header', {}, el('h2', {}, t('check.letter')), el('button', {class: 'button main', id: 'copy-letter', onclick: () => copy(verdict.letter)}, t('check.letter.copy'))),
      el('pre', {class: 'letter', tabindex: '0'}, verdict.letter)) : null,
    done ? el('div', {class: 'actions'}, el('button', {class: 'button', id: 'again', onclick: check}, t('check.again')),
      el('button', {class: 'button', id: 'copy-report', onclick: () => copy(report(attempts, range, address))}, t('check.report.copy')))
      : el('div', {class: 'actions'}, el('button', {class: 'button', id: 'again', onclick: () => stop.abort()}, t('check.stop'))),
    done ? el('details', {}, el('summary', {}, t('check.all')),
      table(t('check.all'), [{name: t('check.relay')}, ...transports.map((transport) => ({name: transportName(transport)}))],
        hosts.map((host) => [el('bdi', {}, host), ...transports.map((transport) => {
          const attempt = attempts.find((each) => each.host === host && each.kind === transport.kind && each.port === transport.port);
          return attempt ? statusBadge(attempt.outcome?.open ? 'well' : 'stop', outcomeText(attempt)) : '–';
        })])),
      el('p', {class: 'small soft'}, t('check.address', {address}))) : null);
}

/** @param {TransportResult} transport */
const line = (transport) => el('li', {},
  el('span', {}, el('b', {}, transportName(transport)), el('span', {class: 'soft small what'}, t(`check.${transport.kind}`))),
  el('span', {class: 'small'}, transport.state === 'open' ? statusBadge('well', t('check.open', {count: transport.millis}))
    : transport.state === 'closed' ? statusBadge('stop', t('check.closed')) : statusBadge('rest', t('check.is.running'))),
  svg('svg', {'aria-hidden': 'true'}, ...rail(transport.state)));

/** @param {RangeResult} range */
function rangeLine(range) {
  const state = rangeState(range);
  const sign = /** @type {const} */ ({going: 'rest', untested: 'rest', open: 'well', closed: 'stop'})[state];
  return el('li', {class: 'range'},
    el('span', {}, el('b', {}, el('bdi', {}, `UDP ${range.ports}`)), el('span', {class: 'soft small what'}, t('check.range'))),
    el('span', {class: 'small'}, statusBadge(sign, rangeText(range))),
    svg('svg', {'aria-hidden': 'true'}, ...rail(state)));
}

/** @param {TransportResult['state'] | 'untested'} state */
function rail(state) {
  /** @param {Record<string, string | number>} attributes */
  const segment = (attributes) => svg('line', {y1: 7, y2: 7, x1: 0, x2: '100%', ...attributes});
  if (state === 'open') return [segment({})];
  if (state === 'untested') return [segment({class: 'dim'})];
  if (state === 'going') return [segment({class: 'dim'}), segment({class: 'going', pathLength: 100})];
  return [segment({class: 'dim', x1: '46%'}), segment({x2: '45%'}), segment({class: 'end', x1: '45.3%', x2: '45.3%', y1: 0, y2: 14})];
}

await loadTexts('/admin');
check();
