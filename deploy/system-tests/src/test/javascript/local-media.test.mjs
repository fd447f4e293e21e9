// Checks the call page's capture against a model of the user's intent: for every short sequence of actions, and for seeded long ones.
// The browser answers requests for devices late and in any order. perceived-call.mjs runs such sequences in real browsers.
import assert from "node:assert/strict";
import { test } from "node:test";
import { LocalMedia } from "../../../../../xmpp-server/admin/src/main/resources/web/guest/local-media.js";
import { picker } from "./seeded-random.mjs";

const KINDS = ["audio", "video"], SOURCES = { audio: "microphone", video: "camera" };
const EXHAUSTIVE_LENGTH = 3, SEEDS = 500, SEEDED_LENGTH = 40;

class Track extends EventTarget {
  enabled = true;
  live = true;

  constructor(kind, device) {
    super();
    Object.assign(this, { kind, device });
  }

  get readyState() {
    return this.live ? "live" : "ended";
  }

  stop() {
    this.live = false;
  }

  end() {
    if (!this.live) return;
    this.stop();
    this.dispatchEvent(new Event("ended"));
  }

  getSettings() {
    return { deviceId: this.device };
  }
}

/** Plays `navigator.mediaDevices`. A request stays pending until {@link answer} is called for it. */
class Browser extends EventTarget {
  plugged = { audio: ["a", "b"], video: ["a", "b"] };
  denies = false;
  tracks = [];
  pending = [];

  getUserMedia(constraints) {
    return this.#request(() => Object.entries(constraints).map(([kind, { deviceId }]) => {
      const device = deviceId?.exact ?? this.plugged[kind][0];
      if (!this.plugged[kind].includes(device)) throw new DOMException("", deviceId ? "OverconstrainedError" : "NotFoundError");
      return new Track(kind, device);
    }));
  }

  getDisplayMedia() {
    const stream = this.#request(() => KINDS.map((kind) => new Track(kind, "screen")));
    this.latestScreenRequest = this.pending.at(-1);
    return stream;
  }

  #request(open) {
    return new Promise((resolve) => this.pending.push(resolve)).then(() => {
      if (this.denies) throw new DOMException("", "NotAllowedError");
      const tracks = open();
      this.tracks.push(...tracks);
      return { getTracks: () => tracks, getVideoTracks: () => tracks.filter(({ kind }) => kind === "video") };
    });
  }

  answer(index) {
    this.pending.splice(index, 1)[0]?.();
  }

  setPlugged(kind, devices) {
    this.plugged[kind] = devices;
    for (const track of this.tracks) if (track.kind === kind && track.device !== "screen" && !devices.includes(track.device)) track.end();
    this.dispatchEvent(new Event("devicechange"));
  }
}

const setPhase = (phase) => ({ own, model }) => {
  Object.assign(model, { phase, screen: model.screen && phase === "call" });
  own.setPhase(phase);
};

/** Each action changes the page, and the model of what the user has permitted. */
const ACTIONS = {
  ...Object.fromEntries(KINDS.flatMap((kind) => Object.entries({
    toggle({ own, model }) {
      model[kind] = !own.isOn(kind); // The user presses the button that the page shows.
      own.toggle(kind);
    },
    choose({ own, model }) {
      model.chosen[kind] = own.deviceOf(kind) === "b" ? "a" : "b";
      own.choose(kind, model.chosen[kind]);
    },
    unplug({ own, browser, model }) {
      model.disturbed = true;
      if (kind === "video" && own.track("camera")) model.video = false;
      const device = own.track(SOURCES[kind])?.device ?? "a";
      browser.setPlugged(kind, browser.plugged[kind].filter((each) => each !== device));
    },
    plug: ({ browser }) => browser.setPlugged(kind, ["a", "b"]),
  }).map(([name, action]) => [`${name} ${kind}`, action]))),
  "moderator mutes"({ own, model }) {
    model.audio = false;
    own.silence();
    assert.ok(!own.isLive("microphone") && !own.isLive("screen-audio"));
  },
  share({ own, model }) {
    model.screen = !model.screen && model.phase === "call";
    own.toggleSharing();
  },
  "browser stops sharing"({ own, model }) {
    if (own.isSharing) model.screen = false;
    own.track("screen")?.end();
  },
  form: setPhase("preview"),
  leave: setPhase("idle"),
  join: setPhase("call"),
  "oldest answer": ({ browser }) => browser.answer(0),
  "newest answer": ({ browser }) => browser.answer(-1),
  "refused answer"({ browser, model }) {
    model.disturbed = browser.denies = true;
    if (browser.pending.length && browser.pending[0] === browser.latestScreenRequest) model.screen = false;
    browser.answer(0);
  },
};
const NAMES = Object.keys(ACTIONS);

async function settle() {
  for (let turn = 0; turn < 12; turn++) await null;
}

/** Nothing is captured that the user has not permitted, and the controls never hide a capture. */
function checkSafety({ own, browser, model }) {
  const live = browser.tracks.filter((track) => track.live), held = ["microphone", "camera", "screen", "screen-audio"].map((source) => own.track(source));
  assert.ok(live.every((track) => held.includes(track)), "a track is captured that the page has forgotten");
  assert.ok(held.every((track) => !track || track.live), "the page holds an ended track");
  if (model.phase === "idle") assert.deepEqual(live, []);
  for (const kind of KINDS) {
    if (own.isLive(SOURCES[kind])) assert.ok(model[kind] && own.isOn(kind), `${kind} is live against the user's intent`);
    if (own.isOn(kind)) assert.ok(model[kind], `${kind} has switched itself on`);
    model[kind] = own.isOn(kind) || (model[kind] && !model.disturbed); // A failed device stays off until the user acts.
  }
  assert.ok(own.isOn("video") || !own.track("camera"), "a camera that is off is still open");
  assert.ok(model.screen || !own.isSharing, "the screen is shared against the user's intent");
}

/** Once the browser has answered everything, whatever the controls show is really captured. */
function checkLiveness({ own, model }) {
  for (const kind of KINDS) {
    assert.equal(own.isOn(kind), model[kind]);
    assert.equal(own.isLive(SOURCES[kind]), model[kind] && model.phase !== "idle", `${kind} does not match its button`);
    if (own.track(SOURCES[kind]) && !model.disturbed) assert.equal(own.deviceOf(kind), model.chosen[kind]);
  }
  assert.equal(own.isSharing, model.screen);
}

async function run(sequence, startsInCall) {
  const browser = new Browser();
  Object.defineProperty(globalThis, "navigator", { value: { mediaDevices: browser }, configurable: true });
  const own = new LocalMedia({ audio: { on: true, id: "" }, video: { on: true, id: "" }, speaker: "" });
  const world = { own, browser, model: { phase: "idle", audio: true, video: true, screen: false, chosen: { audio: "a", video: "a" }, disturbed: false } };
  const step = async (name) => {
    ACTIONS[name](world);
    await settle();
    browser.denies = false;
    checkSafety(world);
  };
  try {
    for (const name of [...(startsInCall ? ["join", "oldest answer"] : ["form"]), ...sequence]) await step(name);
    while (browser.pending.length) await step("oldest answer");
    checkLiveness(world);
  } catch (failure) {
    throw new Error(`${failure.message}, after: ${sequence.join(", ")}`, { cause: failure });
  }
}

test("every short sequence", async () => {
  const extend = async (sequence) => {
    if (sequence.length === EXHAUSTIVE_LENGTH) return run(sequence, true);
    for (const name of NAMES) await extend([...sequence, name]);
  };
  await extend([]);
});

test("a microphone that a telephone call takes is not live until it is returned, and a mute meanwhile holds", async () => {
  const browser = new Browser();
  Object.defineProperty(globalThis, "navigator", { value: { mediaDevices: browser }, configurable: true });
  const own = new LocalMedia({ audio: { on: true, id: "" }, video: { on: false, id: "" }, speaker: "" }), announced = [];
  own.setPhase("call");
  await settle();
  browser.answer(0);
  await settle();
  own.addEventListener("change", () => announced.push(own.isLive("microphone")));
  const interrupt = (muted) => Object.assign(own.track("microphone"), { muted }).dispatchEvent(new Event(muted ? "mute" : "unmute"));
  interrupt(true);
  assert.ok(own.isOn("audio") && own.isInterrupted("audio"));
  interrupt(false);
  interrupt(true);
  own.silence();
  interrupt(false);
  assert.deepEqual(announced, [false, true, false, false, false]);
});

test("seeded long sequences", async () => {
  const undisturbed = NAMES.filter((name) => !/unplug|refused/.test(name));
  for (let seed = 0; seed < SEEDS; seed++) {
    const pick = picker(seed);
    await run(Array.from({ length: SEEDED_LENGTH }, () => pick(seed % 3 ? NAMES : undisturbed)), seed % 2 === 0);
  }
});
