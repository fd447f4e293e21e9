// The call page with 50 participants and on a phone, for CallPageIT. Usage: node crowded-call.mjs [PICTURES]. The pages are served
// from their sources, and an object stands in for the call, because 50 browsers do not fit on a test host.
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { launch, visitor } from "./chromium.mjs";
import { inspect } from "./inspect.mjs";

const [pictures] = process.argv.slice(2);
const WEB = fileURLToPath(new URL("../../../../../xmpp-server/admin/src/main/resources/web", import.meta.url));
const browser = await launch();
const passed = (step) => console.log(`OK ${step}`);
const press = (page, name) => page.getByRole("button", { name, exact: true }).first().click();

/** Runs in the page. The fake camera becomes that of a phone, and the requests for a wake lock are counted. */
function imitatePhone() {
  const ask = MediaDevices.prototype.getUserMedia;
  MediaDevices.prototype.getUserMedia = async function ({ audio, video }) {
    const stream = await ask.call(this, { audio, video: video && { width: 160, height: 120, frameRate: 2 } });
    for (const track of stream.getVideoTracks()) track.getSettings = () => ({ facingMode: video.facingMode });
    return stream;
  };
  window.wakeLocks = 0;
  navigator.wakeLock.request = async () => ({ number: ++window.wakeLocks, release: () => window.wakeLocks-- });
}

/** Runs in the page. */
async function showCall() {
  const [{ CallView }, { Chat }, { LocalMedia }, { TabSound }] = await Promise.all(["call-view", "chat", "local-media", "tab-sound"].map((name) => import(`/guest/${name}.js`)));
  const first = ["Ben", "Cyd", "Dana", "Eli", "Fay", "Gus", "Hana"], last = ["Okafor", "Lin", "Delacroix-Fontaine de la Tour", "Haddad", "Novak", "Ito", "Silva"];
  const person = (name, account, more) => ({ name, account, identity: account ? "user" : "guest", audible: false, shows: "nothing", hand: 0, here: true, ...more });
  const own = new LocalMedia({ audio: { on: true, id: "" }, video: { on: true, id: "" }, speaker: "" });
  const call = Object.assign(new EventTarget(), {
    own, client: new EventTarget(), name: "Ann Archer", admission: { name: "All hands" }, isSpace: true, isWaiting: false, isExtended: true, hasWaitingRoom: true, features: ["hosting"], requests: [],
    self: person("Ann Archer", "ann@example.com", { owner: true, moderator: true }),
    people: new Map(Array.from({ length: 49 }, (_, index) => [`call@cb1/${index}`, person(`${first[index % 7]} ${last[Math.floor(index / 7)]}`,
      index % 3 ? `${first[index % 7].toLowerCase()}.${index}@example.com` : "", { audible: index % 4 === 0, hand: index === 15 ? 1 : 0 })])),
    waiting: [person("Ivo Marin", "", { nickname: "a" }), person("Ivo Marin", "ivo@example.com", { nickname: "b" })],
    health: { summary: "good", others: new Map() }, media: { remote: () => ({ state: "connected", tracks: {}, loudness: () => 0 }) },
    moderate: async (...request) => call.requests.push(request.join(" ").trim()),
  });
  call.chat = new Chat(call);
  own.addEventListener("change", () => call.dispatchEvent(new Event("change")));
  own.setPhase("call");
  const view = new CallView(document.getElementById("page"), call, { link: location.href, sound: new TabSound(own), leave: (successor) => {
    call.requests.push(`leave ${successor}`);
    view.close();
  } });
  window.call = call;
}

async function open(options) {
  const context = await visitor(browser, options), page = await context.newPage();
  page.setDefaultTimeout(60_000);
  page.on("pageerror", (error) => console.log(`FAILED a script: ${error}`));
  await context.route("**", (route) => {
    const { pathname } = new URL(route.request().url()), path = WEB + (pathname === "/join" ? "/join.html" : pathname);
    return route.fulfill(existsSync(path) ? { path } : { status: 404 });
  });
  await page.addInitScript(imitatePhone);
  await page.addInitScript(() => delete window.RTCPeerConnection);
  await page.goto("http://localhost/join");
  await page.locator("main.failed").waitFor();
  return page;
}

try {
  const page = await open({});
  await page.getByRole("heading", { name: "This browser cannot make calls" }).waitFor();
  await inspect(page, "no-webrtc", pictures);
  passed("no WebRTC");

  await page.evaluate(showCall);
  await page.keyboard.press("p");
  const heights = await page.locator(".people li").evaluateAll((rows) => rows.map((row) => row.offsetHeight));
  assert.ok(heights.length === 52 && heights.every((height) => height <= 48), String(heights));
  assert.deepEqual(await page.locator(".waiting small").allInnerTexts(), ["Guest", "ivo@example.com"]);
  await inspect(page, "fifty", pictures);
  const tiles = await page.locator(".tile:visible").evaluateAll((all) => all.map((tile) => tile.offsetHeight));
  assert.ok(tiles.length > 2 && tiles.every((height) => height >= 40), `the tiles on a phone have these heights: ${tiles}`);
  await press(page, "More for Cyd Delacroix-Fontaine de la Tour");
  await inspect(page, "fifty-menu", pictures);
  await page.keyboard.press("Tab");
  await page.keyboard.press("Enter");
  await press(page, "More for Hana Silva");
  await page.keyboard.press("Escape");
  assert.equal(await page.evaluate(() => document.activeElement.ariaLabel), "More for Hana Silva");
  await press(page, "More for Hana Silva");
  await press(page, "Make moderator: Hana Silva");
  await press(page, "Leave");
  await inspect(page, "hand-over", pictures);
  await press(page.getByRole("dialog"), "Leave");
  assert.deepEqual(await page.evaluate(() => window.call.requests), ["lower-hand 15", "promote 48", "leave 1"]);
  assert.ok(await page.locator(".flip").isHidden());
  passed("fifty participants");

  const phone = await open({ hasTouch: true, isMobile: true, viewport: { width: 360, height: 740 }, locale: "ar" });
  await phone.evaluate(showCall);
  await phone.keyboard.press("p");
  await inspect(phone, "fifty-arabic", pictures);
  await phone.keyboard.press("p");
  await phone.evaluate(() => {
    window.call.people.clear();
    window.call.waiting.pop();
    window.call.dispatchEvent(new Event("change"));
  });
  await phone.locator(".flip").click();
  await phone.waitForFunction(() => window.call.own.facing === "environment" && getComputedStyle(document.querySelector(".own video")).transform === "none");
  await phone.evaluate(() => Object.defineProperty(window.call.own.track("microphone"), "muted", { value: true }).dispatchEvent(new Event("mute")));
  await phone.getByText("لا أحد يسمعك الآن").waitFor();
  await inspect(phone, "interrupted-arabic", pictures);
  assert.equal(await phone.evaluate(() => window.wakeLocks), 1);
  await phone.locator(".leave").click();
  assert.equal(await phone.evaluate(() => window.wakeLocks), 0);
  passed("on a phone");
} catch (failure) {
  console.log(`FAILED ${String(failure.stack).replaceAll("\n", " ")}`);
} finally {
  await browser.close();
}
