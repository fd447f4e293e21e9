// Divides a video track into simulcast layers, each with half the height of the next.
import {FRAME_RATES} from './video-reduction.js';

/** The stream IDs from the lowest layer to the highest, which is the order that the call bridge expects. */
const RIDS = ['l', 'm', 'h'];
/** The smallest pictures, in pixels, that browsers encode in two layers and in three. */
const MIN_PIXELS = [480 * 270, 960 * 540];

/**
 * Returns the encodings for a track. A small source uses only the lower layers, of which the highest has its full size.
 * @param {MediaStreamTrack | null} track
 * @param {number} reduction how many of the highest layers a camera omits. A shared screen must stay legible.
 */
export function simulcastEncodings(track, reduction) {
  const steps = track?.contentHint === 'detail' ? 0 : reduction;
  const {width = 1280, height = 720} = track?.getSettings() ?? {};
  const top = MIN_PIXELS.filter((pixels) => width * height >= pixels).length;
  return RIDS.map((rid, layer) => ({rid, active: layer <= Math.max(0, top - steps), maxFramerate: FRAME_RATES[steps],
    scaleResolutionDownBy: 2 ** Math.max(0, top - layer)}));
}

/**
 * Adapts a sender's layers to the size of its track, which changes with the camera and when a shared window is resized.
 * @param {RTCRtpSender} sender
 * @param {number} reduction
 */
export async function adaptLayers(sender, reduction) {
  const parameters = sender.getParameters(), wanted = simulcastEncodings(sender.track, reduction);
  // A browser without simulcast has negotiated a single encoding.
  if (!sender.track || parameters.encodings.length !== wanted.length) return;
  const differs = parameters.encodings.some(({active, maxFramerate, scaleResolutionDownBy}, layer) =>
    active !== wanted[layer].active || maxFramerate !== wanted[layer].maxFramerate || scaleResolutionDownBy !== wanted[layer].scaleResolutionDownBy);
  if (!differs) return;
  parameters.encodings.forEach((encoding, layer) => Object.assign(encoding, wanted[layer]));
  await sender.setParameters(parameters);
}
