// A call on a third-party bridge whose machine loses power, for BridgeHandoverIT. Usage: node bridge-handover.mjs PAGE PAGE PAGE. Ann's
// page is on the failing machine. She is muted, so the only voice that Ben can hear is that of the newcomer, Cy.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { Participant } from "./participant.mjs";
import { request } from "./recovery.mjs";
import { until } from "./wait.mjs";

const LIMIT_MILLIS = 15_000;
/** The cluster withholds departures for this long, so a wrong one would arrive only then. */
const HANDOVER_MILLIS = 30_000;
const people = await Promise.all(["Ann", "Ben", "Cy"].map((name) => Participant.start(name, "chromium")));
const [ann, ben, cy] = people;
/** The unavailable presence that any page has sent or received. @type {string[]} */
const departures = [];

/** @param {{payload: string | Buffer}} frame */
function noteDeparture({ payload }) {
  if (/<presence [^>]*type=.unavailable/.test(String(payload))) departures.push(String(payload));
}

/** @param {Participant} person */
const join = (person) => person.submit({ id: "1000", passcode: "2468", name: person.name });

try {
  for (const [index, person] of people.entries()) {
    person.page.on("websocket", (socket) => socket.on("framesent", noteDeparture).on("framereceived", noteDeparture));
    await person.page.goto(process.argv[2 + index]);
    await person.press("Camera");
  }
  await join(ann);
  await join(ben);
  await Promise.all([ann.hears(), ben.hears()]);
  await ann.press("Microphone");
  await ben.hearsNothing();
  console.log("OK in a call");

  const start = await request("CUT THE POWER");
  await join(cy);
  await until("Ben hears Cy", async () => {
    if ((await cy.text()).includes("Try again")) await sleep(500).then(() => cy.press("Try again"));
    return ben.speaker.heardAt > start;
  });
  const millis = Date.now() - start;
  console.log(`measured: a newcomer was heard ${millis} ms after the loss of power`);
  console.log(millis <= LIMIT_MILLIS ? "OK a newcomer is heard" : `FAILED the newcomer was heard only after ${millis} ms`);

  await sleep(HANDOVER_MILLIS);
  for (const person of people) {
    await person.hears();
    for (const other of people.filter((each) => each !== person)) await person.reads(other.name, ".tile");
  }
  assert.deepEqual([...departures, ...people.flatMap((person) => person.errors)], []);
  console.log("OK nobody has left");

  await ben.press("Leave");
  await until("a real departure is noticed", () => departures.length > 0);
  await cy.hearsNothing();
  await ann.hears();
  console.log("OK both hear the newcomer");
} catch (failure) {
  console.log(`FAILED ${failure}; the pages show: ${await Promise.all(people.map((person) => person.text()))}`.replace(/\n/g, " "));
} finally {
  await Promise.all(people.map((person) => person.close()));
  process.stdin.destroy();
}
