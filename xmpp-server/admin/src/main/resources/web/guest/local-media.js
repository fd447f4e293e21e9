// Holds what the user intends to send, and derives the capture of the microphone, the camera and the screen from it. The controls and
// the connections keep no such state of their own: they read this object whenever it emits `change`.

/**
 * @typedef {'audio' | 'video'} Kind the microphone or the camera
 * @typedef {'microphone' | 'camera' | 'screen' | 'screen-audio'} Source
 * @typedef {'idle' | 'preview' | 'call'} Phase nothing is captured while the page is idle, and the screen only in a call
 * @typedef {'' | 'denied' | 'missing' | 'busy'} Problem why a device could not be opened
 * @typedef {Record<Kind, {on: boolean, id: string}> & {speaker: string}} Intent an empty ID selects the default device
 */

/** The sources in the order of their sections in a session description. @type {Source[]} */
export const SOURCES = ['microphone', 'camera', 'screen', 'screen-audio'];
/** @type {Kind[]} */
export const KINDS = ['audio', 'video'];

/** @type {Record<Kind, MediaTrackConstraints>} */
const CONSTRAINTS = {audio: {}, video: {width: {ideal: 1280}, height: {ideal: 720}}};
/** The filters for speech would damage the sound of a video, and the sound of the call itself must not be shared. */
const SCREEN = {video: true, audio: {echoCancellation: false, noiseSuppression: false, autoGainControl: false, restrictOwnAudio: true},
  selfBrowserSurface: 'exclude'};
/** @type {Record<string, Problem>} */
const PROBLEMS = {NotAllowedError: 'denied', SecurityError: 'denied', NotFoundError: 'missing', OverconstrainedError: 'missing', TypeError: 'missing'};

/** @param {Source} source */
export const kindOf = (source) => (source === 'camera' || source === 'screen' ? 'video' : 'audio');

/** @param {MediaStream | null} stream */
const release = (stream) => stream?.getTracks().forEach((track) => track.stop());

/** Emits `change`, and `problem` with the {@link Kind} of a device that was wanted and has failed. */
export class LocalMedia extends EventTarget {
  /** @type {Record<Kind, Problem>} */
  problems = {audio: '', video: ''};
  /** @type {Phase} */
  #phase = 'idle';
  /** @type {Record<Kind, MediaStreamTrack | null>} */
  #tracks = {audio: null, video: null};
  /** Identifies the request in flight for each source. The result of any other request is obsolete. @type {Record<Kind | 'screen', symbol | null>} */
  #requests = {audio: null, video: null, screen: null};
  /** @type {MediaStream | null} */
  #screen = null;
  /** Which camera of a phone is opened unless a device has been chosen. */
  #facing = 'user';

  /** @param {Intent} intent */
  constructor(intent) {
    super();
    /** Only this class changes it. */
    this.intent = intent;
    navigator.mediaDevices?.addEventListener('devicechange', () => {
      for (const kind of KINDS) if (this.problems[kind] === 'missing') this.problems[kind] = '';
      this.#reconcile();
    });
  }

  get isIdle() {
    return this.#phase === 'idle';
  }

  /** @param {Phase} phase */
  setPhase(phase) {
    this.#phase = phase;
    this.#reconcile();
  }

  /**
   * Returns whether the user wants the device on. A device that fails is switched off, so that it never comes on by itself later.
   * @param {Kind} kind
   */
  isOn(kind) {
    return this.intent[kind].on;
  }

  /**
   * @param {Kind} kind
   * @param {boolean} on
   */
  setOn(kind, on) {
    this.intent[kind].on = on;
    if (on) this.problems[kind] = '';
    this.#reconcile();
  }

  /** Mutes the microphone and ends the sound of a shared screen, as a moderator's mute does. Returns whether either was on. */
  silence() {
    const wasOn = this.isOn('audio') || this.isLive('screen-audio'), screenAudio = this.track('screen-audio');
    screenAudio?.stop();
    this.setOn('audio', false);
    return wasOn;
  }

  /** @param {Kind} kind */
  toggle(kind) {
    this.setOn(kind, !this.isOn(kind));
  }

  /**
   * Selects a device without switching it on.
   * @param {Kind} kind
   * @param {string} id
   */
  choose(kind, id) {
    this.intent[kind].id = id;
    this.problems[kind] = '';
    this.#close(kind); // Some systems open only one device at a time.
    this.#reconcile();
  }

  /** The side to which the open camera points: `user`, `environment`, or undefined if it does not say. */
  get facing() {
    return this.#tracks.video?.getSettings().facingMode;
  }

  /** Switches between the front and the rear camera of a phone. */
  flipCamera() {
    this.#facing = (this.facing ?? this.#facing) === 'environment' ? 'user' : 'environment';
    this.choose('video', '');
  }

  /**
   * Returns whether the system has taken a device away for the moment, as during a telephone call.
   * @param {Kind} kind
   */
  isInterrupted(kind) {
    return this.isOn(kind) && Boolean(this.#tracks[kind]?.muted);
  }

  /** @param {string} id */
  chooseSpeaker(id) {
    this.intent.speaker = id;
    this.#reconcile();
  }

  /**
   * Returns the ID of the device in use, which differs from the chosen one while that is unplugged.
   * @param {Kind} kind
   */
  deviceOf(kind) {
    return this.#tracks[kind]?.getSettings().deviceId ?? this.intent[kind].id;
  }

  get isSharing() {
    return Boolean(this.#screen);
  }

  /** Starts or stops sharing the screen. Only this method starts it, so the browser asks the user each time. */
  async toggleSharing() {
    if (this.#screen || this.#requests.screen || this.#phase !== 'call') {
      this.#stopSharing();
      return this.#reconcile();
    }
    const request = this.#requests.screen = Symbol();
    const stream = await navigator.mediaDevices.getDisplayMedia(SCREEN).catch(() => null);
    if (this.#requests.screen !== request) return release(stream);
    this.#requests.screen = null;
    this.#screen = stream;
    for (const track of stream?.getVideoTracks() ?? []) {
      track.contentHint = 'detail';
      track.addEventListener('ended', () => this.#screen === stream && this.toggleSharing());
    }
    this.#reconcile();
  }

  /**
   * Returns the track of a source. The track of a muted microphone exists and is silent.
   * @param {Source} source
   */
  track(source) {
    if (source === 'microphone' || source === 'camera') return this.#tracks[kindOf(source)];
    return this.#screen?.getTracks().find(({kind, readyState}) => kind === kindOf(source) && readyState === 'live') ?? null;
  }

  /**
   * Returns whether a source is captured, and neither muted nor interrupted.
   * @param {Source} source
   */
  isLive(source) {
    // A browser also mutes the track of a screen that does not change, which is no interruption.
    const interrupted = (source === 'microphone' || source === 'camera') && this.isInterrupted(kindOf(source));
    return Boolean(this.track(source)?.enabled) && !interrupted;
  }

  /** Makes the capture match the intent. Whatever must stop does so before this method returns. */
  #reconcile() {
    if (this.#phase !== 'call') this.#stopSharing();
    // A muted microphone stays open for the level meter. The camera is released, so that its light goes out.
    const wanted = KINDS.filter((kind) => this.#phase !== 'idle' && !this.problems[kind] && (kind === 'audio' || this.isOn(kind)));
    for (const kind of KINDS) if (!wanted.includes(kind)) this.#close(kind);
    if (this.#tracks.audio) this.#tracks.audio.enabled = this.isOn('audio');
    const closed = wanted.filter((kind) => !this.#tracks[kind] && !this.#requests[kind]);
    if (closed.length) this.#open(closed, true);
    this.dispatchEvent(new Event('change'));
  }

  /**
   * Opens devices together, so that the browser asks once. After a failure it opens each alone, and then the default device.
   * @param {Kind[]} kinds
   * @param {boolean} chosenDevice
   */
  async #open(kinds, chosenDevice) {
    const request = Symbol();
    /** @type {MediaStreamConstraints} */
    const constraints = {};
    for (const kind of kinds) {
      const id = chosenDevice && this.intent[kind].id;
      this.#requests[kind] = request;
      constraints[kind] = {...CONSTRAINTS[kind], ...(id ? {deviceId: {exact: id}} : kind === 'video' && {facingMode: this.#facing})};
    }
    try {
      const stream = await Promise.resolve().then(() => navigator.mediaDevices.getUserMedia(constraints));
      for (const track of stream.getTracks()) this.#adopt(/** @type {Kind} */ (track.kind), track, request);
    } catch (error) {
      const problem = PROBLEMS[/** @type {Error} */ (error).name] ?? 'busy';
      for (const kind of kinds.filter((each) => this.#requests[each] === request)) {
        if (kinds.length > 1) this.#open([kind], true);
        else if (problem === 'missing' && chosenDevice && this.intent[kind].id) this.#open([kind], false);
        else this.#fail(kind, problem);
      }
    }
    this.#reconcile();
  }

  /**
   * @param {Kind} kind
   * @param {MediaStreamTrack} track
   * @param {symbol} request
   */
  #adopt(kind, track, request) {
    if (this.#requests[kind] !== request) return track.stop();
    this.#requests[kind] = null;
    this.#tracks[kind] = track;
    for (const type of ['mute', 'unmute']) track.addEventListener(type, () => this.#reconcile());
    track.addEventListener('ended', () => {
      if (this.#tracks[kind] !== track) return;
      // The device was unplugged. Another microphone takes over, but another camera would show a view that nobody chose.
      if (kind === 'video') this.#fail(kind, 'missing');
      else this.#close(kind);
      this.#reconcile();
    });
  }

  /**
   * @param {Kind} kind
   * @param {Problem} problem
   */
  #fail(kind, problem) {
    const wasOn = this.isOn(kind);
    this.#close(kind);
    this.intent[kind].on = false;
    this.problems[kind] = problem;
    if (wasOn) this.dispatchEvent(new CustomEvent('problem', {detail: kind}));
  }

  /** @param {Kind} kind */
  #close(kind) {
    this.#tracks[kind]?.stop();
    this.#tracks[kind] = this.#requests[kind] = null;
  }

  #stopSharing() {
    release(this.#screen);
    this.#screen = this.#requests.screen = null;
  }
}
