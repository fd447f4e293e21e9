// Manages the local camera, microphone and screen capture.

/** @typedef {'audio' | 'video'} Kind */

const CONSTRAINTS = /** @type {Record<Kind, MediaTrackConstraints>} */ ({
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
  isStarting = true;

  /** Requests both devices together, then separately if one is missing or denied. */
  async start() {
    if (!await this.#acquire({audio: CONSTRAINTS.audio, video: CONSTRAINTS.video})) {
      await this.#acquire({audio: CONSTRAINTS.audio});
      await this.#acquire({video: CONSTRAINTS.video});
    }
    this.isStarting = false;
    for (const kind of KINDS) this.#emit(kind);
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
  async toggle(kind) {
    const track = this.#tracks[kind];
    if (!track) return this.#acquire({[kind]: CONSTRAINTS[kind]});
    if (kind === 'audio') {
      track.enabled = !track.enabled;
      this.#emit(kind);
    } else {
      this.#setTrack(kind, null);
    }
    return true;
  }

  /**
   * @param {Kind} kind
   * @param {string} id
   */
  choose(kind, id) {
    this.#tracks[kind]?.stop(); // Some systems open only one device at a time.
    return this.#acquire({[kind]: {...CONSTRAINTS[kind], facingMode: undefined, deviceId: {exact: id}}});
  }

  /** Lists the selectable devices. Browsers reveal them only after permission is granted. */
  async list() {
    const all = await navigator.mediaDevices?.enumerateDevices() ?? [];
    /** @param {string} kind */
    const devicesOf = (kind) => all.filter((each) => each.kind === kind && each.deviceId).map(({deviceId, label}) => ({id: deviceId, label}));
    return {audio: devicesOf('audioinput'), video: devicesOf('videoinput'), speaker: 'setSinkId' in HTMLMediaElement.prototype ? devicesOf(OUTPUTS) : []};
  }

  /** @param {Kind} kind */
  chosen(kind) {
    return this.#tracks[kind]?.getSettings().deviceId ?? '';
  }

  /** @param {string} id the output device */
  selectSpeaker(id) {
    this.speaker = id;
    this.dispatchEvent(new Event('speaker'));
  }

  /** Toggles sending the screen instead of the camera. */
  async share() {
    if (this.#screen) return this.#stopSharing();
    const [track] = (await navigator.mediaDevices.getDisplayMedia({video: true}).catch(() => null))?.getVideoTracks() ?? [];
    if (!track) return;
    track.contentHint = 'detail';
    track.addEventListener('ended', () => this.#stopSharing());
    this.#screen = track;
    this.#emit('video');
  }

  #stopSharing() {
    this.#screen?.stop();
    this.#screen = null;
    this.#emit('video');
  }

  stop() {
    for (const each of [this.#tracks.audio, this.#tracks.video, this.#screen]) each?.stop();
  }

  /** @param {MediaStreamConstraints} constraints */
  async #acquire(constraints) {
    const stream = await navigator.mediaDevices?.getUserMedia(constraints).catch(() => null);
    for (const track of stream?.getTracks() ?? []) this.#setTrack(/** @type {Kind} */ (track.kind), track);
    return Boolean(stream);
  }

  /**
   * @param {Kind} kind
   * @param {MediaStreamTrack | null} track
   */
  #setTrack(kind, track) {
    const old = this.#tracks[kind];
    old?.stop();
    this.#tracks[kind] = track;
    if (kind === 'video') {
      if (old) this.picture.removeTrack(old);
      if (track) this.picture.addTrack(track);
    }
    track?.addEventListener('ended', () => this.#tracks[kind] === track && this.#setTrack(kind, null)); // The device was unplugged.
    this.#emit(kind);
  }

  /** @param {Kind} kind */
  #emit(kind) {
    this.dispatchEvent(new Event(kind));
  }

  /**
   * Reports the microphone level, from 0 to 1, ten times a second until the returned function is called.
   * @param {(level: number) => void} onLevel
   */
  listen(onLevel) {
    /** @type {AnalyserNode | null} created lazily, because that takes a second on some systems */
    let analyser = null;
    const samples = new Float32Array(512);
    /** @type {MediaStreamTrack | null} */
    let measuredTrack = null;
    /** @type {AudioNode | null} */
    let source = null;
    const timer = setInterval(() => {
      if (measuredTrack !== this.#tracks.audio) {
        source?.disconnect();
        measuredTrack = this.#tracks.audio;
        analyser ??= new AnalyserNode(new AudioContext(), {fftSize: samples.length});
        source = measuredTrack && new MediaStreamAudioSourceNode(/** @type {AudioContext} */ (analyser.context), {mediaStream: new MediaStream([measuredTrack])});
        source?.connect(analyser);
      }
      if (measuredTrack) analyser?.getFloatTimeDomainData(samples);
      onLevel(measuredTrack ? Math.min(1, Math.sqrt(samples.reduce((sum, each) => sum + each * each, 0) / samples.length) * 4) : 0);
    }, 100);
    return () => {
      clearInterval(timer);
      /** @type {AudioContext | undefined} */ (analyser?.context)?.close();
    };
  }
}
