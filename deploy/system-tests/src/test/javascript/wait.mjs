import { setTimeout as sleep } from "node:timers/promises";

/** The timeout of one step in a call. It is long because test hosts can pause for seconds. */
export const STEP_MILLIS = Number(process.env.TRESTLE_STEP_MILLIS ?? 90_000);

/** Polls until the condition returns a true value, and returns that value. */
export async function until(what, condition) {
  for (const end = Date.now() + STEP_MILLIS; Date.now() < end; await sleep(100)) {
    const value = await condition();
    if (value) return value;
  }
  throw new Error(`timed out waiting until ${what}`);
}
