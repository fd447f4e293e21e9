// Decides by how many steps a slow computer reduces the video of cameras, so that the processor has time for the sound. Nothing
// here touches the page.

/** For each step: the highest frame rate that is sent, and the height up to which a video is requested from a media server. */
export const FRAME_RATES = [undefined, 15, 8], MAX_HEIGHTS = [Infinity, 480, 240];

const PERIOD_MILLIS = 5_000;
/** The share of the processor that the video codecs use on a slow computer, and the share below which there is room for more. */
const BUSY_SHARE = 0.6, IDLE_SHARE = 0.25;
/** In how many measurements of a period the browser must have limited its encoder because of the processor. */
const MIN_LIMITED_MEASUREMENTS = 3;
/** How many idle periods undo a step. The number doubles each time, so that the video does not alternate between two sizes. */
const IDLE_PERIODS = 6, MAX_IDLE_PERIODS = 120;

export class VideoReduction {
  /** Each step halves the size of the video. */
  steps = 0;
  #cores;
  #periodStart = performance.now();
  #codecMillis = 0;
  #limited = 0;
  #idlePeriods = 0;
  #requiredIdlePeriods = IDLE_PERIODS;

  /** @param {number} cores */
  constructor(cores) {
    this.#cores = cores;
  }

  /** @param {Pick<import('./connection-monitor.js').Measurement, 'codecMillis' | 'isCpuLimited'>} measurement */
  add({codecMillis, isCpuLimited}) {
    this.#codecMillis += codecMillis;
    this.#limited += Number(isCpuLimited);
  }

  /** Changes {@link steps} at the end of a period. Call it about once per second. */
  update() {
    const elapsed = performance.now() - this.#periodStart;
    if (elapsed < PERIOD_MILLIS) return;
    const share = this.#codecMillis / elapsed / this.#cores;
    this.#idlePeriods = this.steps && share < IDLE_SHARE && !this.#limited ? this.#idlePeriods + 1 : 0;
    if (share >= BUSY_SHARE || this.#limited >= MIN_LIMITED_MEASUREMENTS) {
      this.steps = Math.min(this.steps + 1, FRAME_RATES.length - 1);
    } else if (this.#idlePeriods >= this.#requiredIdlePeriods) {
      this.steps--;
      this.#idlePeriods = 0;
      this.#requiredIdlePeriods = Math.min(2 * this.#requiredIdlePeriods, MAX_IDLE_PERIODS);
    }
    this.#periodStart += elapsed;
    this.#codecMillis = this.#limited = 0;
  }
}
