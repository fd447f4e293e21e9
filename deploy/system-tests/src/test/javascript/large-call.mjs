// A call through Janus, for LargeCallIT. Usage: node large-call.mjs PARTICIPANTS CALL PAGE PAGE PAGE [PICTURES]. The space CALL
// belongs to ann; the pages are those of three nodes. The script prints "OK STEP" for each step that passed. A line in capitals
// asks the test for an action.
import { createInterface } from "node:readline";
import { launch, visitor } from "./chromium.mjs";
import { observe } from "./observe.mjs";
import { watchRelay } from "./relay-address.mjs";
import { until as poll } from "./wait.mjs";

const [count, call, ...rest] = process.argv.slice(2);
const nodes = rest.slice(0, 3), pictures = rest[3];
const NAMES = ["Ann", "Ben", "Cyd", "Dana Delacroix-Fontaine", "Eli", "Fay", "Gus", "Hana", "Ivo", "Jun", "Kai", "Lena"];
const TIMEOUT = Number(process.env.TRESTLE_STEP_MILLIS ?? 90_000);
/** Only the first pages decode media. Two cores cannot decode the 132 videos of twelve participants. */
const WATCHED_PAGES = 3;
const SMALL_WINDOW = { width: 420, height: 320 }, LARGE_WINDOW = { width: 1100, height: 700 };
/** Ben's camera is the smallest that a browser encodes in two layers. The others send a single one. */
const SIMULCAST_CAMERA = { width: 480, height: 270 }, TINY_CAMERA = { width: 96, height: 72 };
/** Video counts as recovered if it still plays this long after a kill, which is longer than a page needs to detect a stall. */
const SETTLE_MILLIS = 2_500;
const answers = createInterface({ input: process.stdin })[Symbol.asyncIterator]();
const browser = await launch();
const errors = [];
const pages = [];

const watched = () => pages.slice(0, WATCHED_PAGES);
const passed = (step) => console.log(`OK ${step}`);
const click = (page, name) => page.getByRole("button", { name }).first().click();
const until = (page, condition, argument) => page.waitForFunction(condition, argument, { polling: 200 });

/** Ann and Ben use only relays, so the loss of a node interrupts their media. The others connect directly. */
async function join(index) {
  const name = NAMES[index] ?? `Guest ${index}`;
  const context = await visitor(browser, { viewport: SMALL_WINDOW });
  context.setDefaultTimeout(TIMEOUT);
  const camera = { ...(name === "Ben" ? SIMULCAST_CAMERA : TINY_CAMERA), frameRate: Number(count) > WATCHED_PAGES ? 2 : 5 };
  await context.addInitScript(observe, { camera, color: `hsl(${index * 77} 35% 60%)`, isWatched: index < WATCHED_PAGES });
  await context.addInitScript(watchRelay);
  const page = await context.newPage();
  page.on("pageerror", (error) => errors.push(`${name}: ${error}`));
  page.on("console", (line) => {
    if (line.text().includes("Content Security Policy")) errors.push(`${name}: ${line.text()}`);
    else if (line.text().includes("connection has")) console.log(`${new Date().toISOString()} ${name}: ${line.text()}`);
  });
  await page.goto(`${nodes[index % nodes.length]}/${call}${index < 2 ? "?relay" : ""}`);
  if (name === "Ann") await click(page, "Sign in");
  for (const [id, value] of Object.entries(name === "Ann" ? { name, user: "ann", password: "password of Ann" } : { name })) {
    await page.locator(`#${id}`).fill(value);
  }
  pages.push(page);
  await page.keyboard.press("Enter");
  await page.locator(".stage").waitFor();
  return page;
}

/** Waits until every watched page has shown a frame of every other participant after the given time. */
const allSeeAll = (after) => Promise.all(watched().map((page) => until(page, ([others, time]) => {
  const tiles = window.tiles();
  return tiles.length === others && tiles.every(({ lastFrame }) => lastFrame > time);
}, [pages.length - 1, after])));

/** An encoder may round the width of a picture. */
const seesWidth = (page, name, width) =>
  until(page, ([who, pixels]) => window.tiles().some((tile) => tile.name === who && Math.abs(tile.width - pixels) <= 8), [name, width]);

async function photograph(page, name) {
  if (!pictures) return;
  const size = page.viewportSize();
  for (const [device, width, height] of [["desktop", 1280, 760], ["phone", 375, 720]]) {
    await page.setViewportSize({ width, height });
    await everyTileFits(page);
    await page.screenshot({ path: `${pictures}/large-call-${name}-${device}.png` });
  }
  await page.setViewportSize(size);
}

const everyTileFits = (page) => until(page, () => {
  const stage = document.querySelector(".stage").getBoundingClientRect();
  return document.documentElement.scrollWidth <= innerWidth && [...document.querySelectorAll(".tile")].map((tile) => tile.getBoundingClientRect())
    .every(({ top, bottom, left, right, height }) => height > 0 && top >= stage.top && bottom <= stage.bottom && left >= stage.left && right <= stage.right);
});

async function setSpeakerView(page, wanted) {
  const toggle = page.getByRole("button", { name: "Speaker view" });
  if (await toggle.getAttribute("aria-pressed") !== String(wanted)) await toggle.click();
  await everyTileFits(page);
}

async function meet() {
  for (let index = 0; index < Number(count); index++) await join(index);
  await allSeeAll(Date.now());
  for (const page of watched()) {
    const paths = await poll("a page has two connections", () => page.evaluate(() => window.paths()).then((all) => all.length === 2 && all));
    if (page === pages[0] && paths.some((path) => path !== "relay-relay")) throw new Error(`Janus does not use a relay: ${paths}`);
  }
  passed("everyone sees everyone");
}

/** Cyd hears only Ben, who thus becomes the active speaker. The size of Ben's tile selects the layer. */
async function switchLayers(ann, ben, cyd) {
  await click(ann, "Microphone");
  await seesWidth(cyd, "Ben", SIMULCAST_CAMERA.width / 2);
  await cyd.setViewportSize(LARGE_WINDOW);
  await setSpeakerView(cyd, true);
  await cyd.locator(".tile.featured", { hasText: "Ben" }).waitFor();
  passed("active speaker");
  await seesWidth(cyd, "Ben", SIMULCAST_CAMERA.width);
  await seesWidth(ann, "Ben", SIMULCAST_CAMERA.width / 2);
  await photograph(cyd, "speaker");
  await setSpeakerView(cyd, false);
  await photograph(cyd, "grid");
  await cyd.setViewportSize(SMALL_WINDOW);
  await seesWidth(cyd, "Ben", SIMULCAST_CAMERA.width / 2);
  passed("switched layers");
}

async function shareScreen(ann, cyd) {
  await click(ann, /^Screen/);
  await cyd.locator(".tile.featured.whole", { hasText: "Ann" }).waitFor();
  await seesWidth(cyd, "Screen of Ann", await ann.evaluate(() => window.screenWidth));
  await seesWidth(cyd, "Ann", TINY_CAMERA.width);
  await photograph(cyd, "screen");
  await click(ann, /^Screen/);
  await cyd.locator(".tile.whole").waitFor({ state: "detached" });
  passed("shared a screen");
}

/** Cyd's page keeps sending packets after the mute. They are silent, but those of a modified page would not be, so Janus must not forward them. */
async function mute(ann, ben, cyd) {
  const received = () => ben.evaluate(() => window.audioPacketsFrom("Cyd")), sent = () => cyd.evaluate(() => window.audioPacketsSent());
  const audioIsForwarded = async () => {
    const before = await received(), target = await sent() + 25;
    while (await sent() < target) await allSeeAll(Date.now());
    return await received() > before;
  };
  const expectForwarding = async (wanted) => {
    for (const end = Date.now() + TIMEOUT; await audioIsForwarded() !== wanted;) {
      if (Date.now() > end) throw new Error(`Cyd's audio is ${wanted ? "not" : "still"} forwarded`);
    }
  };
  await expectForwarding(true);
  await click(ann, "Participants");
  await click(ann, "Mute Cyd");
  await click(ann, "Participants");
  await cyd.locator(".controls .audio[aria-pressed=false]").waitFor();
  await expectForwarding(false);
  await click(cyd, "Microphone");
  await expectForwarding(true);
  passed("muted in Janus");
}

/** Janus reuses the sections of a participant who has left, and the new tile must show the newcomer. */
async function replaceLast(ben) {
  const last = pages.pop();
  await click(last, "Leave");
  await last.context().close();
  await allSeeAll(Date.now());
  await join(pages.length);
  await allSeeAll(Date.now());
  await seesWidth(ben, "Cyd", TINY_CAMERA.width);
  passed("left and came back");
}

/** The node that is killed is the one that relays Ann's media. */
async function survive(victim) {
  const relay = await poll("Ann uses a relay", () => pages[0].evaluate(() => window.relayAddress()));
  const start = Date.now();
  console.log(`KILL ${victim === "a node" ? `THE NODE AT ${relay}` : victim.toUpperCase()}`);
  await answers.next();
  await allSeeAll(Date.now() + SETTLE_MILLIS);
  const tiles = (await Promise.all(watched().map((page) => page.evaluate(() => window.tiles())))).flat();
  // A browser that has a second relay can switch to it without a visible interruption.
  const resumed = Math.max(start, ...tiles.map(({ playingSince }) => playingSince ?? 0));
  if (victim === "a node") await poll("Ann uses another relay", async () => ![relay, undefined].includes(await pages[0].evaluate(() => window.relayAddress())));
  console.log(`measured: all ${tiles.length} watched videos in a call of ${pages.length} play again ${resumed - start} ms after kill -9 of ${victim}`);
  passed(`survived the loss of ${victim}`);
}

/** Reports a failed step with the state of the pages. The later steps still run, unless the participants have not met. */
async function attempt(step) {
  try {
    await step();
    return true;
  } catch (failure) {
    console.log(`FAILED ${String(failure.stack).replace(/\n/g, " ")}`);
    const state = async () => JSON.stringify([Date.now(), await window.paths(), window.tiles(), document.body.innerText]);
    for (const page of watched()) console.log("a page shows:", await page.evaluate(state).catch(() => "nothing"));
    return false;
  }
}

try {
  if (await attempt(meet)) {
    const [ann, ben, cyd] = pages;
    await attempt(() => switchLayers(ann, ben, cyd));
    await attempt(() => shareScreen(ann, cyd));
    await attempt(() => mute(ann, ben, cyd));
    await attempt(() => replaceLast(ben));
    for (const victim of ["Janus", "the bridge", "a node"]) await attempt(() => survive(victim));
  }
  if (errors.length) console.log(`FAILED ${errors.join("; ")}`);
} finally {
  await browser.close();
  process.stdin.destroy();
}
