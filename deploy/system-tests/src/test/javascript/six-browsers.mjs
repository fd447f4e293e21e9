// A call of six browsers, for PerceivedCallsIT. Usage: node six-browsers.mjs LINK. Each participant speaks in turn, and the
// loudspeakers of the other five must play that voice. The cameras are off, because two cores cannot code 30 streams of video.
import { Participant } from "./participant.mjs";

const [link] = process.argv.slice(2);
const people = [];
const others = (person) => people.filter((other) => other !== person);

/** Runs in the page. Cancelling the echo of six microphones would take most of the host's processors. */
function captureUnprocessed() {
  if (!window.MediaDevices) return;
  const ask = MediaDevices.prototype.getUserMedia, unprocessed = { echoCancellation: false, noiseSuppression: false, autoGainControl: false };
  MediaDevices.prototype.getUserMedia = function (wanted) {
    return ask.call(this, { ...wanted, audio: wanted.audio && { ...wanted.audio, ...unprocessed } });
  };
}

/** Runs in the page. Narrowband voices in long packets let two cores encode the 30 streams of a mesh. */
function useNarrowband() {
  const { setRemoteDescription } = RTCPeerConnection.prototype;
  RTCPeerConnection.prototype.setRemoteDescription = function ({ type, sdp }) {
    const narrow = sdp?.replace(/^(a=fmtp:\d+ .*useinbandfec=1.*?)\r$/gm, "$1;maxplaybackrate=8000;maxaveragebitrate=12000\r\na=ptime:60\r");
    return setRemoteDescription.call(this, { type, sdp: narrow });
  };
}

try {
  for (const name of ["Ann", "Ben", "Cyd", "Dan", "Eli", "Fay"]) {
    const person = await Participant.start(name, name === "Fay" ? "firefox" : "chromium", "", ["--audio-buffer-size=2048"]);
    people.push(person);
    for (const script of [captureUnprocessed, useNarrowband]) await (person.page.addInitScript ?? person.page.evaluateOnNewDocument).call(person.page, script);
    await person.page.goto(link);
    await person.reads("", ".mirror video");
    await person.press("Microphone");
    await person.press("Camera");
  }
  for (const person of people) {
    await person.submit();
    await person.reads("Leave", ".controls");
    console.log(`${new Date().toISOString()} ${person.name} has joined`);
  }
  for (const person of people) for (const { name } of others(person)) await person.reads(name, ".tile");
  console.log("OK everyone is listed everywhere");
  for (const speaker of people) {
    await Promise.all(people.map((person) => person.hearsNothing()));
    await speaker.press("Microphone");
    await Promise.all([speaker.hearsNothing(), ...others(speaker).map((person) => person.hears())]);
    console.log(`${new Date().toISOString()} ${speaker.name} was heard by all`);
    await speaker.press("Microphone");
  }
  console.log("OK everyone hears everyone");
  for (const error of people.flatMap(({ errors }) => errors)) console.log(`FAILED ${error}`);
} catch (failure) {
  console.log(`FAILED ${failure.stack}; ${people.flatMap(({ errors }) => errors)}`.replace(/\n/g, " "));
  for (const person of people) console.log(`${person.name} reads:`, JSON.stringify(await person.text()));
} finally {
  await Promise.all(people.map((person) => person.close()));
}
