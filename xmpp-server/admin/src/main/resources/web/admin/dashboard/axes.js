// Chooses round positions for the labels of a chart's axes.

const MAX_INTERVALS = 4;
const MINUTE = 60_000;
const TIME_STEPS = [5, 15, 30, 60, 120, 360].map((minutes) => minutes * MINUTE);

/**
 * Returns ticks from 0 to at least `peak`, in steps of 1, 2 or 5 times a power of ten. No step is below 0.01.
 * @param {number} peak
 */
export function valueTicks(peak) {
  if (peak <= 0) return [0, 0.5, 1];
  if (peak <= 0.02) return [0, 0.01, 0.02];
  const power = 10 ** Math.floor(Math.log10(peak / MAX_INTERVALS));
  const step = power * ([1, 2, 5].find((factor) => factor * power * MAX_INTERVALS >= peak) ?? 10);
  return Array.from({length: Math.ceil(peak / step) + 1}, (_, i) => i * step);
}

/**
 * Returns the round local times between two timestamps.
 * @param {number} start
 * @param {number} end
 */
export function timeTicks(start, end) {
  const step = TIME_STEPS.find((each) => each * MAX_INTERVALS >= end - start) ?? TIME_STEPS[TIME_STEPS.length - 1];
  const zone = new Date(end).getTimezoneOffset() * MINUTE;
  const ticks = [];
  for (let at = (Math.floor((start - zone) / step) + 1) * step + zone; at <= end; at += step) ticks.push(at);
  return ticks;
}
