// Measures the round-trip time of a network path, from which the page derives its timeouts.

const WINDOW = 8;
/** No conversation works on a slower path, and timeouts that grew with it would hide failures. */
const MAX_MILLIS = 3_000;

export class RoundTrip {
  /** @type {number[]} */
  #samples = [];

  /** @param {number} millis the time from a request to its answer */
  add(millis) {
    this.#samples = [...this.#samples, millis].slice(-WINDOW);
  }

  /** The least of the recent samples, because the others include the time of an outage or of a slow server. It is 0 at first. */
  get millis() {
    return this.#samples.length ? Math.min(MAX_MILLIS, ...this.#samples) : 0;
  }

  /**
   * Returns the timeout of an operation on this path.
   * @param {number} baseMillis the timeout on a path without delay
   * @param {number} roundTrips how many round trips the operation needs, including a margin for their variation
   */
  allow(baseMillis, roundTrips) {
    return baseMillis + roundTrips * this.millis;
  }
}
