// Charts of the last hour. They share one cursor, which marks the same time in each.
import {el, fill, svg} from '../../shared/dom.js';
import {formatTime, formatNumber, t} from '../../shared/i18n.js';

/** @typedef {import('../api-types.js').Rates} Rates */

const HIGH = 70;

/**
 * The charts, each with the conversion from a count to the displayed rate.
 * @type {{key: 'stanzas' | 'logins' | 'bytesRelayed' | 'refusals', text: string, scale: (count: number, seconds: number) => number}[]}
 */
const CHARTS = [
  {key: 'stanzas', text: 'rate.stanzas', scale: (count, seconds) => count / seconds},
  {key: 'logins', text: 'rate.logins', scale: (count, seconds) => (count * 60) / seconds},
  {key: 'bytesRelayed', text: 'rate.relayed', scale: (count, seconds) => (count * 8) / seconds / 1e6},
  {key: 'refusals', text: 'rate.refusals', scale: (count, seconds) => (count * 60) / seconds}];

/** @param {number} value */
const short = (value) => formatNumber(value, {maximumFractionDigits: value >= 100 ? 0 : 1});

/**
 * @param {Rates} rates
 * @param {string[]} events times to mark with a vertical line
 */
export function charts(rates, events) {
  const count = rates.stanzas.length;
  const begun = rates.since ? Date.parse(rates.since) : 0;
  const each = rates.secondsEach * 1000;
  const marks = events.map((at) => (Date.parse(at) - begun) / each).filter((place) => place >= 0 && place <= count);
  const drawn = CHARTS.map((kind) => chart(t(kind.text), rates[kind.key].map((value) => kind.scale(value, rates.secondsEach)), marks));
  const box = el('div', {class: 'rates'}, ...drawn.map((one) => one.figure));

  /** @param {PointerEvent} event */
  function read(event) {
    const on = event.target instanceof Element ? event.target.closest('.rate svg') : null;
    const place = on?.getBoundingClientRect();
    const at = place ? Math.max(0, Math.min(count - 1, Math.round(((event.clientX - place.left) / place.width) * (count - 1)))) : -1;
    drawn.forEach((one) => one.show(at, at < 0 ? '' : formatTime(begun + at * each)));
  }
  box.addEventListener('pointermove', read);
  box.addEventListener('pointerleave', read);
  return box;
}

/**
 * @param {string} name
 * @param {number[]} values
 * @param {number[]} marks
 */
function chart(name, values, marks) {
  const most = Math.max(0, ...values);
  const wide = Math.max(1, values.length - 1);
  const top = most * 1.08 || 1;
  /** @param {number} value */
  const y = (value) => (HIGH - (value / top) * (HIGH - 4)).toFixed(1);
  const latest = values.at(-1) ?? 0;
  const figure = el('output', {}, short(latest));
  const line = svg('path', {class: 'at', d: ''});
  const time = el('span', {}, t('rate.hour'));
  const words = t('rate.words', {name, now: short(latest), most: short(most)});
  return {
    figure: el('figure', {class: 'rate'},
      el('header', {}, el('span', {}, name), figure),
      svg('svg', {viewBox: `0 0 ${wide} ${HIGH}`, preserveAspectRatio: 'none', role: 'img', 'aria-label': words},
        svg('path', {class: 'grid', d: `M0 4H${wide}M0 37H${wide}`}),
        ...marks.map((place) => svg('path', {class: 'event', d: `M${place} 0V${HIGH}`})),
        values.length > 1 && svg('path', {class: 'line', d: `M${values.map((value, i) => `${i} ${y(value)}`).join('L')}`}),
        line),
      el('footer', {}, time, el('span', {}, t('rate.most', {most: short(most)})))),
    /**
     * @param {number} at
     * @param {string} when
     */
    show(at, when) {
      fill(figure, short(at < 0 ? latest : values[at]));
      fill(time, at < 0 ? t('rate.hour') : when);
      line.setAttribute('d', at < 0 ? '' : `M${at} 0V${HIGH}`);
    }};
}
