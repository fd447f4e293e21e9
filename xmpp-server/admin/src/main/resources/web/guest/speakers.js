// Plays the sound of a call. Each track has its own audio element, because a video element plays nothing until it has a picture.

const NOTE_SECONDS = 0.35;

/**
 * @param {HTMLAudioElement} player
 * @param {string} speaker the ID of the output device
 */
async function route(player, speaker) {
  // A chosen speaker may be unplugged, and the default one then plays.
  if (player.setSinkId && player.sinkId !== speaker) await player.setSinkId(speaker).catch(() => player.setSinkId('')).catch(() => undefined);
}

/** Emits `change` when {@link isBlocked} changes. */
export class Speakers extends EventTarget {
  /** Whether the browser plays no sound until the user acts, as after a reload without a microphone. */
  isBlocked = false;
  /** @type {Map<MediaStreamTrack, HTMLAudioElement>} */
  #players = new Map();
  #speaker = '';

  constructor() {
    super();
    navigator.mediaDevices?.addEventListener('devicechange', () => {
      for (const player of this.#players.values()) player.setSinkId?.(this.#speaker).catch(() => player.setSinkId('')).catch(() => undefined);
    });
  }

  /**
   * Plays exactly these tracks.
   * @param {{track: MediaStreamTrack, muted: boolean}[]} sounds
   * @param {string} speaker the ID of the output device
   */
  play(sounds, speaker) {
    for (const [track, player] of this.#players) {
      if (sounds.some((sound) => sound.track === track)) {
        if (speaker !== this.#speaker) route(player, speaker);
      } else {
        player.srcObject = null;
        this.#players.delete(track);
      }
    }
    this.#speaker = speaker;
    for (const {track, muted} of sounds) (this.#players.get(track) ?? this.#add(track)).muted = muted;
  }

  /** Starts the sound that the browser has blocked. Call this while handling an action of the user. */
  unblock() {
    if (!this.isBlocked) return;
    this.#setBlocked(false);
    for (const player of this.#players.values()) this.#start(player);
  }

  /** @param {MediaStreamTrack} track */
  #add(track) {
    const player = Object.assign(new Audio(), {srcObject: new MediaStream([track])});
    this.#players.set(track, player);
    // A browser pauses a muted element that becomes audible before the user has acted.
    player.addEventListener('pause', () => player.srcObject && track.readyState === 'live' && this.#start(player));
    route(player, this.#speaker).then(() => this.#start(player));
    return player;
  }

  /** @param {HTMLAudioElement} player */
  #start(player) {
    player.play().catch(({name}) => name === 'NotAllowedError' && this.#setBlocked(true));
  }

  /** @param {boolean} blocked */
  #setBlocked(blocked) {
    this.isBlocked = blocked;
    this.dispatchEvent(new Event('change'));
  }
}

/**
 * Plays a few notes in the same way as the sound of a call.
 * @param {number[]} notes the pitches in hertz
 * @param {string} speaker the ID of the output device
 */
export async function playNotes(notes, speaker) {
  const context = new AudioContext(), output = new MediaStreamAudioDestinationNode(context);
  const player = new Audio();
  player.srcObject = output.stream;
  const tone = new OscillatorNode(context), volume = new GainNode(context, {gain: 0});
  tone.connect(volume).connect(output);
  try {
    await Promise.all([context.resume(), route(player, speaker)]);
    notes.forEach((hertz, index) => {
      const start = context.currentTime + (index + 0.5) * NOTE_SECONDS;
      tone.frequency.setValueAtTime(hertz, start);
      volume.gain.setTargetAtTime(0.3, start, 0.01).setTargetAtTime(0, start + NOTE_SECONDS / 2, 0.05);
    });
    const ended = new Promise((resolve) => tone.addEventListener('ended', resolve));
    tone.start();
    tone.stop(context.currentTime + (notes.length + 1.5) * NOTE_SECONDS);
    await Promise.all([player.play(), ended]);
  } finally {
    player.srcObject = null;
    context.close();
  }
}
