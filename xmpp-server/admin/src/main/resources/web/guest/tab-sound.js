// Gives the sound of a call to one tab of the browser. A second tab in the same call would play the user's own voice.

/** Emits `change`. The tab that holds a Web Lock plays the sound, and only its microphone can be on. */
export class TabSound extends EventTarget {
  /** Whether this tab has the sound. It does if the browser has no locks. */
  isHere = true;
  #own;
  #name = '';
  #end = new AbortController();
  /** Cancels the wait for another tab to leave. */
  #queued = new AbortController();

  /** @param {import('./local-media.js').LocalMedia} own */
  constructor(own) {
    super();
    this.#own = own;
  }

  /**
   * Resolves when it is known whether another tab has the sound.
   * @param {string} call the call's JID, whose local part stays the same when the call moves
   */
  async claim(call) {
    if (!navigator.locks) return;
    this.#name = `trestle.sound.${call.split('@')[0]}`;
    await this.#request({ifAvailable: true});
    this.#own.addEventListener('change', () => this.#own.isOn('audio') && this.take(), {signal: this.#end.signal});
  }

  /** Takes the sound from the other tab. */
  take() {
    if (this.isHere) return;
    this.#queued.abort();
    this.#setHere(true);
    this.#request({steal: true});
  }

  release() {
    this.#end.abort();
    this.#queued.abort();
  }

  /**
   * @param {LockOptions} options
   * @returns {Promise<void>}
   */
  #request(options) {
    const {signal} = this.#end;
    return new Promise((decided) => {
      let isHeld = false;
      navigator.locks.request(this.#name, options, async (lock) => {
        decided();
        if (signal.aborted) return;
        if (!lock) return this.#wait();
        isHeld = true;
        this.#setHere(true);
        await new Promise((resolve) => signal.addEventListener('abort', resolve));
      }).catch(() => {
        decided();
        if (isHeld && !signal.aborted) this.#wait(); // Another tab has taken the sound.
      });
    });
  }

  #wait() {
    this.#own.setOn('audio', false);
    this.#setHere(false);
    this.#queued = new AbortController();
    this.#request({signal: this.#queued.signal});
  }

  /** @param {boolean} here */
  #setHere(here) {
    this.isHere = here;
    this.dispatchEvent(new Event('change'));
  }
}
