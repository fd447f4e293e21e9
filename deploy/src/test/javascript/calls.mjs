// Guests at browsers, one line of output for each thing that came true. Usage: node calls.mjs FILE KILLS CALL PAGE PAGE PAGE: what
// the browsers got goes to FILE, a call without a passcode, the pages of three nodes. It says "KILL 1" when the first node is to be
// killed, "START 1" when it is to serve again, and waits for a line each time.
import { appendFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { launch, LIMIT, visitor } from "./chromium.mjs";
import { record } from "./record.mjs";

const [file, kills, call, ...nodes] = process.argv.slice(2);
const done = createInterface({ input: process.stdin })[Symbol.asyncIterator]();
const browser = await launch();
const mistakes = [];
const pages = [];

/** Somebody with a browser of his own; a password for the relays takes the place of the one that the page was given. */
async function guest(name, credential = "") {
  const context = await visitor(browser, { viewport: { width: 640, height: 480 } });
  await context.addInitScript(record, credential);
  const page = await context.newPage();
  page.on("pageerror", (error) => mistakes.push(`${name}: ${error}`));
  page.on("console", (line) => line.text().includes("Content Security Policy") && mistakes.push(`${name}: ${line.text()}`));
  pages.push(page);
  return page;
}

const tell = (what) => console.log(`OK ${what}`);

const got = (page) => page.evaluate(() => window.got());

/** Waits until more is seen and heard than before. */
async function flows(page) {
  const before = await got(page);
  for (const end = Date.now() + LIMIT; Date.now() < end; await page.waitForTimeout(200)) {
    const now = await got(page);
    if (now.frames > before.frames + 5 && now.energy > before.energy) return now;
  }
  throw new Error(`nothing more is seen and heard: ${JSON.stringify([before, await got(page)])}`);
}

const title = (page, words) => page.getByRole("heading", { name: words }).waitFor();

/** Only the keyboard is used to get in. */
async function join(page, id, name) {
  await page.getByLabel("Call ID").waitFor();
  if (!(await page.getByLabel("Call ID").inputValue())) {
    await page.keyboard.type(id);
    await page.keyboard.press("Tab");
  }
  await page.keyboard.type(name);
  await page.keyboard.press("Enter");
}

/** What stands in the way is said, and the operator can find it. */
async function refused() {
  const page = await guest("Eve", "not the password");
  await page.goto(nodes[1]);
  await join(page, "no-such-call", "Eve");
  await title(page, "The call ID or passcode is incorrect");
  await page.getByText(/[2-9A-Z]{2}-[2-9A-Z]{4}/).waitFor();
  await page.goto(`${nodes[1]}/${call}?relay`);
  await join(page, call, "Eve");
  await title(page, "The call was found, but the server refused the connection");
  await page.context().close();
  tell("refused");
}

/** On the smallest telephones the words below the switches are whole. */
async function narrow(page) {
  const size = page.viewportSize();
  await page.setViewportSize({ width: 320, height: 600 });
  const cut = await page.locator(".controls .cut").evaluateAll((all) => all.filter((each) => each.scrollWidth > each.clientWidth).map((each) => each.textContent));
  if (cut.length) throw new Error(`cut off: ${cut}`);
  await page.setViewportSize(size);
}

async function meet() {
  const ann = await guest("Ann"), ben = await guest("Ben");
  await ann.goto(`${nodes[0]}?relay`);
  await join(ann, call, "Ann");
  await title(ann, "Nobody else is here yet");
  await narrow(ann);
  tell("joined");

  await ben.goto(`${nodes[1]}/${call}?relay`);
  await join(ben, call, "<b>Ben</b>");
  await ann.getByText("<b>Ben</b>", { exact: true }).waitFor();
  for (const page of [ann, ben]) await page.evaluate(() => window.seen.splice(0)); // how they came
  const ways = [await flows(ann), await flows(ben)].flatMap((each) => each.ways);
  if (!ways.every((way) => way === "relay-relay")) throw new Error(`not by relays alone: ${ways}`);
  tell("seen and heard");

  for (let kill = 0; kill < Number(kills); kill++) {
    if (kill) await ask(`START ${((kill - 1) % nodes.length) + 1}`);
    await survive(ann, ben, (kill % nodes.length) + 1);
  }
  tell("gone on");

  const closed = Date.now();
  await ben.close({ runBeforeUnload: true }); // as people do, with a last word of the page
  await title(ann, "Nobody else is here yet");
  console.log(`measured: who closes the page is gone after ${Date.now() - closed} ms`);
  tell("left");
}

/** Asks for what only the test can do. */
async function ask(what) {
  console.log(what);
  await done.next();
}

async function survive(ann, ben, node) {
  const microphone = ann.getByRole("button", { name: "Microphone" }), off = ben.getByText("microphone is off");
  await ask(`KILL ${node}`);
  // What she says of herself goes by the servers.
  await microphone.click();
  await off.waitFor();
  await microphone.click();
  await off.waitFor({ state: "detached" });
  await Promise.all([flows(ann), flows(ben)]);
  for (const [name, page] of [["Ann", ann], ["Ben", ben]]) {
    const seen = await page.evaluate(() => window.seen.splice(0));
    appendFileSync(file, seen.map(([at, ...what]) => `${Math.round(at)} ${name} ${what.join(" ")}\n`).join(""));
  }
}

try {
  await refused();
  await meet();
  if (mistakes.length) throw new Error(mistakes.join("; "));
} catch (failed) {
  console.log(`FAILED ${failed}; ${mistakes.join("; ")}`);
  for (const page of pages) console.log("a page says:", await page.locator("body").innerText().catch(() => "nothing"));
  process.exitCode = 1;
} finally {
  await browser.close();
  process.stdin.destroy();
}
