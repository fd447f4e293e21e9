// Tests the relay port range. Data between two relayed connections never leaves the server, so this test sends from an ordinary
// socket to a relay port, as the other party of a call does.

/** The number of relay ports to test on each relay. The relay picks them at random. */
const SAMPLES = 4;
const STUN_TIMEOUT_MILLIS = 3000;
/** Any port that the browser's socket does not have. */
const UNUSED_PORT = 65_535;

/** @typedef {{host: string, port: number, open: boolean}} PortSample */

/**
 * @param {number} millis
 * @param {AbortSignal} signal
 * @returns {Promise<void>}
 */
const timeout = (millis, signal) => new Promise((resolve) => {
  setTimeout(resolve, millis);
  signal.addEventListener('abort', () => resolve(), {once: true});
});

/**
 * Returns the first candidate of a type that a connection gathers.
 * @param {RTCPeerConnection} connection
 * @param {RTCIceCandidateType} type
 * @returns {Promise<RTCIceCandidate>}
 */
const gathered = (connection, type) => new Promise((resolve) => {
  connection.addEventListener('icecandidate', ({candidate}) => {
    if (candidate?.candidate.split(' ')[7] === type) resolve(candidate);
  });
});

/**
 * Returns the browser's address as a relay sees it, which may differ from the address that loaded this page.
 * @param {string} url the relay's UDP URL
 * @param {AbortSignal} signal
 * @returns {Promise<string>} empty if the browser does not reveal it
 */
export async function reflexiveAddress(url, signal) {
  const connection = new RTCPeerConnection({iceServers: [{urls: url.replace(/^turn:|\?.*/g, '').replace(/^/, 'stun:')}]});
  try {
    const reflexive = gathered(connection, 'srflx');
    connection.createDataChannel('address');
    await connection.setLocalDescription(await connection.createOffer());
    const candidate = await Promise.race([reflexive, timeout(STUN_TIMEOUT_MILLIS, signal)]);
    return candidate?.candidate.split(' ')[4] ?? '';
  } finally {
    connection.close();
  }
}

/**
 * Tests several relay ports of one relay. A port that could not be allocated is left out.
 * @param {string} host
 * @param {RTCIceServer} server
 * @param {string} address the browser's reflexive address
 * @param {number} seconds
 * @param {AbortSignal} signal
 * @returns {Promise<PortSample[]>}
 */
export async function sampleRange(host, server, address, seconds, signal) {
  const over = timeout(seconds * 1000, signal);
  const samples = await Promise.all(Array.from({length: SAMPLES}, () => samplePort(server, address, over)));
  return samples.flatMap((sample) => (sample ? [{host, ...sample}] : []));
}

/**
 * @param {RTCIceServer} server
 * @param {string} address
 * @param {Promise<void>} over
 * @returns {Promise<{port: number, open: boolean} | null>}
 */
async function samplePort(server, address, over) {
  const relayed = new RTCPeerConnection({iceServers: [server], iceTransportPolicy: 'relay'});
  const direct = new RTCPeerConnection();
  try {
    const allocated = gathered(relayed, 'relay');
    const channel = direct.createDataChannel('range');
    const opened = new Promise((resolve) => channel.addEventListener('open', () => resolve(true)));
    const offer = await direct.createOffer();
    await direct.setLocalDescription(offer);
    await relayed.setRemoteDescription(offer);
    const answer = await relayed.createAnswer();
    await relayed.setLocalDescription(answer);
    await direct.setRemoteDescription(answer);
    const candidate = await Promise.race([allocated, over]);
    if (!candidate) return null;
    // The relayed side gets the right address with a wrong port. That installs the permission, which ignores ports, without
    // sending the packet that would open the relay port in a stateful firewall.
    await relayed.addIceCandidate({candidate: `candidate:1 1 udp 1 ${address} ${UNUSED_PORT} typ host`, sdpMLineIndex: 0});
    await direct.addIceCandidate(candidate);
    return {port: Number(candidate.candidate.split(' ')[5]), open: Boolean(await Promise.race([opened, over]))};
  } finally {
    relayed.close();
    direct.close();
  }
}
