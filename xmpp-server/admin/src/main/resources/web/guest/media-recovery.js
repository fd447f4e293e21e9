// Decides when the connections to a media server are replaced. The old ones are kept until the new ones work, so whichever pair
// works first carries the call, and an outage of the line discards nothing.
import {StateMachine} from './state-machine.js';

/** The time within which connections must be established, after none, one and more timeouts. Browsers would wait much longer. */
const CONNECT_MILLIS = [5_000, 10_000, 20_000];
/** The offer, the relay's allocation and permission, the candidates, ICE and DTLS need about ten round trips together. */
const CONNECT_ROUND_TRIPS = 14;
/** The delay before a failure leads to a rejoin, so that a persistent one does not cause a tight loop. */
const FAILURE_DELAY_MILLIS = 500;

/**
 * `preparing` asks the server for its relays, and so lasts until the line is back. In `replacing`, both pairs of connections
 * exist. In `switching`, the bridge has yet to confirm the new pair. In `refused`, the bridge has rejected the new pair, and only a
 * recovery of the old one prevents a rejoin.
 */
const TRANSITIONS = /** @type {const} */ ({
  watching: ['preparing', 'failed', 'closed'],
  preparing: ['watching', 'replacing', 'failed', 'closed'],
  replacing: ['watching', 'preparing', 'switching', 'refused', 'failed', 'closed'],
  switching: ['watching', 'failed', 'closed'],
  refused: ['watching', 'failed', 'closed'],
  failed: ['closed'],
  closed: []});

/**
 * @typedef {'working' | 'pending' | 'stalled'} Condition `pending` connections are being established, or have been silent for a moment
 * @typedef {object} RecoveryActions
 * @property {boolean} canReplace false with a bridge of an earlier release, which knows only the rejoin
 * @property {() => Condition} current
 * @property {() => Condition | undefined} replacement
 * @property {() => Promise<void>} refreshRelays
 * @property {() => void} openReplacement
 * @property {() => void} discardReplacement
 * @property {() => Promise<unknown>} switchToReplacement
 * @property {(reason: unknown) => void} reportFailure
 * @property {() => void} rejoin
 */

export class MediaRecovery {
  #machine = new StateMachine(TRANSITIONS, 'watching');
  #roundTrip;
  #actions;
  #timeouts = 0;

  /**
   * @param {import('./round-trip.js').RoundTrip} roundTrip
   * @param {RecoveryActions} actions
   */
  constructor(roundTrip, actions) {
    this.#roundTrip = roundTrip;
    this.#actions = actions;
  }

  /** The time within which a connection that is opened now must be established. */
  get connectMillis() {
    return this.#roundTrip.allow(CONNECT_MILLIS[Math.min(this.#timeouts, CONNECT_MILLIS.length - 1)], CONNECT_ROUND_TRIPS);
  }

  /** Acts on the conditions of the connections. */
  update() {
    const machine = this.#machine, current = this.#actions.current(), replacement = this.#actions.replacement();
    if (machine.is('watching') && current === 'stalled') {
      this.#prepare();
    } else if (machine.is('preparing', 'replacing', 'refused') && current === 'working') {
      this.#actions.discardReplacement();
      this.#watch();
    } else if (machine.is('replacing') && replacement === 'working') {
      machine.enter('switching');
      machine.when(this.#actions.switchToReplacement(), {done: () => this.#watch(), failed: (error) => this.currentFailed(error)});
    } else if (machine.is('replacing') && replacement === 'stalled') {
      this.#timeouts++;
      this.#actions.discardReplacement();
      this.#prepare();
      this.#actions.reportFailure('no network path');
    }
  }

  /** @param {unknown} error why the negotiation of the current connections has failed */
  currentFailed(error) {
    if (!this.#machine.is('failed', 'closed')) this.#rejoinSoon('failed', error);
  }

  /** @param {unknown} error why the negotiation of the replacement has failed */
  replacementFailed(error) {
    if (!this.#machine.is('replacing')) return;
    this.#actions.discardReplacement();
    this.#rejoinSoon('refused', error);
  }

  close() {
    if (!this.#machine.is('closed')) this.#machine.enter('closed');
  }

  #watch() {
    this.#timeouts = 0;
    this.#machine.enter('watching');
  }

  #prepare() {
    this.#machine.enter('preparing');
    this.#machine.when(this.#actions.refreshRelays(), {done: () => {
      if (this.#actions.current() === 'working') return this.#watch();
      this.#machine.enter(this.#actions.canReplace ? 'replacing' : 'failed');
      if (this.#actions.canReplace) this.#actions.openReplacement();
      else this.#actions.rejoin();
    }});
  }

  /**
   * @param {'refused' | 'failed'} state
   * @param {unknown} error
   */
  #rejoinSoon(state, error) {
    this.#machine.enter(state);
    this.#machine.after(FAILURE_DELAY_MILLIS, () => this.#actions.rejoin());
    this.#actions.reportFailure(error);
  }
}
