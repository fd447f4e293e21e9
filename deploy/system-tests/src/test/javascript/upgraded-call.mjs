// A relayed call of two guests while their cluster is upgraded, for PlaybookIT. Usage: node upgraded-call.mjs LINK LINK.
import { launch, visitor } from "./chromium.mjs";
import { record } from "./record.mjs";
import { request } from "./recovery.mjs";
import { until } from "./wait.mjs";

/** @typedef {import("playwright-core").Page} Page */

const browser = await launch();
/** @type {Page[]} */
const pages = [];

/**
 * Waits until the page decodes more video and sound than before, through relays.
 *
 * @param {Page} page
 */
async function mediaFlows(page) {
  let before = await page.evaluate(() => window.got());
  await until("relayed media arrives", async () => {
    const now = await page.evaluate(() => window.got());
    if (now.frames < before.frames) before = now; // The connection was replaced.
    return now.frames > before.frames && now.energy > before.energy && now.ways.some((way) => way.startsWith("relay-"));
  });
}

/**
 * Returns the longest time in milliseconds in which no audio arrived.
 *
 * @param {[number, string, number][]} events
 */
function longestSilence(events) {
  const samples = events.filter(([, what]) => what === "media");
  const arrivals = samples.filter(([, , bytes], i) => i === 0 || bytes > samples[i - 1][2]).map(([time]) => time);
  return Math.max(...arrivals.slice(1).map((time, i) => time - arrivals[i]));
}

try {
  for (const link of process.argv.slice(2, 4)) {
    const context = await visitor(browser, { viewport: { width: 400, height: 300 } });
    await context.addInitScript(record, "");
    const page = await context.newPage();
    pages.push(page);
    await page.goto(link);
    await page.locator("#name").fill(`Guest ${pages.length}`);
    await page.keyboard.press("Enter");
  }
  await Promise.all(pages.map(mediaFlows));
  console.log("OK joined");
  const start = await request("UPGRADE");
  await Promise.all(pages.map(mediaFlows));
  for (const page of pages) {
    const events = (await page.evaluate(() => window.seen)).filter(([time]) => time >= start);
    console.log(`measured: the upgrade interrupted a guest's sound for at most ${longestSilence(events)} ms`);
    if (events.some(([, what]) => what === "new")) throw new Error("a guest had to log in again");
  }
  console.log("OK continued");
} catch (failure) {
  console.log(`FAILED ${failure}; the pages show: ${await Promise.all(pages.map((page) => page.innerText("body")))}`.replace(/\n/g, " "));
} finally {
  await browser.close();
  process.stdin.destroy();
}
