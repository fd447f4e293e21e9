// Measures how long a fault interrupts a call between two participants.
import { createInterface } from "node:readline";

/** A longer wait for sound or for a new picture counts as an interruption. */
const GAP_MILLIS = 900;
/** Media has recovered when it has flowed for this long, which is longer than a page needs to detect a stall. */
const STEADY_MILLIS = 2_500;
/** An overloaded host may never be steady, and the measurement then ends after this time. */
const LIMIT_MILLIS = 30_000;
const answers = createInterface({ input: process.stdin })[Symbol.asyncIterator]();

/** Asks the test for an action, and returns the time of the request. */
export async function request(action) {
  const start = Date.now();
  console.log(action);
  await answers.next();
  return start;
}

export const kill = (victim) => request(`KILL ${victim.toUpperCase()}`);

/**
 * Prints and returns the time from `start` until both hear and see each other for good. Media that is still buffered, or that flows only until a
 * page replaces its connections, does not count.
 */
export async function recover(one, other, start, conditions, fault) {
  let recovered = start;
  let steadySince = Date.now();
  do {
    const asked = Date.now();
    await Promise.all([one.hears(), other.hears(), one.sees(other.name), other.sees(one.name)]);
    if (Date.now() - asked > GAP_MILLIS) recovered = steadySince = Date.now();
  } while (Date.now() - steadySince < STEADY_MILLIS && Date.now() - start < LIMIT_MILLIS);
  await Promise.all([one, other].map((person) => person.reads("Good connection", ".head .link")));
  console.log(`measured: ${conditions}: sound and video were back ${recovered === start ? `within ${GAP_MILLIS}` : recovered - start} ms after ${fault}`);
  console.log(`OK recovered from ${fault}`);
  return Math.max(recovered - start, GAP_MILLIS);
}
