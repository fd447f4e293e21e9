// Manages the local camera, microphone and screen capture.

/** @typedef {'audio' | 'video'} Kind */

const WANTED = /** @type {Record<Kind, MediaTrackConstraints>} */ ({
  audio: {}, video: {width: {ideal: 1280}, height: {ideal: 720}, facingMode: 'user'}});
const KINDS = /** @type {const} */ (['audio', 'video']);
const OUTPUTS = 'audiooutput';

/** Emits `audio` or `video` when that track changes, and `speaker` when the output device changes. */
export class Devices extends EventTarget {
  /** The local preview. Its track changes with the camera. */
  picture = new MediaStream();
  /** @type {Record<Kind, MediaStreamTrack | null>} */
  #tracks = {audio: null, video: null};
  /** @type {MediaStreamTrack | null} */
  #screen = null;
  /** The ID of the output device; empty for the default. */
  speaker = '';

  /** Whether the initial device request is still pending. */
  asks = true;

  /** Requests both devices together, then separately if one is missing or denied. */
  async start() {
    if (!await this.#take({audio: WANTED.audio, video: WANTED.video})) {
      await this.#take({audio: WANTED.audio});
      await this.#take({video: WANTED.video});
    }
    this.asks = false;
    for (const kind of KINDS) this.#tell(kind);
  }

  /**
   * Returns whether the microphone or camera is on.
   * @param {Kind} kind
   */
  isOn(kind) {
    return Boolean(this.#tracks[kind]?.enabled);
  }

  /** The source of the outgoing video. */
  get shows() {
    return this.#screen ? 'screen' : this.isOn('video') ? 'camera' : 'nothing';
  }

  /**
   * Returns the track to send.
   * @param {string} kind
   */
  track(kind) {
    return kind === 'audio' ? this.#tracks.audio : this.#screen ?? this.#tracks.video;
  }

  /**
   * Toggles a device, and returns false if it is unavailable. The camera is released when off, so that its light goes out.
   * @param {Kind} kind
   */
  async turn(kind) {
    const track = this.#tracks[kind];
    if (!track) return this.#take({[kind]: WANTED[kind]});
    if (kind === 'audio') {
      track.enabled = !track.enabled;
      this.#tell(kind);
    } else {
      this.#put(kind, null);
    }
    return true;
  }

  /**
   * @param {Kind} kind
   * @param {string} id
   */
  choose(kind, id) {
    this.#tracks[kind]?.stop(); // Some systems open only one device at a time.
    return this.#take({[kind]: {...WANTED[kind], facingMode: undefined, deviceId: {exact: id}}});
  }

  /** Lists the selectable devices. Browsers reveal them only after permission is granted. */
  async list() {
    const all = await navigator.mediaDevices?.enumerateDevices() ?? [];
    /** @param {string} kind */
    const of = (kind) => all.filter((each) => each.kind === kind && each.deviceId).map(({deviceId, label}) => ({id: deviceId, label}));
    return {audio: of('audioinput'), video: of('videoinput'), speaker: 'setSinkId' in HTMLMediaElement.prototype ? of(OUTPUTS) : []};
  }

  /** @param {Kind} kind */
  chosen(kind) {
    return this.#tracks[kind]?.getSettings().deviceId ?? '';
  }

  /** @param {string} id the output device */
  hear(id) {
    this.speaker = id;
    this.dispatchEvent(new Event('speaker'));
  }

  /** Toggles sending the screen instead of the camera. */
  async share() {
    if (this.#screen) return this.#unshare();
    const [track] = (await navigator.mediaDevices.getDisplayMedia({video: true}).catch(() => null))?.getVideoTracks() ?? [];
    if (!track) return;
    track.contentHint = 'detail';
    track.addEventListener('ended', () => this.#unshare());
    this.#screen = track;
    this.#tell('video');
  }

  #unshare() {
    this.#screen?.stop();
    this.#screen = null;
    this.#tell('video');
  }

  stop() {
    for (const each of [this.#tracks.audio, this.#tracks.video, this.#screen]) each?.stop();
  }

  /** @param {MediaStreamConstraints} what */
  async #take(what) {
    const stream = await navigator.mediaDevices?.getUserMedia(what).catch(() => null);
    for (const track of stream?.getTracks() ?? []) this.#put(/** @type {Kind} */ (track.kind), track);
    return Boolean(stream);
  }

  /**
   * @param {Kind} kind
   * @param {MediaStreamTrack | null} track
   */
  #put(kind, track) {
    const old = this.#tracks[kind];
    old?.stop();
    this.#tracks[kind] = track;
    if (kind === 'video') {
      if (old) this.picture.removeTrack(old);
      if (track) this.picture.addTrack(track);
    }
    track?.addEventListener('ended', () => this.#tracks[kind] === track && this.#put(kind, null)); // The device was unplugged.
    this.#tell(kind);
  }

  /** @param {Kind} kind */
  #tell(kind) {
    this.dispatchEvent(new Event(kind));
  }

  /**
   * Reports the microphone level, from 0 to 1, ten times a second until the returned function is called.
   * @param {(level: number) => void} tell
   */
  listen(tell) {
    /** @type {AnalyserNode | null} created lazily, because that takes a second on some systems */
    let analyser = null;
    const samples = new Float32Array(512);
    /** @type {MediaStreamTrack | null} */
    let heard = null;
    /** @type {AudioNode | null} */
    let source = null;
    const timer = setInterval(() => {
      if (heard !== this.#tracks.audio) {
        source?.disconnect();
        heard = this.#tracks.audio;
        analyser ??= new AnalyserNode(new AudioContext(), {fftSize: samples.length});
        source = heard && new MediaStreamAudioSourceNode(/** @type {AudioContext} */ (analyser.context), {mediaStream: new MediaStream([heard])});
        source?.connect(analyser);
      }
      if (heard) analyser?.getFloatTimeDomainData(samples);
      tell(heard ? Math.min(1, Math.sqrt(samples.reduce((sum, each) => sum + each * each, 0) / samples.length) * 4) : 0);
    }, 100);
    return () => {
      clearInterval(timer);
      /** @type {AudioContext | undefined} */ (analyser?.context)?.close();
    };
  }
}
