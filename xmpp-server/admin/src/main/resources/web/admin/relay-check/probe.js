// Probes one relay URL by sending data between two relay-only peer connections in this page.

const MESSAGES = 5;

/**
 * @typedef {object} Outcome
 * @property {boolean} open
 * @property {number} millis the round-trip time, or 0 if no message arrived
 * @property {'open' | 'silent' | 'refused' | 'lost'} cause `silent`: no response; `refused`: an error response; `lost`: the relay
 *     responded but relayed no data
 * @property {string} detail the browser's error, for the report
 */

/**
 * @param {string} url `turn:192.0.2.11:3478?transport=udp`
 * @param {string} username
 * @param {string} credential
 * @param {number} timeoutSeconds in seconds
 * @param {AbortSignal} signal
 * @returns {Promise<Outcome>}
 */
export async function probe(url, username, credential, timeoutSeconds, signal) {
  /** @type {RTCConfiguration} */
  const servers = {iceServers: [{urls: url, username, credential}], iceTransportPolicy: 'relay'};
  const caller = new RTCPeerConnection(servers), callee = new RTCPeerConnection(servers);
  const observed = {candidate: false, refused: false, detail: ''};
  const deadline = new Promise((resolve) => {
    setTimeout(resolve, timeoutSeconds * 1000);
    signal.addEventListener('abort', resolve, {once: true});
  });
  try {
    forwardCandidates(caller, callee, observed);
    forwardCandidates(callee, caller, observed);
    const millis = await Promise.race([measureRoundTrip(caller, callee), deadline.then(() => 0)]);
    if (millis) return {open: true, millis, cause: 'open', detail: ''};
  } catch (error) {
    observed.detail ||= String(error);
  } finally {
    caller.close();
    callee.close();
  }
  return {open: false, millis: 0, cause: observed.candidate ? 'lost' : observed.refused ? 'refused' : 'silent', detail: observed.detail};
}

/**
 * @param {RTCPeerConnection} from
 * @param {RTCPeerConnection} to
 * @param {{candidate: boolean, refused: boolean, detail: string}} observed
 */
function forwardCandidates(from, to, observed) {
  from.addEventListener('icecandidate', ({candidate}) => {
    if (candidate?.candidate) observed.candidate = true;
    if (candidate) to.addIceCandidate(candidate).catch((error) => { observed.detail = String(error); });
  });
  from.addEventListener('icecandidateerror', (event) => {
    const {errorCode, errorText} = /** @type {RTCPeerConnectionIceErrorEvent} */ (event);
    // 701 means no response; codes below 700 come from the relay.
    if (errorCode < 700) observed.refused = true;
    observed.detail = `${errorCode} ${errorText}`.trim();
  });
}

/**
 * Returns the shortest round-trip time of several messages.
 * @param {RTCPeerConnection} caller
 * @param {RTCPeerConnection} callee
 * @returns {Promise<number>}
 */
async function measureRoundTrip(caller, callee) {
  const channel = caller.createDataChannel('check');
  callee.addEventListener('datachannel', ({channel: other}) => other.addEventListener('message', ({data}) => other.send(data)));
  /** @type {Promise<number>} */
  const roundTrip = new Promise((resolve) => {
    let best = Infinity, sent = 0, at = 0;
    const next = () => { sent++; at = performance.now(); channel.send(`message ${sent}`); };
    channel.addEventListener('open', next);
    channel.addEventListener('message', () => {
      best = Math.min(best, performance.now() - at);
      if (sent === MESSAGES) resolve(Math.max(1, Math.round(best)));
      else next();
    });
  });
  await caller.setLocalDescription(await caller.createOffer());
  await callee.setRemoteDescription(/** @type {RTCSessionDescription} */ (caller.localDescription));
  await callee.setLocalDescription(await callee.createAnswer());
  await caller.setRemoteDescription(/** @type {RTCSessionDescription} */ (callee.localDescription));
  return roundTrip;
}
