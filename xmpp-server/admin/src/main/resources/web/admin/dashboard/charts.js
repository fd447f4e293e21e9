// The activity charts, with their axes and a choice of time range. They share one cursor, which marks the same time in each.
import {english} from '../../shared/components.js';
import {el, fill, svg} from '../../shared/dom.js';
import {formatRate, formatSeconds, formatTime, formatTimeOfDay, t} from '../../shared/i18n.js';
import {notesOf, query} from '../api.js';
import {timeTicks, valueTicks} from './axes.js';

/**
 * @typedef {import('../api-types.js').Rates} Rates
 * @typedef {{start: number, end: number, times: number[], events: number[]}} TimeAxis `times` has the end of each value's interval
 */

/** The time ranges, in seconds. */
const RANGES = [900, 3600, 21_600, 86_400];
const POLL_MILLIS = 10_000;
/** The size of the plot area's own coordinate system. It is stretched to the available space, but the labels are not. */
const SIZE = 1000;

/**
 * The charts, each with the factor that converts a count per second to the displayed unit.
 * @type {{key: 'stanzas' | 'logins' | 'bytesRelayed' | 'refusals', text: string, factor: number}[]}
 */
const CHARTS = [
  {key: 'stanzas', text: 'rate.stanzas', factor: 1}, {key: 'logins', text: 'rate.logins', factor: 60},
  {key: 'bytesRelayed', text: 'rate.relayed', factor: 8 / 1e6}, {key: 'refusals', text: 'rate.refusals', factor: 60}];

/**
 * Creates the charts and their range selector, and updates them until `signal` is aborted.
 * @param {AbortSignal} signal
 * @param {() => string[]} events supplies the times to mark with a vertical line
 */
export function activityCharts(signal, events) {
  let seconds = RANGES[1];
  let latest = 0;
  const element = el('div', {class: 'stack'});
  const selector = el('div', {class: 'ranges', role: 'radiogroup', 'aria-label': t('rate.range')}, ...RANGES.map((range) =>
    el('label', {}, el('input', {type: 'radio', name: 'range', class: 'unseen', checked: range === seconds, onchange: () => {
      seconds = range;
      update();
    }}), formatSeconds(range))));

  async function update() {
    const request = ++latest;
    /** @type {Rates | null} */
    const rates = await query('xmpp rates', {last: `${seconds}s`}).catch(() => null);
    if (request !== latest) return;
    fill(element, ...notesOf(rates).map((note) => el('p', {class: 'notice care small'}, english(note))),
      rates?.stanzas.length ? draw(rates, seconds, events()) : el('p', {class: 'soft'}, t(rates ? 'rates.none' : 'rates.failed')));
  }

  // The charts are not redrawn while the user moves their cursor.
  const timer = setInterval(() => { if (!document.hidden && !element.querySelector('.reading')) update(); }, POLL_MILLIS);
  signal.addEventListener('abort', () => clearInterval(timer));
  update();
  return {selector, element};
}

/**
 * @param {Rates} rates
 * @param {number} seconds the length of the time axis
 * @param {string[]} events
 */
function draw(rates, seconds, events) {
  const times = rates.stanzas.map((_, i) => Date.parse(rates.since ?? '') + (i + 1) * rates.secondsEach * 1000);
  const last = times.length - 1, end = times[last], start = end - seconds * 1000;
  const axis = {start, end, times, events: events.map(Date.parse).filter((at) => at > start && at <= end)};
  const charts = CHARTS.map(({key, text, factor}) => chart(key, t(text), rates[key].map((count) => (count * factor) / rates.secondsEach), axis));
  let cursor = -1;

  /** @param {number} index of the value to show, or -1 for no cursor */
  function select(index) {
    cursor = index;
    box.classList.toggle('reading', index >= 0);
    charts.forEach((each) => each.select(index));
  }

  /** @param {number} index */
  const clamp = (index) => Math.max(0, Math.min(last, index));

  /** @param {PointerEvent} event */
  function point(event) {
    const area = event.target instanceof Element && event.target.closest('.plot')?.getBoundingClientRect();
    select(area ? clamp(last - Math.round(((area.right - event.clientX) / area.width) * (seconds / rates.secondsEach))) : -1);
  }

  /** @param {KeyboardEvent} event */
  function onkeydown(event) {
    const from = cursor < 0 ? last : cursor;
    const index = {ArrowLeft: from - 1, ArrowRight: from + 1, PageUp: from - 30, PageDown: from + 30, Home: 0, End: last}[event.key];
    if (index === undefined) return;
    event.preventDefault();
    select(clamp(index));
  }

  const box = el('div', {class: 'rates', onpointermove: point, onpointerdown: point, onpointerleave: () => select(-1), onkeydown, onfocusout: () => select(-1)},
    ...charts.map((each) => each.figure));
  select(-1);
  return el('div', {class: 'stack'}, box, axis.events.length > 0 && el('p', {class: 'small soft legend'}, t('rate.events')));
}

/**
 * @param {string} key
 * @param {string} name
 * @param {number[]} values
 * @param {TimeAxis} axis
 */
function chart(key, name, values, {start, end, times, events}) {
  const peak = Math.max(...values);
  const ticks = valueTicks(peak);
  /** @param {number} at */
  const x = (at) => (((at - start) / (end - start)) * SIZE).toFixed(1);
  /** @param {number} value */
  const y = (value) => (SIZE - (value / ticks[ticks.length - 1]) * SIZE).toFixed(1);
  /** @param {string} coordinate */
  const percent = (coordinate) => `${(Number(coordinate) * 100) / SIZE}%`;
  /** @param {number} at */
  const vertical = (at) => `M${x(at)} 0V${SIZE}`;
  const points = values.map((value, i) => `${x(times[i])} ${y(value)}`).join('L');
  const labelledTimes = timeTicks(start, end);
  const reading = el('b');
  const caption = el('span', {class: 'soft'});
  const cursor = svg('path', {class: 'cursor'});
  // As a slider, the chart lets a screen reader announce the value at the cursor.
  const plot = svg('svg', {id: `chart-${key}`, class: 'plot', tabindex: '0', role: 'slider', 'aria-label': name, 'aria-valuemin': 0, 'aria-valuemax': values.length - 1},
    svg('svg', {viewBox: `0 0 ${SIZE} ${SIZE}`, preserveAspectRatio: 'none'},
      svg('path', {class: 'grid', d: ticks.map((value) => `M0 ${y(value)}H${SIZE}`).join('') + labelledTimes.map(vertical).join('')}),
      svg('path', {class: 'axis', d: `M0 0V${SIZE}H${SIZE}`}),
      svg('path', {class: 'area', d: `M${x(times[0])} ${SIZE}L${points}V${SIZE}Z`}),
      svg('path', {class: 'event', d: events.map(vertical).join('')}),
      svg('path', {class: 'line', d: `M${points}h0`}), cursor),
    ...ticks.map((value) => svg('text', {class: 'value-label', x: -8, y: percent(y(value)), dy: 4, 'text-anchor': 'end'}, formatRate(value))),
    ...labelledTimes.map((at) => svg('text', {class: 'time-label', x: percent(x(at)), y: '100%', dy: 18, 'text-anchor': 'middle'}, formatTimeOfDay(at))));
  return {
    figure: el('figure', {class: 'rate'}, el('figcaption', {}, el('span', {}, name), caption, reading), el('div', {class: 'frame'}, plot)),
    /** @param {number} index */
    select(index) {
      const shown = index < 0 ? values.length - 1 : index;
      fill(reading, formatRate(values[shown]));
      fill(caption, index < 0 ? t('rate.peak', {most: formatRate(peak)}) : formatTime(times[index]));
      cursor.setAttribute('d', index < 0 ? '' : vertical(times[index]));
      plot.setAttribute('aria-valuenow', String(shown));
      plot.setAttribute('aria-valuetext', `${formatTime(times[shown])}: ${formatRate(values[shown])}`);
    }};
}
