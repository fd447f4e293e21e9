// A person in a call, with a browser and a loudspeaker of their own. What the person perceives is measured outside the page's code:
// sound in a recording of the browser's output, and video in the pixels of the tiles.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { chromium } from "playwright-core";
import puppeteer from "puppeteer-core";
import { LIMIT } from "./chromium.mjs";
import { startLoudspeaker, writeVoice } from "./loudspeaker.mjs";
import { watchRelay } from "./relay-address.mjs";
import { STEP_MILLIS, until } from "./wait.mjs";

/** This much recorded silence shows that nobody is heard. The voices pause for a tenth of it. */
const SILENCE_MILLIS = 1_200;
const VIEWPORT = { width: 700, height: 480 };
let voices = 0;

/** Runs in the page. It keeps the pictures small, because test hosts have no graphics processor, and lists the captured tracks. */
function watchCapture() {
  if (!window.MediaDevices) return; // This is the blank page of a new tab.
  const tracks = [], small = { width: 160, height: 120, frameRate: 10 };
  for (const method of ["getUserMedia", "getDisplayMedia"]) {
    const ask = MediaDevices.prototype[method];
    MediaDevices.prototype[method] = async function (wanted) {
      const stream = await ask.call(this, { ...wanted, video: wanted.video && { ...wanted.video, ...small } });
      tracks.push(...stream.getTracks());
      return stream;
    };
  }
  const { clone } = MediaStreamTrack.prototype;
  MediaStreamTrack.prototype.clone = function () {
    return tracks[tracks.push(clone.call(this)) - 1];
  };
  window.capturing = () => tracks.filter(({ readyState }) => readyState === "live").length;
}

/** Runs in the page. It provides a screen, which Firefox lacks without a display. */
function paintScreen() {
  if (!window.MediaDevices) return;
  MediaDevices.prototype.getDisplayMedia = async () => {
    const canvas = Object.assign(document.createElement("canvas"), { width: 160, height: 120 }), pen = canvas.getContext("2d");
    setInterval(() => Object.assign(pen, { fillStyle: `hsl(${Date.now() / 20 % 360} 50% 50%)` }).fillRect(0, 0, 160, 120), 200);
    return canvas.captureStream();
  };
}

/** Runs in the page. Returns a digest of the picture of each tile that shows video, by its caption. */
function pictures() {
  window.pen ??= new OffscreenCanvas(24, 18).getContext("2d", { willReadFrequently: true });
  return Object.fromEntries([...document.querySelectorAll(".tile:not(.local)")].map((tile) => {
    const video = tile.querySelector("video"), caption = tile.querySelector("bdi").textContent;
    if (!video.videoWidth || !video.checkVisibility({ visibilityProperty: true })) return [caption, null];
    window.pen.drawImage(video, 0, 0, 24, 18);
    return [caption, window.pen.getImageData(0, 0, 24, 18).data.reduce((hash, byte) => (hash * 31 + byte) | 0, 0)];
  }));
}

/** Runs in the page. Returns the center of the first button whose name starts with these words, if nothing covers it. */
function findButton(words) {
  const button = [...(document.querySelector("dialog[open]") ?? document).querySelectorAll("button")]
    .find((each) => each.checkVisibility() && (each.ariaLabel ?? each.textContent).startsWith(words));
  button?.scrollIntoView({ block: "nearest" });
  const { x = 0, y = 0, width = 0, height = 0 } = button?.getBoundingClientRect() ?? {}, center = [x + width / 2, y + height / 2];
  return button?.contains(document.elementFromPoint(...center)) && center;
}

async function openChromium(directory, env, wrapper, options) {
  const program = `${directory}/chromium`;
  writeFileSync(program, `#!/bin/sh\nexec ${wrapper} chromium "$@"\n`, { mode: 0o755 });
  const browser = await chromium.launch({ executablePath: program, env, timeout: LIMIT, ignoreDefaultArgs: ["--mute-audio"],
    args: ["--disable-gpu", "--ignore-certificate-errors", "--use-fake-ui-for-media-stream", "--use-fake-device-for-media-stream=fps=10",
      `--use-file-for-fake-audio-capture=${writeVoice(`${directory}/voice.wav`, 140 + 110 * voices++)}`, ...options] });
  const context = await browser.newContext({ ignoreHTTPSErrors: true, locale: "en", viewport: VIEWPORT });
  context.setDefaultTimeout(STEP_MILLIS);
  for (const script of [watchCapture, watchRelay]) await context.addInitScript(script);
  return { browser, page: await context.newPage() };
}

/** Playwright cannot drive Debian's Firefox. Puppeteer does so over loopback, so Firefox runs in the network namespace of this script. */
async function openFirefox(_, env) {
  const browser = await puppeteer.launch({ browser: "firefox", executablePath: "/usr/bin/firefox-esr", env, timeout: LIMIT, acceptInsecureCerts: true,
    defaultViewport: VIEWPORT, extraPrefsFirefox: { "media.navigator.streams.fake": true, "media.navigator.permission.disabled": true } });
  const page = await browser.newPage();
  page.setDefaultTimeout(STEP_MILLIS);
  for (const script of [paintScreen, watchCapture, watchRelay]) await page.evaluateOnNewDocument(script);
  return { browser, page };
}

/** The methods use only what the pages of Playwright and Puppeteer have in common. */
export class Participant {
  /** The uncaught errors of the page. */
  errors = [];

  /** `wrapper` is a command prefix that selects the network namespace of Chromium, and `options` are further arguments for it. */
  static async start(name, engine, wrapper = "", options = []) {
    const directory = mkdtempSync(`${tmpdir()}/trestle-browser-`), speaker = await startLoudspeaker(`${directory}/sound`);
    const opened = await { chromium: openChromium, firefox: openFirefox }[engine](directory, speaker.env, wrapper, options);
    const person = Object.assign(new Participant(), { name, directory, speaker }, opened);
    // Firefox reports its own messages about the network as errors of the page.
    person.page.on("pageerror", (error) => /wss:|WebRTC: /.test(error) || person.errors.push(`${name}: ${error}`));
    person.page.on("console", (line) => {
      if (/Content.Security.Policy/.test(line.text())) person.errors.push(`${name}: ${line.text()}`);
      else if (line.text().includes("connection has")) console.log(`${new Date().toISOString()} ${name}: ${line.text()}`);
    });
    return person;
  }

  /** Clicks a button once it has stopped moving. */
  async press(words) {
    let previous;
    await this.page.mouse.click(...await until(`${this.name} can press "${words}"`, async () => {
      const center = await this.page.evaluate(findButton, words), isStill = String(center) === previous;
      previous = String(center);
      return isStill && center;
    }));
  }

  /** Fills in the join form by element ID, and submits it. */
  async submit(fields = { name: this.name }) {
    await this.reads("", "#name");
    await this.page.evaluate((values) => Object.entries(values).forEach(([id, value]) => { document.getElementById(id).value = value; }), fields);
    await this.page.focus("#name");
    await this.page.keyboard.press("Enter");
  }

  /** Waits for a visible element that matches the selector and shows the text. */
  reads(text, selector = "body") {
    return until(`${this.name} reads "${text}" in ${selector}`, () => this.page.evaluate(([words, where]) =>
      [...document.querySelectorAll(where)].some((each) => each.checkVisibility() && each.innerText.includes(words)), [text, selector]));
  }

  text() {
    return this.page.evaluate(() => document.body.innerText).catch(() => "nothing");
  }

  /** Waits for sound that is played from now on. */
  async hears() {
    const start = Date.now();
    await until(`${this.name} hears somebody`, () => this.speaker.heardAt > start);
  }

  async hearsNothing() {
    this.speaker.silentMillis = 0;
    await until(`${this.name} hears nothing`, () => this.speaker.silentMillis > SILENCE_MILLIS);
  }

  /** Waits until the tile with this caption has shown three different pictures. */
  async sees(caption) {
    const seen = new Set();
    await until(`${this.name} sees ${caption}`, async () => {
      const picture = (await this.page.evaluate(pictures))[caption] ?? null;
      if (picture !== null) seen.add(picture);
      return seen.size >= 3;
    });
  }

  doesNotSee(caption) {
    return until(`${this.name} does not see ${caption}`, async () => ((await this.page.evaluate(pictures))[caption] ?? null) === null);
  }

  async close() {
    await this.browser.close();
    this.speaker.close();
    rmSync(this.directory, { recursive: true, force: true, maxRetries: 5 });
  }
}
