// The features of an ordinary meeting, for PerceivedCallsIT. Usage: node meeting.mjs LINK [PICTURES]. LINK leads to the space
// "Planning; Q1" of ann, with the call ID 2000, the passcode 2468, a waiting room and a logo. Every state of the pages is checked with
// axe-core at desktop and phone width. The script prints "OK STEP" for each step that passed.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import axe from "axe-core";
import ICAL from "ical.js";
import jsQR from "jsqr";
import { drawPerson } from "./drawn-camera.mjs";
import { Participant } from "./participant.mjs";
import { until } from "./wait.mjs";

const [link, pictures] = process.argv.slice(2);
const people = await Promise.all(["Ann Archer", "Ben Okafor", "Cyd Lin"].map((name) => Participant.start(name, "chromium")));
const [ann, ben, cyd] = people;
const passed = (step) => console.log(`OK ${step}`);
const heading = ({ page }, name) => page.getByRole("heading", { name }).waitFor();
const announces = (person, text) => person.reads(text, "[aria-live]");
const tile = ({ page }, text) => page.locator(".tile", { has: page.getByText(text, { exact: true }) });

/** Checks the present state for accessibility and for its width, and takes screenshots if a directory was given. */
async function inspect({ page }, name) {
  const size = page.viewportSize();
  for (const [device, width, height, colorScheme] of [["desktop", 1280, 760, "light"], ["phone", 375, 720, "dark"]]) {
    await page.setViewportSize({ width, height });
    await page.emulateMedia({ colorScheme, reducedMotion: "reduce" });
    await page.evaluate(`window.axe || (0, eval)(${JSON.stringify(axe.source)}); new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))`);
    if (pictures) await page.waitForTimeout(700).then(() => page.screenshot({ path: `${pictures}/${name}-${device}.png` }));
    const { violations } = await page.evaluate(() => window.axe.run({ resultTypes: ["violations"], preload: false }));
    const findings = violations.flatMap(({ id, nodes }) => nodes.map(({ target }) => `${id} at ${target}`));
    if (await page.evaluate(() => document.documentElement.scrollWidth > innerWidth)) findings.push("it is wider than the screen");
    if (findings.length) console.log(`FAILED ${name} on a ${device}: ${findings.join("; ")}`);
  }
  await page.setViewportSize(size);
}

async function explainDevices() {
  const { page } = cyd;
  await page.addInitScript(() => {
    const ask = MediaDevices.prototype.getUserMedia;
    // Chromium cannot refuse a permission and grant it later without a user interface.
    MediaDevices.prototype.getUserMedia = function (wanted) {
      return sessionStorage.allowed ? ask.call(this, wanted) : Promise.reject(new DOMException("", "NotAllowedError"));
    };
  });
  await page.goto(link.replace("secret=", "secret=x"));
  await heading(cyd, "This link is not valid");
  await inspect(cyd, "bad-link");
  await cyd.press("Back");
  await inspect(cyd, "call-id");
  await page.goto(link);
  await heading(cyd, "Planning; Q1");
  await until("the logo is shown", () => page.locator(".brand img").evaluate((image) => image.naturalWidth));
  for (const device of ["camera", "microphone"]) await heading(cyd, `Your browser blocks the ${device}`);
  await inspect(cyd, "denied");
  await page.evaluate(() => { sessionStorage.allowed = true; });
  await cyd.press("Camera");
  await page.locator(".mirror video").waitFor();
  await cyd.hearsNothing();
  await Promise.all([cyd.hears(), cyd.press("Test the speaker")]);
  passed("devices explained");
}

async function waitingRoom() {
  await Promise.all([ann.page.goto(`${link}&user=ann`), ben.page.goto(link)]);
  await ben.page.locator("#name").fill(ben.name);
  await inspect(ben, "form");
  await ben.submit();
  await heading(ben, "You are in the waiting room");
  await inspect(ben, "waiting");
  await Promise.all([ann.hears(), ann.submit({ name: ann.name, password: "password of Ann" })]); // The alert is the only sound.
  await ann.reads("Ben Okafor wants to join\nGuest", ".over");
  assert.equal(await ann.page.title(), "(1) Ben Okafor wants to join · Planning; Q1 · Trestle");
  await cyd.submit();
  await announces(ann, "Cyd Lin wants to join");
  await inspect(ann, "guests-wait");
  await Promise.all([ann.hearsNothing(), ben.hearsNothing()]);
  await ann.press("Admit Ben");
  await announces(ann, "Ben Okafor has joined");
  await Promise.all([ann.hears(), ben.hears(), ann.sees(ben.name)]);
  await ann.press("Refuse Cyd");
  await heading(cyd, "You were not admitted");
  await inspect(cyd, "refused");
  passed("admitted and refused");
}

async function invite() {
  const { page } = ben;
  // This revokes every permission that is not listed.
  await page.context().grantPermissions(["clipboard-read", "clipboard-write", "camera", "microphone"]);
  await ben.press("Invite");
  await page.getByRole("dialog").waitFor();
  await inspect(ben, "invitation");
  await ben.press("Copy the invitation");
  await ben.reads("Copied");
  const text = await page.evaluate(() => navigator.clipboard.readText());
  for (const part of ["Planning; Q1", link, "Call ID: 2000", "Passcode: 2468"]) assert.ok(text.includes(part), text);
  const photo = await page.getByRole("img", { name: "QR code" }).screenshot();
  const { data, width, height } = await page.evaluate(async (bytes) => {
    const image = await createImageBitmap(new Blob([Uint8Array.from(bytes)])), pen = new OffscreenCanvas(image.width, image.height).getContext("2d");
    pen.drawImage(image, 0, 0);
    return { data: [...pen.getImageData(0, 0, image.width, image.height).data], width: image.width, height: image.height };
  }, [...photo]);
  assert.equal(jsQR(Uint8ClampedArray.from(data), width, height)?.data, link);
  await page.getByLabel("Start").fill("2027-01-04T09:30");
  const [download] = await Promise.all([page.waitForEvent("download"), ben.press("Save a calendar file")]);
  const event = new ICAL.Event(new ICAL.Component(ICAL.parse(readFileSync(await download.path(), "utf8"))).getFirstSubcomponent("vevent"));
  assert.deepEqual([event.summary, event.location, event.startDate.toJSDate()], ["Planning; Q1", link, new Date("2027-01-04T09:30")]);
  await ben.press("Done");
  passed("invited");
}

/** Ben becomes a moderator, and admits Cyd to a call that he then locks. Everybody stays in it across a reload. */
async function moderateAndReload() {
  await ann.press("Participants");
  await ann.press("More for Ben");
  await ann.press("Make moderator: Ben");
  await ben.reads("You are now a moderator.");
  await cyd.press("Back");
  await cyd.submit({});
  await ben.press("Admit Cyd");
  await ann.sees(cyd.name);
  await ann.press("Lock the call");
  await cyd.reads("Locked");
  await ben.press("Microphone");
  await ben.press("Devices");
  const microphone = await ben.page.locator("#microphones").selectOption({ index: 2 });
  await inspect(ben, "devices");
  for (const person of people) {
    await person.page.reload();
    await Promise.all(people.filter((other) => other !== person).map((other) => person.sees(other.name)));
  }
  assert.ok(!await ann.page.evaluate(() => JSON.stringify([sessionStorage, localStorage]).includes("password of Ann")));
  await Promise.all([ben.hears(), ann.hearsNothing()]);
  await ben.press("Devices");
  await until("Ben has the same microphone", async () => await ben.page.locator("#microphones").inputValue() === microphone[0]);
  await ben.press("Done");
  await ben.reads("Your microphone is off, so nobody hears you.");
  passed("kept across a reload");
}

async function useKeyboard() {
  for (const state of [true, false]) await ben.press("Microphone").then(() => ben.reads("", `.controls .audio[aria-pressed=${state}]`));
  await ben.page.keyboard.down(" ");
  await ann.hears();
  await ben.page.keyboard.up(" ");
  await ann.hearsNothing();
  await cyd.page.keyboard.press("r");
  await ann.reads("Cyd Lin has raised a hand");
  await ben.page.keyboard.press("r");
  await ann.page.keyboard.press("p");
  await tile(ann, ben.name).locator(".raised", { hasText: "2" }).waitFor();
  assert.deepEqual(await ann.page.locator(".people bdi").allInnerTexts(), [cyd.name, ben.name, ann.name]);
  await inspect(ann, "participants");
  await ann.press("More for Cyd");
  await ann.press("Remove Cyd");
  await inspect(ann, "remove");
  await ann.press("Cancel");
  await ann.press("Close");
  await ben.page.keyboard.press("p");
  await ben.press("More for Cyd");
  await ben.press("Lower hand of Cyd");
  await cyd.page.locator(".controls .hand[aria-pressed=false]").waitFor();
  await tile(ann, ben.name).locator(".raised", { hasText: "1" }).waitFor();
  passed("raised hands");

  await ben.page.keyboard.press("c");
  await ben.page.keyboard.type("My draft: https://example.com/plan?v=2.");
  await ben.press("Send");
  await ben.page.keyboard.type("move on");
  await announces(ann, "Ben Okafor writes: My draft: https://example.com/plan?v=2.");
  assert.equal(await ben.page.locator("#message").inputValue(), "move on"); // Typing triggers no shortcut.
  await ann.press("Chat");
  assert.equal(await ann.page.getByRole("log").getByRole("link").getAttribute("href"), "https://example.com/plan?v=2");
  await ann.page.reload();
  await ann.press("Chat");
  await ann.reads("My draft", ".messages");
  await inspect(ann, "chat");
  await ann.press("Close");
  await ben.press("Close");
  passed("chatted");
}

async function present() {
  await ben.press("Screen");
  await announces(ann, "Ben Okafor is sharing a screen");
  await Promise.all([ann.sees("Screen of Ben Okafor"), ann.sees(ben.name), ann.hears()]);
  await ann.page.locator(".featured", { hasText: "Screen of Ben" }).waitFor();
  await inspect(ann, "screen");
  await inspect(ben, "sharing");
  await ann.press("Pin Cyd");
  await ann.page.locator(".featured", { hasText: "Cyd" }).waitFor();
  await ann.press("Pin Cyd");
  await ann.press("Full screen: Screen of Ben");
  await ann.page.locator(".tile:fullscreen", { hasText: "Screen of Ben" }).waitFor();
  await ann.sees("Screen of Ben Okafor");
  await ann.press("Full screen: Screen of Ben");
  passed("presented");
}

async function leave() {
  await cyd.press("Leave");
  await announces(ann, "Cyd Lin has left");
  await heading(cyd, "You have left the call");
  await inspect(cyd, "left");
  await cyd.submit({});
  await heading(cyd, "The call is locked");
  await inspect(cyd, "locked");
  await ben.press("Leave");
  await heading(ann, "Nobody else is here yet");
  await inspect(ann, "alone");
  passed("left for good");
}

async function admitAndMuteAll() {
  await ann.press("Participants");
  await ann.press("Unlock the call");
  await ann.press("Devices");
  await ann.page.getByLabel("Alert me").uncheck();
  await ann.press("Done");
  await ann.hearsNothing();
  const { heardAt } = ann.speaker;
  await Promise.all([ben.submit({}), cyd.press("Try again")]);
  await ann.reads("Admit all (2)");
  await ann.hearsNothing();
  assert.deepEqual([ann.speaker.heardAt, await ann.page.title()], [heardAt, "Planning; Q1 · Trestle"]);
  await ann.press("Admit all");
  await ben.press("Microphone");
  await Promise.all([ann.sees(ben.name), ann.sees(cyd.name), ann.hears()]);
  await ann.reads("", '[aria-label="Mute Ben Okafor"]');
  await ann.press("Mute all");
  for (const person of [ben, cyd]) await person.reads("", ".controls .audio[aria-pressed=false]");
  await Promise.all([ann.hearsNothing(), ben.hears()]);
  passed("admitted and muted everybody");
}

/** Both tabs share one loudspeaker, and only Ann speaks. The second tab needs no password. */
async function useSecondTab() {
  const tab = Object.assign(new Participant(), ann, { page: await ann.page.context().newPage() });
  await tab.page.goto(link);
  await tab.reads("Signed in as ann@");
  await inspect(tab, "signed-in");
  await tab.submit();
  await tab.reads("You are in this call in another tab too");
  await tab.sees(ann.name);
  await Promise.all([ann.hearsNothing(), ben.hears()]);
  await inspect(tab, "second-tab");
  await tab.press("Microphone");
  await ann.reads("You are in this call in another tab too");
  await Promise.all([ann.hearsNothing(), ben.hears()]);
  await tab.press("Leave");
  await tab.page.close();
  await ann.page.getByText("another tab too").waitFor({ state: "hidden" });
  await ann.page.reload();
  await ann.sees(ben.name);
  passed("used a second tab");
}

async function handOverAndEnd() {
  await ann.press("Leave");
  await ann.page.getByLabel("Who moderates").selectOption({ label: "Cyd Lin (Guest)" });
  await ann.press("Leave");
  await cyd.reads("You are now a moderator.");
  await cyd.press("Participants");
  await cyd.press("End for all");
  await cyd.reads("End the call for everyone?");
  await cyd.press("End for all");
  for (const person of [ben, cyd]) await heading(person, "The call has ended");
  passed("handed over and ended");
}

try {
  if (pictures) await Promise.all(people.map(({ page }, index) => page.addInitScript(drawPerson, index)));
  for (const step of [explainDevices, waitingRoom, invite, moderateAndReload, useKeyboard, present, leave, admitAndMuteAll, useSecondTab, handOverAndEnd]) await step();
  for (const error of people.flatMap(({ errors }) => errors)) console.log(`FAILED ${error}`);
} catch (failure) {
  console.log(`FAILED ${failure.stack}; ${people.flatMap(({ errors }) => errors)}`.replace(/\n/g, " "));
  for (const person of people) console.log(`${person.name} reads:`, JSON.stringify(await person.text()));
} finally {
  await Promise.all(people.map((person) => person.close()));
}
