// What a call needs on phones and tablets.

export const isHandheld = () => matchMedia('(pointer: coarse)').matches;

/**
 * Keeps the screen on until the signal aborts, because a phone that locks itself stops the camera. The browser releases the lock
 * whenever the page is hidden, and may refuse it to save the battery.
 * @param {AbortSignal} signal
 */
export function keepScreenAwake(signal) {
  /** @type {WakeLockSentinel | null} */
  let held = null;
  const request = async () => {
    const lock = document.hidden ? null : await navigator.wakeLock?.request('screen').catch(() => null);
    held?.release();
    held = lock ?? null;
    if (signal.aborted) held?.release();
  };
  document.addEventListener('visibilitychange', request, {signal});
  signal.addEventListener('abort', () => held?.release());
  request();
}
