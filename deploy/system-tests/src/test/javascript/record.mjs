// Records what a guest's browser receives during a call. This code runs in the page, before the page's own scripts.

/**
 * `seen` lists timestamped events: `media` with the total bytes of audio and video, ten times a second; `relays` when the relays
 * change; and changes of the session and the page. `got()` returns the current media statistics.
 *
 * @param {string} credential replaces the relay password that the page received
 */
export function record(credential) {
  const seen = [], connections = [];
  const note = (...what) => seen.push([Date.now(), ...what]);

  // The page does not expose its connections, so their constructor is intercepted.
  window.RTCPeerConnection = class extends RTCPeerConnection {
    constructor(how) {
      super(credential ? { ...how, iceServers: how.iceServers.map((each) => ({ ...each, credential })) } : how);
      connections.push(this);
      note("session");
    }
  };

  // Large video frames would overload a browser without a graphics processor.
  const ask = MediaDevices.prototype.getUserMedia;
  MediaDevices.prototype.getUserMedia = function ({ audio, video }) {
    return ask.call(this, { audio, video: video && { width: 160, height: 120, frameRate: 10 } });
  };

  const SAID = [["<resumed ", "resumed"], ["<jid>", "new"]];
  window.WebSocket = class extends WebSocket {
    constructor(...how) {
      super(...how);
      this.addEventListener("message", ({ data }) => { for (const [words, what] of SAID) if (data.includes(words)) note(what); });
    }
  };

  new MutationObserver((changes) => {
    for (const { removedNodes } of changes) for (const each of removedNodes) if (each instanceof HTMLElement && each.matches(".tile")) note("left");
  }).observe(document, { childList: true, subtree: true });

  const got = async () => {
    const all = { audio: 0, video: 0, frames: 0, energy: 0, ways: [], relays: null };
    for (const connection of connections) {
      if (connection.connectionState === "closed") continue;
      const stats = await connection.getStats();
      for (const each of stats.values()) {
        if (each.type === "inbound-rtp") {
          all[each.kind] += each.bytesReceived;
          all.frames += each.framesDecoded ?? 0;
          all.energy += each.totalAudioEnergy ?? 0;
        }
        const pair = each.type === "transport" && stats.get(each.selectedCandidatePairId);
        if (!pair) continue;
        const ends = [pair.localCandidateId, pair.remoteCandidateId].map((id) => stats.get(id) ?? {});
        all.ways.push(ends.map(({ candidateType }) => candidateType).join("-"));
        all.relays = ends.map(({ address }) => address);
      }
    }
    return all;
  };

  let relays = "";
  setInterval(async () => {
    const now = await got();
    note("media", now.audio, now.video);
    if (now.relays && `${now.relays}` !== relays) note("relays", ...now.relays);
    relays = `${now.relays ?? relays}`;
  }, 100);
  Object.assign(window, { seen, got });
}
