// Participants in browsers, for CallsIT. Usage: node calls.mjs FILE KILLS CALL SECRET PAGE PAGE PAGE [PICTURES]. FILE receives the
// media statistics around the node kills; CALL has the passcode 2468, the link secret SECRET and the owner ann; the pages are those
// of three nodes. The script prints "OK STEP" for each step that passed. A line in capitals asks the test for an action.
import { appendFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { launch, visitor } from "./chromium.mjs";
import { record } from "./record.mjs";

const [file, kills, call, secret, ...rest] = process.argv.slice(2);
const nodes = rest.slice(0, 3), pictures = rest[3];
const TIMEOUT = Number(process.env.TRESTLE_STEP_MILLIS ?? 90_000);
const answers = createInterface({ input: process.stdin })[Symbol.asyncIterator]();
const browser = await launch();
const errors = [];
const pages = [];

/** Opens a page with its own cookies. A credential replaces the relay password that the page receives. */
async function open(name, { credential = "", ...options } = {}) {
  const context = await visitor(browser, { viewport: { width: 800, height: 500 }, ...options });
  context.setDefaultTimeout(TIMEOUT);
  await context.addInitScript(record, credential);
  const page = await context.newPage();
  page.on("pageerror", (error) => errors.push(`${name}: ${error}`));
  page.on("console", (line) => line.text().includes("Content Security Policy") && errors.push(`${name}: ${line.text()}`));
  pages.push(page);
  return page;
}

const passed = (step) => console.log(`OK ${step}`);
const heading = (page, name) => page.getByRole("heading", { name }).waitFor();
const click = (page, name) => page.getByRole("button", { name }).first().click();
const statistics = (page) => page.evaluate(() => window.got());

async function request(action) {
  console.log(action);
  await answers.next();
}

/** Takes screenshots at desktop and phone width, if a directory was given. */
async function photograph(page, name) {
  if (!pictures) return;
  const size = page.viewportSize();
  for (const [device, width, height] of [["desktop", 1280, 760], ["phone", 375, 720]]) {
    await page.setViewportSize({ width, height });
    await page.screenshot({ path: `${pictures}/${name}-${device}.png` });
  }
  await page.setViewportSize(size);
}

/** Waits until the page decodes more video and audio than before. */
async function mediaFlows(page) {
  let before = await statistics(page);
  for (const end = Date.now() + TIMEOUT; Date.now() < end; await page.waitForTimeout(100)) {
    const now = await statistics(page);
    if (now.frames < before.frames || now.energy < before.energy) before = now; // The connections were replaced.
    if (now.frames > before.frames + 2 && now.energy > before.energy) return now;
  }
  throw new Error(`no media arrives: ${JSON.stringify([before, await statistics(page)])}`);
}

/** Fills in the form by element ID, so that it works in every language, and submits it with the keyboard. */
async function join(page, fields) {
  for (const [id, value] of Object.entries(fields)) await page.locator(`#${id}`).fill(value);
  await page.keyboard.press("Enter");
}

async function refusals() {
  const page = await open("Eve", { credential: "not the password" });
  await page.goto(`${nodes[1]}?relay`);
  await join(page, { id: call, name: "<b>Eve</b>" });
  const message = await page.locator("#name").evaluate((input) => input.validationMessage);
  if (!message.includes("angle brackets")) throw new Error(`markup in a name is answered with: ${message}`);
  for (const fields of [{ id: "no-such-call" }, { id: call, passcode: "1357" }]) {
    await join(page, { ...fields, name: "Eve" });
    await heading(page, "The call ID or passcode is incorrect");
    await page.getByText(/[2-9A-Z]{2}-[2-9A-Z]{4}/).waitFor();
    await click(page, "Back");
  }
  await click(page, "Sign in");
  await photograph(page, "form");
  await join(page, { user: "ann", password: "wrong" });
  await heading(page, "The user name or password is incorrect");
  await click(page, "Back");
  await click(page, "Join as a guest");
  await join(page, { passcode: "2468" });
  await heading(page, "The call was found, but the server refused the connection");
  await page.context().close();
  passed("refused");
}

/** On the smallest phones, the page is not wider than the screen and the labels of the controls are complete. */
async function fitsNarrowScreen(page) {
  const size = page.viewportSize();
  await page.setViewportSize({ width: 320, height: 600 });
  const cut = await page.locator(".controls .cut, html").evaluateAll((all) => all.filter((each) => each.scrollWidth > each.clientWidth).map((each) => each.textContent));
  if (cut.length) throw new Error(`cut off: ${cut}`);
  await page.setViewportSize(size);
}

async function meet() {
  const ann = await open("Ann"), ben = await open("Ben");
  await ann.goto(`${nodes[0]}/${call}?relay`);
  await click(ann, "Sign in");
  await join(ann, { name: "Ann Archer", user: "ann", password: "pässword of Ann" });
  await heading(ann, "Nobody else is here yet");
  await fitsNarrowScreen(ann);
  passed("joined");

  await ben.goto(`${nodes[1]}/${call}?relay&secret=${secret}`);
  await join(ben, { name: "Ben & 'Co'" });
  await ann.locator(".tile").getByText("Ben & 'Co'", { exact: true }).waitFor();
  const paths = [await mediaFlows(ann), await mediaFlows(ben)].flatMap((each) => each.ways);
  if (!paths.every((path) => path === "relay-relay")) throw new Error(`not only through relays: ${paths}`);
  passed("seen and heard");
  return [ann, ben];
}

async function say(from, to, text) {
  await join(from, { message: text });
  await to.getByRole("log").getByText(text, { exact: true }).waitFor();
}

async function chat(ann, ben) {
  for (const page of [ann, ben]) await click(page, "Chat");
  await say(ben, ann, "<img src=x onerror=alert(1)> stays text");
  await say(ann, ben, "Good. Shall we start with the release plan?");
  await photograph(ben, "chat");
  passed("chatted");
}

/** Returns a third participant, who joined through a link of the older product. */
async function moderate(ann, ben) {
  const cyd = await open("Cyd", { locale: "ar" });
  await cyd.goto(`${new URL(nodes[2]).origin}/invited.sf?id=${call}&secret=${secret}`);
  await photograph(cyd, "link-arabic");
  await join(cyd, { name: "Cyd" });
  await click(ann, "Participants");
  await click(ann, "Mute Cyd");
  await cyd.locator(".controls .audio[aria-pressed=false]").waitFor();
  await ben.locator(".tile", { hasText: "Cyd" }).getByText("microphone is off").waitFor();
  await click(ben, "Participants");
  if (await ben.getByRole("button", { name: /Mute|More for|Lock|End for all/ }).count()) throw new Error("a guest is offered moderation");
  await click(ben, "Chat");
  passed("muted");

  await click(ann, "Lock the call");
  await ben.getByText("Locked").waitFor();
  await photograph(ann, "people");
  await cyd.locator(".toggle").first().click();
  await photograph(cyd, "people-arabic");
  await click(ann, "Chat");
  const late = await open("Dan");
  await late.goto(`${nodes[1]}/${call}?secret=${secret}`);
  await join(late, { name: "Dan" });
  await heading(late, "The call is locked");
  await late.context().close();
  passed("locked");
  return cyd;
}

/** Every page must replace its connections and decode video again, and a message sent during the failure must arrive once. */
async function surviveBridge(action, everyone) {
  const [ann, ben] = everyone;
  for (const page of everyone) await page.evaluate(() => window.seen.splice(0));
  await request(action);
  const start = Date.now();
  await join(ben, { message: action });
  await Promise.all(everyone.map(async (page) => {
    const connections = (count) => window.seen.filter(([, what]) => what === "session").length >= count;
    await page.waitForFunction(connections, everyone.length - 1, { polling: 100 });
    await page.locator(".head .link.good").waitFor({ state: "attached" });
    await mediaFlows(page);
  }));
  console.log(`measured: ${everyone.length} participants have new media ${Date.now() - start} ms after ${action}`);
  await say(ben, ann, `after ${action.toLowerCase()}`.replace(/ /g, "-"));
  const copies = await ann.getByRole("log").getByText(action, { exact: true }).count();
  if (copies !== 1) throw new Error(`a message sent during the failure arrived ${copies} times`);
  for (const page of everyone) {
    if (await page.evaluate(() => window.seen.some(([, what]) => what === "left"))) throw new Error("a tile disappeared");
  }
}

async function remove(ann, ben, cyd) {
  await click(ann, "Participants");
  await click(ann, "More for Cyd");
  await click(ann, "Remove Cyd");
  await ann.getByRole("dialog").getByRole("button", { name: "Remove" }).click();
  await heading(cyd, "تمت إزالتك من المكالمة");
  for (const page of [ann, ben]) await page.locator(".tile", { hasText: "Cyd" }).waitFor({ state: "detached" });
  await cyd.context().close();
  passed("removed");
}

async function surviveNode(ann, ben, node) {
  const microphone = ann.getByRole("button", { name: "Microphone" }), off = ben.locator(".tile").getByText("microphone is off");
  await request(`KILL ${node}`);
  // The microphone state travels through the nodes and the bridge.
  await microphone.click();
  await off.waitFor();
  await microphone.click();
  await off.waitFor({ state: "detached" });
  await Promise.all([mediaFlows(ann), mediaFlows(ben)]);
  for (const [name, page] of [["Ann", ann], ["Ben", ben]]) {
    const seen = await page.evaluate(() => window.seen.splice(0));
    appendFileSync(file, seen.map(([at, ...what]) => `${Math.round(at)} ${name} ${what.join(" ")}\n`).join(""));
  }
}

try {
  await refusals();
  const [ann, ben] = await meet();
  await chat(ann, ben);
  const cyd = await moderate(ann, ben);
  await surviveBridge("KILL THE HOST", [ann, ben, cyd]);
  passed("moved to the other bridge");
  await surviveBridge("RESTART THE LAST BRIDGE", [ann, ben, cyd]);
  passed("survived a restart of the bridge");
  await remove(ann, ben, cyd);

  for (const page of [ann, ben]) await page.evaluate(() => window.seen.splice(0));
  await Promise.all([mediaFlows(ann), mediaFlows(ben)]);
  for (let kill = 0; kill < Number(kills); kill++) {
    if (kill) await request(`START ${((kill - 1) % nodes.length) + 1}`);
    await surviveNode(ann, ben, (kill % nodes.length) + 1);
  }
  passed("survived the loss of a node");

  await ben.close({ runBeforeUnload: true }); // This lets the page announce its departure, as when a user closes the tab.
  await heading(ann, "Nobody else is here yet");
  passed("left");
  await request("END");
  await heading(ann, "The call has ended");
  passed("ended");
  if (errors.length) throw new Error(errors.join("; "));
} catch (failure) {
  console.log(`FAILED ${String(failure).replace(/\n/g, " ")}; ${errors.join("; ")}`);
  for (const page of pages) console.log("a page shows:", await page.locator("body").innerText().catch(() => "nothing"));
  process.exitCode = 1;
} finally {
  await browser.close();
  process.stdin.destroy();
}
