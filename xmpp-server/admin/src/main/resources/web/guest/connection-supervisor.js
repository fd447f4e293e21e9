// Decides when the XMPP connection is tested, replaced and given up. The client carries the decisions out.
import {StateMachine} from './state-machine.js';
import {TIMEOUT_MILLIS, XmppError} from './xmpp.js';

const WATCH_MILLIS = 250;
/** An acknowledgement is requested after this time without input, and at this interval while stanzas are unacknowledged. */
const IDLE_MILLIS = 1_250, ACKNOWLEDGE_MILLIS = 5_000;
/** If that request is unanswered for this long, the session moves as soon as another connection can be opened. */
const SUSPECT_MILLIS = 750, SUSPECT_ROUND_TRIPS = 2;
/** The timeouts of consecutive attempts to open a socket. They start short, because TCP retries slowly once the network is back. */
const OPEN_MILLIS = [2_000, 2_000, 3_000, 5_000, 10_000, TIMEOUT_MILLIS];
/** DNS, TCP, TLS and the WebSocket handshake need one round trip each. */
const OPEN_ROUND_TRIPS = 5;
const RECONNECT_LIMIT_MILLIS = 180_000;

/** Errors that are specific to one server, so another server may accept the login. */
const SERVER_SPECIFIC_ERRORS = ['temporary-auth-failure', 'system-shutdown', 'see-other-host', 'see-other-uri', 'host-unknown', 'resource-constraint',
  'connection-timeout', 'internal-server-error', 'aborted'];

/**
 * Returns whether every server would report the same error.
 * @param {unknown} error
 */
export const isPermanent = (error) => error instanceof XmppError && !SERVER_SPECIFIC_ERRORS.includes(error.condition);

/**
 * In `probing`, an acknowledgement has been requested. In `searching`, it is overdue, and the connection is kept until another one
 * opens, so that a slow network does not interrupt the session. In `reconnecting`, there is no connection.
 */
const TRANSITIONS = /** @type {const} */ ({
  starting: ['online', 'closed'],
  online: ['probing', 'reconnecting', 'closed'],
  probing: ['online', 'searching', 'reconnecting', 'closed'],
  searching: ['online', 'reconnecting', 'closed'],
  reconnecting: ['online', 'closed'],
  closed: []});

/**
 * @typedef {{socket: WebSocket, host: string}} Connection
 * @typedef {object} ConnectionActions
 * @property {number} hostCount
 * @property {() => boolean} isResumable only a resumable session can be tested and moved
 * @property {() => boolean} hasUnacknowledged
 * @property {() => void} probe requests an acknowledgement
 * @property {(timeoutMillis: number) => Promise<Connection>} open opens a socket to any server
 * @property {(connection: Connection) => Promise<void>} logIn resumes or starts the session, and calls `connected`
 * @property {() => void} disconnect abandons the connection
 * @property {(failure?: unknown) => void} giveUp receives the refusal, if a server has sent one
 */

export class ConnectionSupervisor {
  #machine = new StateMachine(TRANSITIONS, 'starting');
  #roundTrip;
  #actions;
  #receivedAt = 0;
  #probedAt = 0;
  #openTimeouts = 0;

  /**
   * @param {import('./round-trip.js').RoundTrip} roundTrip
   * @param {ConnectionActions} actions
   */
  constructor(roundTrip, actions) {
    this.#roundTrip = roundTrip;
    this.#actions = actions;
  }

  get isClosed() {
    return this.#machine.is('closed');
  }

  /** Whether there is no connection, or one that has been silent for so long that the user should know. */
  get isSilent() {
    return this.#machine.is('searching') ? performance.now() - this.#probedAt > 2 * this.#suspectMillis : !this.#machine.is('online', 'probing');
  }

  get #suspectMillis() {
    return this.#roundTrip.allow(SUSPECT_MILLIS, SUSPECT_ROUND_TRIPS);
  }

  /** The session works on the present connection. */
  connected() {
    this.#receivedAt = performance.now();
    this.#machine.enter('online');
    this.#watch();
  }

  /** Something has arrived on the connection. */
  received() {
    this.#receivedAt = performance.now();
    if (this.#machine.is('probing', 'searching')) this.connected();
  }

  /** Tests the connection now, because a dead server may leave it open. */
  check() {
    if (!this.#machine.is('online') || !this.#actions.isResumable()) return;
    this.#machine.enter('probing');
    this.#probedAt = performance.now();
    this.#actions.probe();
    this.#machine.after(this.#suspectMillis, () => {
      this.#machine.enter('searching');
      this.#machine.after(TIMEOUT_MILLIS, () => this.lost());
      this.#search();
    });
  }

  /**
   * The connection has ended, or is given up.
   * @param {Connection | null} [replacement] a socket that is already open
   */
  lost(replacement = null) {
    if (!this.#machine.is('online', 'probing', 'searching')) return;
    this.#machine.enter('reconnecting');
    this.#actions.disconnect();
    this.#reconnect(0, performance.now() + RECONNECT_LIMIT_MILLIS, replacement);
  }

  close() {
    if (!this.isClosed) this.#machine.enter('closed');
  }

  #watch() {
    this.#machine.after(WATCH_MILLIS, () => {
      const now = performance.now();
      this.#watch();
      if (now - this.#receivedAt > IDLE_MILLIS || (this.#actions.hasUnacknowledged() && now - this.#probedAt > ACKNOWLEDGE_MILLIS)) this.check();
    });
  }

  #search() {
    this.#open((connection) => (connection ? this.lost(connection) : this.#machine.after(WATCH_MILLIS, () => this.#search())));
  }

  /** @param {(connection: Connection | null) => void} done receives null if no server has answered */
  #open(done) {
    const timeout = this.#roundTrip.allow(OPEN_MILLIS[Math.min(this.#openTimeouts, OPEN_MILLIS.length - 1)], OPEN_ROUND_TRIPS), start = performance.now();
    const opened = this.#actions.open(timeout).catch(() => null).then((connection) => {
      if (connection) this.#openTimeouts = 0;
      else if (performance.now() - start >= timeout / 2) this.#openTimeouts++;
      return connection;
    });
    this.#machine.when(opened, {done, obsolete: (connection) => connection?.socket.close()});
  }

  /**
   * Tries each server once immediately, and then backs off.
   * @param {number} attempts the servers that have been tried so far
   * @param {number} deadline
   * @param {Connection | null} replacement
   */
  #reconnect(attempts, deadline, replacement) {
    const {hostCount} = this.#actions;
    /** @param {number} tried */
    const retry = (tried) => {
      const round = Math.floor(tried / hostCount);
      this.#machine.after(Math.min(round ** 2 / 4, 5) * 1000 * (0.5 + Math.random()),
        () => (performance.now() < deadline ? this.#reconnect(tried, deadline, null) : this.#giveUp()));
    };
    /** @param {Connection | null} connection */
    const logIn = (connection) => (connection
      ? this.#machine.when(this.#actions.logIn(connection), {done: () => undefined, failed: (error) => (isPermanent(error) ? this.#giveUp(error) : retry(attempts + 1))})
      : retry(attempts + hostCount));
    if (replacement) logIn(replacement);
    else this.#open(logIn);
  }

  /** @param {unknown} [failure] */
  #giveUp(failure) {
    this.#machine.enter('closed');
    this.#actions.giveUp(failure);
  }
}
