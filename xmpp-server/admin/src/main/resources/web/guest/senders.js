// Connects the local sources to a peer connection, which has one transceiver for each source, in the same order.
import {isHandheld} from './handheld.js';
import {kindOf} from './local-media.js';

/** Every browser has these codecs. Offering all others too would triple the size of a session description. */
const CODECS = /\/(opus|VP8|rtx)$/i;

/**
 * Returns whether a codec is the constrained baseline profile of H.264, which phones encode in hardware (RFC 7742 6.2).
 * @param {RTCRtpCodec} codec
 */
const isH264 = ({mimeType, sdpFmtpLine = ''}) =>
  /\/H264$/i.test(mimeType) && sdpFmtpLine.includes('packetization-mode=1') && /profile-level-id=42e0/i.test(sdpFmtpLine);

/**
 * Returns the codecs to offer, with the preferred one first.
 * @param {RTCRtpCodec[]} supported
 * @param {boolean} prefersH264
 */
export function selectCodecs(supported, prefersH264) {
  const common = supported.filter(({mimeType}) => CODECS.test(mimeType)), h264 = supported.filter(isH264).slice(0, 1);
  return prefersH264 ? [...h264, ...common] : [...common, ...h264];
}

/**
 * @param {RTCPeerConnection} connection
 * @param {import('./local-media.js').Source} source
 * @param {MediaStreamTrack | null} track
 * @param {RTCRtpTransceiverInit} options
 */
export function addSource(connection, source, track, options) {
  const transceiver = connection.addTransceiver(track ?? kindOf(source), options);
  const supported = RTCRtpReceiver.getCapabilities(kindOf(source))?.codecs;
  if (supported) transceiver.setCodecPreferences?.(selectCodecs(supported, isHandheld()));
}

/**
 * Makes every sender carry the current track of its source.
 * @param {RTCPeerConnection} connection
 * @param {Pick<import('./media-modes.js').MediaContext, 'sources' | 'track'>} context
 */
export async function updateSenders(connection, {sources, track}) {
  await Promise.all(connection.getTransceivers().map(({sender, receiver}, index) => {
    const source = sources[index], wanted = source && kindOf(source) === receiver.track.kind ? track(source) : null;
    return sender.track === wanted || sender.replaceTrack(wanted);
  }));
}

/**
 * Changes the only encoding of a sender, once that is negotiated.
 * @param {RTCRtpSender} sender
 * @param {RTCRtpEncodingParameters} changes
 */
export async function setEncoding(sender, changes) {
  const parameters = sender.getParameters();
  if (!parameters.encodings?.length) return;
  Object.assign(parameters.encodings[0], changes);
  await sender.setParameters(parameters);
}
