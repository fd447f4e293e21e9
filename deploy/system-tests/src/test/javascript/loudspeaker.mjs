// A private PulseAudio server that records what a browser plays, and a sound file for a browser's fake microphone.
import { spawn } from "node:child_process";
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { until } from "./wait.mjs";

/** A sample above this value, of at most 32,767, is audible. Comfort noise stays far below it. */
const AUDIBLE = 700;
const VOICE_RATE = 16_000, VOICE_SECONDS = 3;

export async function startLoudspeaker(directory) {
  mkdirSync(directory, { recursive: true });
  const socket = `${directory}/socket`, env = { ...process.env, PULSE_SERVER: `unix:${socket}` };
  // setpriv ends the server with this script, also if the script is killed.
  const start = (command, options) => spawn("setpriv", ["--pdeathsig", "KILL", ...command], options);
  const server = start(["pulseaudio", "-n", "--exit-idle-time=-1", "--disable-shm", "--use-pid-file=no", "--resample-method=trivial",
    "-L", "module-null-sink sink_name=out rate=48000", "-L", `module-native-protocol-unix auth-anonymous=1 socket=${socket}`],
  { stdio: "ignore", env: { PATH: process.env.PATH, HOME: directory, XDG_RUNTIME_DIR: directory } });
  await until("PulseAudio starts", () => existsSync(socket));
  const recorder = start(["parec", "-d", "out.monitor", "--format=s16le", "--channels=1", "--rate=8000", "--latency-msec=50"], { env, stdio: ["ignore", "pipe", "ignore"] });
  const speaker = {
    env,
    /** When sound was last recorded, and how much silence has been recorded since. */
    heardAt: 0,
    silentMillis: 0,
    close: () => [recorder, server].forEach((each) => each.kill()),
  };
  let rest = Buffer.alloc(0);
  recorder.stdout.on("data", (part) => {
    const samples = Buffer.concat([rest, part]);
    rest = samples.subarray(samples.length & ~1);
    for (let at = 0; at + 1 < samples.length; at += 2) {
      if (Math.abs(samples.readInt16LE(at)) > AUDIBLE) Object.assign(speaker, { heardAt: Date.now(), silentMillis: 0 });
      else speaker.silentMillis += 1 / 8;
    }
  });
  await until("the recording starts", () => speaker.silentMillis > 0);
  return speaker;
}

/** Writes syllables with a wandering pitch. A browser's noise suppression would remove a steady tone. */
export function writeVoice(file, hertz) {
  const count = VOICE_RATE * VOICE_SECONDS, wave = Buffer.alloc(44 + 2 * count);
  wave.write("RIFF....WAVEfmt ....................data");
  for (const [at, value] of [[4, wave.length - 8], [16, 16], [20, 0x10001], [24, VOICE_RATE], [28, 2 * VOICE_RATE], [32, 0x100002], [40, 2 * count]]) wave.writeUInt32LE(value, at);
  for (let index = 0, phase = 0; index < count; index++) {
    const time = index / VOICE_RATE, loudness = Math.max(0, Math.sin(2 * Math.PI * 4 * time) + 0.3);
    phase += (2 * Math.PI * hertz * (1 + 0.3 * Math.sin((2 * Math.PI * 2 * time) / VOICE_SECONDS))) / VOICE_RATE;
    wave.writeInt16LE(Math.round(7000 * loudness * [1, 2, 3, 4].reduce((sum, harmonic) => sum + Math.sin(harmonic * phase) / harmonic, 0)), 44 + 2 * index);
  }
  writeFileSync(file, wave);
  return file;
}
