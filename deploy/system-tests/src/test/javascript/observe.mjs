// Gives a call page small capture devices, and reports what its tiles play. It runs in the page, before the page's own scripts.

/**
 * A page that is not watched sends only video and declines what it is offered, which saves the CPU time that a large call needs.
 * @param {{camera: {width: number, height: number, frameRate: number}, color: string, isWatched: boolean}} devices
 */
export function observe({ camera, color, isWatched }) {
  /** A video that shows no frame for this long counts as interrupted. */
  const GAP_MILLIS = 1_000;
  const screenWidth = 400;
  const connections = [];
  const open = () => connections.filter((each) => each.connectionState === "connected");
  const reports = async () => (await Promise.all(open().map((each) => each.getStats()))).flatMap((stats) => [...stats.values()]);

  window.RTCPeerConnection = class extends RTCPeerConnection {
    constructor(configuration) {
      super(configuration);
      connections.push(this);
    }

    setLocalDescription() {
      const unwanted = (each) => !isWatched && each.direction === "recvonly";
      for (const each of this.getTransceivers().filter(unwanted)) each.direction = "inactive";
      return super.setLocalDescription();
    }
  };

  /** Returns a video track with a counter. The browser's fake camera has only one size for all pages. */
  const paint = ({ width, height, frameRate }, background) => {
    const canvas = Object.assign(document.createElement("canvas"), { width, height }), pen = canvas.getContext("2d", { alpha: false });
    let frame = 0;
    setInterval(() => {
      pen.fillStyle = background;
      pen.fillRect(0, 0, width, height);
      pen.fillStyle = "black";
      pen.font = `${height / 4}px sans-serif`;
      pen.fillText(String(frame++), width / 3, height / 2);
    }, 1000 / frameRate);
    return canvas.captureStream().getVideoTracks()[0];
  };

  /** Returns a steady tone. The browser's fake microphone only beeps, which does not make an active speaker. */
  const hum = () => {
    const context = new AudioContext(), tone = new OscillatorNode(context), output = new MediaStreamAudioDestinationNode(context);
    tone.connect(new GainNode(context, { gain: 0.3 })).connect(output);
    tone.start();
    setInterval(() => context.state === "suspended" && context.resume(), 200); // A browser starts audio only after a user's action.
    return output.stream.getAudioTracks()[0];
  };

  MediaDevices.prototype.getUserMedia = async ({ audio, video }) =>
    new MediaStream([...(audio && isWatched ? [hum()] : []), ...(video ? [paint(camera, color)] : [])]);

  MediaDevices.prototype.getDisplayMedia = async () => new MediaStream([paint({ width: screenWidth, height: 240, frameRate: 5 }, "white")]);

  const playback = new WeakMap();
  const remoteTiles = () => [...document.querySelectorAll(".tile:not(.local)")]
    .map((tile) => ({ name: tile.querySelector("bdi")?.textContent, video: tile.querySelector("video") }));
  setInterval(() => {
    for (const { video } of remoteTiles().filter((tile) => tile.video)) {
      const before = playback.get(video) ?? { frames: 0, lastFrame: 0, playingSince: 0 }, now = Date.now();
      const frames = video.getVideoPlaybackQuality().totalVideoFrames;
      if (frames < before.frames) before.frames = 0; // The tile plays another track.
      if (frames > before.frames) playback.set(video, { frames, lastFrame: now, playingSince: now - before.lastFrame > GAP_MILLIS ? now : before.playingSince });
    }
  }, 100);

  Object.assign(window, {
    screenWidth,
    tiles: () => remoteTiles().map(({ name, video }) => ({ name, width: video?.videoWidth, ...playback.get(video) })),
    /** Returns the types of the local and the remote candidate of each connection. */
    paths: () => Promise.all(open().map(async (connection) => {
      const stats = await connection.getStats(), pair = stats.get([...stats.values()].find(({ type }) => type === "transport")?.selectedCandidatePairId);
      return [pair?.localCandidateId, pair?.remoteCandidateId].map((id) => stats.get(id)?.candidateType).join("-");
    })),
    audioPacketsSent: async () => (await reports()).find(({ type, mid }) => type === "outbound-rtp" && mid === "0")?.packetsSent ?? 0,
    /** The microphone of a participant is the section before that of the camera. */
    audioPacketsFrom: async (name) => {
      const [camera] = remoteTiles().find((tile) => tile.name === name)?.video?.srcObject?.getTracks() ?? [], all = await reports();
      const mid = all.find(({ type, trackIdentifier }) => type === "inbound-rtp" && trackIdentifier === camera?.id)?.mid;
      return all.find((each) => each.type === "inbound-rtp" && each.kind === "audio" && each.mid === String(mid - 1))?.packetsReceived ?? 0;
    },
  });
}
