// Guests in one browser, for the edge scenarios (GuestBrowser). Each input line is "COMMAND GUEST [ARGUMENT]", and is answered with
// "OK RESULT" or "FAILED REASON". Usage: node guests.mjs LOG. LOG receives the pages' console messages and XMPP traffic.
import { appendFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { launch, visitor } from "./chromium.mjs";
import { record } from "./record.mjs";

const TIMEOUT = Number(process.env.TRESTLE_STEP_MILLIS ?? 90_000);
const browser = await launch();
const pages = new Map();

const statistics = (page) => page.evaluate(() => window.got());

async function join(name, link) {
  const context = await visitor(browser, { viewport: { width: 800, height: 500 } });
  context.setDefaultTimeout(TIMEOUT);
  await context.addInitScript(record, "");
  const page = await context.newPage();
  pages.set(name, page);
  const log = (text) => appendFileSync(process.argv[2], `${new Date().toISOString()} ${name} ${text}\n`);
  page.on("console", (message) => log(message.text()));
  page.on("pageerror", log);
  page.on("websocket", (socket) => {
    log(`connects to ${socket.url()}`);
    socket.on("framesent", ({ payload }) => log(`> ${payload}`)).on("framereceived", ({ payload }) => log(`< ${payload}`));
  });
  await page.goto(link);
  await page.locator("#name").fill(name);
  await page.keyboard.press("Enter");
  await page.getByRole("button", { name: "Chat" }).first().click();
}

const commands = {
  async video(page) {
    let before = await statistics(page);
    for (const end = Date.now() + TIMEOUT; Date.now() < end; await page.waitForTimeout(100)) {
      const now = await statistics(page);
      if (now.frames < before.frames) before = now; // The connections were replaced.
      if (now.frames > before.frames + 2) return Date.now();
    }
    throw new Error(`no video arrives: ${JSON.stringify(await statistics(page))}`);
  },

  async path(page) {
    const { ways, relays } = await statistics(page);
    return [ways.at(-1), ...relays].join(" ");
  },

  mark: (page) => page.evaluate(() => { window.seen.splice(0); }),

  times: (page, event) => page.evaluate((wanted) => window.seen.filter(([, what]) => what === wanted).map(([at]) => at).join(" "), event),

  async gap(page) {
    const samples = await page.evaluate(() => window.seen.filter(([, what]) => what === "media"));
    let longest = 0, [since] = samples[0], received = -1;
    for (const [at, , audio, video] of samples) {
      if (audio + video === received) longest = Math.max(longest, at - since);
      else [since, received] = [at, audio + video];
    }
    return longest;
  },

  async say(page, word) {
    await page.locator("#message").fill(word);
    await page.keyboard.press("Enter");
  },

  async hear(page, word) {
    const messages = page.getByRole("log").getByText(word, { exact: true });
    await messages.first().waitFor();
    return messages.count();
  },

  async leave(page) {
    // The seat of a tab that is only closed stays reserved for a reload, and the scenarios would fill the call with such seats.
    await page.getByRole("button", { name: "Leave" }).click();
    await page.locator("#name").waitFor();
    await page.context().close();
  },
};

for await (const line of createInterface({ input: process.stdin })) {
  const [command, name, argument] = line.split(" ");
  try {
    console.log(`OK ${(await (command === "join" ? join(name, argument) : commands[command](pages.get(name), argument))) ?? ""}`);
  } catch (failure) {
    const shown = await pages.get(name)?.locator("body").innerText({ timeout: 5_000 }).catch(() => "nothing");
    console.log(`FAILED ${failure}; the page shows: ${shown}`.replace(/\n/g, " "));
    if (command === "join") await pages.get(name)?.context().close();
  }
}
await browser.close();
