// Decides when the page joins a call, asks whether the call has moved, joins again and gives up. The call carries the decisions out.
import {JoinError, REFUSALS} from './admission.js';
import {StateMachine} from './state-machine.js';
import {XmppError} from './xmpp.js';

/** The time after which an unanswered ping suggests a failure, and that after which a join is retried. */
const PING_TIMEOUT_MILLIS = 600, PING_ROUND_TRIPS = 2, JOIN_TIMEOUT_MILLIS = 5_000, JOIN_ROUND_TRIPS = 3;
const RETRY_MILLIS = 400, MOVE_CHECK_MILLIS = 750;
/** How long the page tries to enter a call, and to return to one. */
const ENTER_LIMIT_MILLIS = 30_000, REJOIN_LIMIT_MILLIS = 180_000;
/** The refusals that a retry cannot overcome. */
const PERMANENT_ERRORS = ['not-allowed', 'forbidden', 'gone', 'jid-malformed'];
/** The answers to a ping (XEP-0410) from a bridge that has restarted, and from the server to a guest whose call has ended. */
const NOT_JOINED_ERRORS = ['not-acceptable', 'not-allowed'];

/**
 * `renewing` obtains a ticket, `preparing` the relays, and `joining` the bridge's answer, which is also accepted if it comes late.
 * In `verifying`, the participant is still in the call, but a ping is overdue, and the server is asked where the call is.
 */
const TRANSITIONS = /** @type {const} */ ({
  outside: ['preparing', 'ended'],
  renewing: ['preparing', 'pausing', 'joined', 'ended'],
  preparing: ['joining', 'joined', 'ended'],
  joining: ['pausing', 'joined', 'ended'],
  pausing: ['renewing', 'joined', 'ended'],
  joined: ['joined', 'verifying', 'renewing', 'ended'],
  verifying: ['joined', 'renewing', 'preparing', 'ended'],
  ended: []});

/**
 * @typedef {import('./admission.js').Admission} Admission
 * @typedef {object} MembershipActions
 * @property {(proof: string) => Promise<Admission>} requestTicket
 * @property {() => Promise<void>} refreshRelays
 * @property {(again: boolean) => void} sendJoin
 * @property {() => Promise<unknown>} ping
 * @property {() => void} checkConnection
 * @property {() => boolean} hasMedia whether the media of any participant arrives
 * @property {() => void} renewed the admission is new, and may name another JID for the call
 * @property {() => void} interrupted the participant is no longer in the call, and is about to rejoin
 * @property {(failure: JoinError) => void} ended
 */

export class Membership {
  /** The bridge's proof that this participant has entered, which the server exchanges for a new ticket. */
  receipt = '';
  /** Counts the completed joins, so that late answers from an earlier stay are ignored. */
  stays = 0;
  #machine = new StateMachine(TRANSITIONS, 'outside');
  #roundTrip;
  #actions;
  #deadline = 0;

  /**
   * @param {Admission} admission without a ticket on a third-party bridge, which is neither pinged nor moved
   * @param {import('./round-trip.js').RoundTrip} roundTrip
   * @param {MembershipActions} actions
   */
  constructor(admission, roundTrip, actions) {
    this.admission = admission;
    this.#roundTrip = roundTrip;
    this.#actions = actions;
  }

  /** Whether the participant is in the call or in its waiting room. */
  get isJoined() {
    return this.#machine.is('joined', 'verifying');
  }

  get isJoining() {
    return this.#machine.is('joining');
  }

  start() {
    this.#deadline = performance.now() + ENTER_LIMIT_MILLIS;
    this.#prepare(false);
  }

  /** @param {string} receipt from the bridge's answer to the join */
  accepted(receipt) {
    this.#machine.enter('joined');
    this.receipt = receipt;
    this.stays++;
  }

  /** @param {string} condition the error with which the bridge has answered the join */
  refused(condition) {
    this.#failed(new XmppError(condition), () => this.#pause());
  }

  /** Joins again, on whichever bridge hosts the call now. */
  rejoin() {
    if (!this.isJoined) return;
    this.#deadline = performance.now() + REJOIN_LIMIT_MILLIS;
    this.#renew();
    this.#actions.interrupted();
  }

  /** Asks the bridge whether the participant is still in the call. */
  ping() {
    if (!this.isJoined || !this.admission.ticket) return;
    const {stays} = this;
    const late = setTimeout(() => {
      this.#actions.checkConnection();
      if (stays !== this.stays || !this.#machine.is('joined')) return;
      this.#deadline = performance.now() + REJOIN_LIMIT_MILLIS;
      this.#machine.enter('verifying');
      this.#verify();
    }, this.#roundTrip.allow(PING_TIMEOUT_MILLIS, PING_ROUND_TRIPS));
    this.#actions.ping().then(() => clearTimeout(late), (failure) => {
      if (stays === this.stays && failure instanceof XmppError && NOT_JOINED_ERRORS.includes(failure.condition)) this.rejoin();
    });
  }

  /** @param {JoinError} [failure] absent if the participant leaves */
  end(failure) {
    if (this.#machine.is('ended')) return;
    this.#machine.enter('ended');
    if (failure) this.#actions.ended(failure);
  }

  #requestTicket() {
    return this.#actions.requestTicket(this.receipt || this.admission.ticket);
  }

  /** A bridge that was only slow keeps the call, and the media continues. */
  #verify() {
    this.#machine.when(this.#requestTicket(), {
      done: (next) => (next.instance === this.admission.instance ? this.#machine.enter('joined') : this.#adopt(next)),
      failed: (failure) => this.#ticketRefused(failure, () => this.#machine.after(RETRY_MILLIS, () => this.#verify()))});
  }

  #renew() {
    this.#machine.enter('renewing');
    if (!this.admission.ticket) return this.#prepare(true);
    this.#machine.when(this.#requestTicket(), {done: (next) => this.#adopt(next), failed: (failure) => this.#ticketRefused(failure, () => this.#pause())});
  }

  /** @param {Admission} next */
  #adopt(next) {
    this.admission = next;
    this.#prepare(true);
    this.#actions.renewed();
  }

  /** @param {boolean} again */
  #prepare(again) {
    this.#machine.enter('preparing');
    this.#machine.when(this.#actions.refreshRelays(), {done: () => {
      this.#machine.enter('joining');
      this.#machine.after(this.#roundTrip.allow(JOIN_TIMEOUT_MILLIS, JOIN_ROUND_TRIPS), () => this.#failed(null, () => this.#pause()));
      if (this.admission.ticket) this.#watchForMove();
      this.#actions.sendJoin(again);
    }});
  }

  /** A bridge that is cut off never answers, and the server moves the call sooner than the join times out. */
  #watchForMove() {
    this.#machine.after(this.#roundTrip.allow(MOVE_CHECK_MILLIS, 1), () => {
      this.#watchForMove();
      this.#machine.when(this.#requestTicket(), {done: (next) => next.instance !== this.admission.instance && this.#pause()});
    });
  }

  #pause() {
    this.#machine.enter('pausing');
    this.#machine.after(RETRY_MILLIS, () => this.#renew());
  }

  /**
   * @param {unknown} failure
   * @param {() => void} retry
   */
  #ticketRefused(failure, retry) {
    if (failure instanceof XmppError && failure.condition === 'not-authorized') this.end(new JoinError(this.receipt ? 'revoked' : 'bridge'));
    else this.#failed(failure, retry);
  }

  /**
   * @param {unknown} failure
   * @param {() => void} retry
   */
  #failed(failure, retry) {
    const condition = failure instanceof XmppError ? failure.condition : '';
    // After resource-constraint, an admitted participant retries, and a newcomer gets the error.
    if (PERMANENT_ERRORS.includes(condition) || (condition === 'resource-constraint' && !this.receipt)) this.end(new JoinError(REFUSALS[condition]));
    // Media between participants may still flow, so the page keeps trying for as long as it does.
    else if (performance.now() > this.#deadline && !this.#actions.hasMedia()) this.end(new JoinError(this.stays ? 'service' : 'bridge'));
    else retry();
  }
}
