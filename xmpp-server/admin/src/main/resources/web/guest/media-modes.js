// The interface between a call and the module that carries its media. The call bridge names the mode when a participant joins.
import {JanusMedia} from './janus.js';
import {MeshMedia} from './mesh.js';

/** @typedef {import('./local-media.js').Source} Source */
/**
 * @typedef {object} MediaContext what a media module may use
 * @property {import('./client.js').Client} client
 * @property {string} callJid
 * @property {string} ownJid the local participant's JID in the call
 * @property {string} session identifies the local participant's stay, which a rejoin ends
 * @property {ReadonlyMap<string, import('./participant.js').Person>} people the other participants, by their JID in the call
 * @property {Source[]} sources the sources that the call can carry
 * @property {(source: Source) => MediaStreamTrack | null} track returns the local track to send
 * @property {RTCConfiguration} network the relays and the transport policy
 * @property {boolean} canReplace whether the bridge accepts new connections beside the current ones
 * @property {() => number} reduction returns by how many steps this computer reduces video
 * @property {() => Promise<void>} refresh updates the relays in `network`
 * @property {() => void} changed reports that the result of `remote` has changed for some participant
 * @property {(measurement: import('./connection-monitor.js').Measurement) => void} measured reports the statistics of a connection
 * @property {() => void} failed reports the failure of a connection
 * @property {() => void} replaced reports that new connections have taken over
 * @property {() => void} rejoin discards the module with all its connections, and joins again with a new one
 */
/**
 * @typedef {object} RemoteMedia what arrives from one participant
 * @property {Partial<Record<Source, MediaStreamTrack>>} tracks
 * @property {import('./quality.js').LinkState} state
 * @property {import('./quality.js').Quality} quality
 * @property {() => number} loudness returns the level of the microphone, from 0 to 1
 */
/**
 * @typedef {object} CallMedia one stay in a call; it starts to connect when it is created
 * @property {import('./quality.js').Link} [server] the path to the media server; absent in a mode without one
 * @property {(jid: string) => RemoteMedia | null} remote
 * @property {(jid: string) => void} participantChanged a participant has joined, has rejoined or has changed its state
 * @property {(jid: string) => void} participantLeft
 * @property {(jid: string, source: Source, pixels: number) => void} [displayed] reports the height at which a video is shown; 0 if it is hidden
 * @property {() => void} tracksChanged the result of `track` or `reduction` may have changed
 * @property {() => void} resumed the XMPP session has moved to another node, so a relay may have failed too
 * @property {(iq: Element) => boolean} handleRequest answers a request from the call or a participant; false if it is unknown
 * @property {() => void} close
 */

/** @type {Record<string, (context: MediaContext) => CallMedia>} */
export const MEDIA_MODES = {mesh: (context) => new MeshMedia(context), janus: (context) => new JanusMedia(context)};
