// What an owner and a guest hear and see, for PerceivedCallsIT. Usage: node perceived-call.mjs BROWSER MODE LINK SERVER SEED VICTIMS.
// The script and the guest's BROWSER run in a network namespace whose interface "uplink" leads to that of the process SERVER, where
// the owner's Chromium runs. The script prints "OK STEP" for each step that passed, and a line in capitals to ask the test for an action.
import { execFileSync } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import { Participant } from "./participant.mjs";
import { kill, recover, request } from "./recovery.mjs";
import { picker } from "./seeded-random.mjs";
import { until } from "./wait.mjs";

const [engine, mode, link, server, seed, victims] = process.argv.slice(2);
const [ann, ben] = await Promise.all([Participant.start("Ann", "chromium", `nsenter --target ${server} --net`), Participant.start("Ben", engine)]);
const passed = (step) => console.log(`OK ${step}`);
const status = (person, text) => person.reads(text, ".head .link");
const inCall = (person) => person.reads("Leave", ".controls");
const shell = (command) => execFileSync("sh", ["-ec", command]);

/** Drops this share of the guest's UDP packets, in both directions. The rules are on the router, as the loss of a real network is. */
const setUdpLoss = (percent) => execFileSync("nsenter", ["--target", server, "--net", "nft", "-f", "-"], { input: `
  table ip loss
  delete table ip loss
  table ip loss {
    chain in { type filter hook input priority 0; ${percent ? `iifname guest meta l4proto udp numgen random mod 100 <= ${percent - 1} drop;` : ""} }
    chain out { type filter hook output priority 0; ${percent ? `oifname guest meta l4proto udp numgen random mod 100 <= ${percent - 1} drop;` : ""} }
  }` });

/** What Ben intends. */
const intent = { microphone: true, camera: false, screen: false, screenAudio: false };

async function annPerceivesIntent() {
  for (const [source, control] of [["microphone", ".audio"], ["camera", ".video"], ["screen", ".screen"]]) {
    await ben.reads("", `.controls ${control}[aria-pressed=${intent[source]}]`);
  }
  // The page may show the state of a rejoined participant before the media has started, so silence counts only afterwards.
  await ann.reads("Ben", ".tile");
  await Promise.all([ben.hears(), ben.sees("Ann")]);
  await Promise.all([intent.camera ? ann.sees("Ben") : ann.doesNotSee("Ben"), intent.screen ? ann.sees("Screen of Ben") : ann.doesNotSee("Screen of Ben")]);
  await (intent.microphone || (intent.screen && intent.screenAudio) ? ann.hears() : ann.hearsNothing());
}

/** Ben joins first, so his browser answers the offer of a mesh call. He uses only relays, so the loss of a node interrupts his media. */
async function meet() {
  await Promise.all([ben.page.goto(`${link}&relay`), ann.page.goto(`${link}&user=ann`)]);
  await ben.reads("", ".mirror video");
  await ben.press("Camera");
  await ben.reads("Your camera is off");
  await ben.submit();
  await inCall(ben);
  await ann.submit({ name: "Ann", password: "password of Ann" });
  await annPerceivesIntent();
  passed("heard without a camera");
}

const toggle = (source, button) => async () => {
  intent[source] = !intent[source];
  if (source === "screen") intent.screenAudio = engine === "chromium"; // Firefox captures no sound of a screen.
  await ben.press(button);
};

async function moderate(action) {
  await ann.press("Participants");
  if (action === "Remove") await ann.press("More for Ben");
  await ann.press(`${action} Ben`);
  if (action === "Remove") await ann.reads("Remove Ben", "dialog").then(() => ann.press("Remove"));
  await ann.press("Close");
}

async function returnsWithoutScreen() {
  intent.screen = false;
  await ann.reads("Nobody else is here yet");
  await ann.hearsNothing();
  await ben.submit({});
}

const devicesAreReleased = () => until("Ben's devices are released", () => ben.page.evaluate(() => window.capturing() === 0));

/** Firefox keeps idle connections from a former address until their keepalive fails. A request over one hangs, so the page objects to a reload. */
async function mayReload() {
  const connections = String(shell(`ss -Htn state established dport = :${new URL(link).port}`)).trim().split("\n");
  const [address] = /10\.78\.0\.\d+/.exec(shell("ip -o -4 address show uplink"));
  return connections.every((each) => each.includes(`${address}:`))
    && ben.page.evaluate(() => window.dispatchEvent(new Event("beforeunload", { cancelable: true })));
}

const ACTIONS = {
  microphone: toggle("microphone", "Microphone"),
  camera: toggle("camera", "Camera"),
  screen: toggle("screen", "Screen"),
  async "owner mutes, other microphone"() {
    if (!intent.microphone) await ben.press("Microphone");
    await moderate("Mute");
    intent.microphone = intent.screenAudio = false;
    await ben.reads("", ".controls .audio[aria-pressed=false]");
    if (engine !== "chromium") return; // Firefox has only one fake microphone.
    await ben.press("Devices");
    const microphones = ben.page.locator("#microphones");
    await microphones.selectOption({ index: await microphones.evaluate((list) => (list.selectedIndex + 1) % list.length) });
    await ben.press("Done");
  },
  async reload() {
    intent.screen = false;
    await until("Ben may reload", mayReload);
    await ben.page.reload();
  },
  async leave() {
    if (!intent.screen) await toggle("screen", "Screen")().then(annPerceivesIntent);
    await ben.press("Leave");
    await ben.reads("You have left the call");
    await devicesAreReleased();
    await returnsWithoutScreen();
  },
  async removal() {
    if (!intent.screen) await toggle("screen", "Screen")().then(annPerceivesIntent);
    await moderate("Remove");
    await ben.reads("You were removed from the call");
    await devicesAreReleased();
    await ben.press("Back");
    await returnsWithoutScreen();
  },
};

/** Runs every action once, in an order that depends on the seed. */
async function followIntent() {
  const pick = picker(Number(seed));
  for (let remaining = Object.keys(ACTIONS); remaining.length;) {
    const action = pick(remaining);
    remaining = remaining.filter((each) => each !== action);
    console.log(`${new Date().toISOString()} ${action}`);
    await ACTIONS[action]();
    await annPerceivesIntent();
  }
  passed("heard and seen as intended");
}

async function switchOn() {
  for (const source of ["microphone", "camera", "screen"]) if (intent[source] === (source === "screen")) await ACTIONS[source]();
  await annPerceivesIntent();
}

async function showLoss() {
  await Promise.all([ann, ben].map((person) => status(person, "Good connection")));
  setUdpLoss(30);
  await status(ben, mode === "janus" ? "Your connection is poor" : "Poor connection between you and Ann");
  await status(ann, mode === "janus" ? "Ben has a poor connection" : "Poor connection between you and Ben");
  setUdpLoss(0);
  await Promise.all([ann, ben].map((person) => status(person, "Good connection")));
  passed("loss is shown");
}

const survive = async (fault, cause) => recover(ann, ben, await cause(), `${mode}, ${engine}`, fault);

/** Ann's page may move the call to a relay over TCP before Ben's notices a stall, so his status need not change. */
async function interruptUdp() {
  setUdpLoss(100);
  await sleep(2_000);
  setUdpLoss(0);
  return Date.now();
}

/** The node that is killed is the one that relays Ben's media. */
const lose = async (victim) =>
  kill(victim === "a node" ? `the node at ${await until("Ben uses a relay", () => ben.page.evaluate(() => window.relayAddress()))}` : victim);

/**
 * The old address stops working without any notice to the other end, as when a laptop changes its network. Only Ben's page can
 * repair that, so it must notice the interruption and show it.
 */
async function changeAddress() {
  await ben.page.evaluate(() => {
    const link = document.querySelector(".head .link");
    new MutationObserver(() => { window.wasReconnecting ||= link.textContent.startsWith("Reconnecting"); }).observe(link, { childList: true });
  });
  shell(`old=$(ip -o -4 address show uplink | grep -o '10.78.0.[0-9]*' | head -n 1)
    ip address flush dev uplink; ip address add 10.78.0.$((\${old##*.} + 1))/24 dev uplink; ip route add default via 10.78.0.1`);
  return Date.now();
}

try {
  await meet();
  await switchOn();
  await survive("an outage of UDP", interruptUdp);
  await survive("a new address", changeAddress);
  await until("Ben has read Reconnecting", () => ben.page.evaluate(() => window.wasReconnecting));
  await showLoss();
  await followIntent();
  await switchOn();
  await request("START A SPARE BRIDGE");
  for (const victim of victims.split(",")) await survive(`the loss of ${victim}`, () => lose(victim));
  for (const person of [ben, ann]) await person.press("Leave");
  for (const error of [...ann.errors, ...ben.errors]) console.log(`FAILED ${error}`);
} catch (failure) {
  console.log(`FAILED ${failure.stack}; ${[...ann.errors, ...ben.errors]}`.replace(/\n/g, " "));
  for (const person of [ann, ben]) console.log(`${person.name} reads:`, JSON.stringify(await person.text()));
} finally {
  setUdpLoss(0);
  await Promise.all([ann.close(), ben.close()]);
  process.stdin.destroy();
}
