// Connects the local sources to a peer connection, which has one transceiver for each source, in the same order.
import {kindOf} from './local-media.js';

/** Every browser has these codecs. Offering all others too would triple the size of a session description. */
const CODECS = /\/(opus|VP8|rtx)$/i;

/**
 * @param {RTCPeerConnection} connection
 * @param {import('./local-media.js').Source} source
 * @param {MediaStreamTrack | null} track
 * @param {RTCRtpTransceiverInit} options
 */
export function addSource(connection, source, track, options) {
  const transceiver = connection.addTransceiver(track ?? kindOf(source), options);
  const codecs = RTCRtpReceiver.getCapabilities(kindOf(source))?.codecs.filter(({mimeType}) => CODECS.test(mimeType));
  if (codecs) transceiver.setCodecPreferences?.(codecs);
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
