// The base of the page's state machines. Nothing here touches the page or the network.

/**
 * A state with the timers and the pending results that belong to it. Every transition cancels both, so a late answer or an old
 * timer never acts on a newer state.
 * @template {string} State
 */
export class StateMachine {
  #transitions;
  #state;
  #visits = 0;
  /** @type {Set<number>} */
  #timers = new Set();

  /**
   * @param {Record<State, readonly NoInfer<State>[]>} transitions the states that may follow each state
   * @param {NoInfer<State>} initial
   */
  constructor(transitions, initial) {
    this.#transitions = transitions;
    this.#state = initial;
  }

  /** @param {...State} states */
  is(...states) {
    return states.includes(this.#state);
  }

  /** @param {State} state */
  enter(state) {
    if (!this.#transitions[this.#state].includes(state)) throw new Error(`the state ${state} cannot follow ${this.#state}`);
    this.#state = state;
    this.#visits++;
    for (const timer of this.#timers) clearTimeout(timer);
    this.#timers.clear();
  }

  /**
   * @param {number} millis
   * @param {() => void} action
   */
  after(millis, action) {
    const timer = setTimeout(() => {
      this.#timers.delete(timer);
      action();
    }, millis);
    this.#timers.add(timer);
  }

  /**
   * @template T
   * @param {Promise<T>} result
   * @param {{done: (value: T) => void, failed?: (failure: unknown) => void, obsolete?: (value: T) => void}} handlers `obsolete`
   *     releases a value that has arrived after a transition
   */
  when(result, {done, failed, obsolete}) {
    const visit = this.#visits;
    result.then((value) => (visit === this.#visits ? done : obsolete)?.(value), (failure) => visit === this.#visits && failed?.(failure));
  }
}
