// The interface between a call and the module that carries its media. The call bridge names the mode when a participant joins.
import {JanusMedia} from './janus.js';
import {MeshMedia} from './mesh.js';

/**
 * @typedef {object} MediaContext what a media module may use
 * @property {import('./client.js').Client} client
 * @property {string} callJid
 * @property {string} ownJid the local participant's JID in the call
 * @property {string} session identifies the local participant's stay, which a rejoin ends
 * @property {ReadonlyMap<string, import('./call.js').Person>} people the other participants, by their JID in the call
 * @property {import('./devices.js').Devices} own
 * @property {RTCConfiguration} network the relays and the transport policy
 * @property {() => Promise<void>} refresh updates the relays in `network`
 * @property {() => void} changed reports that the result of `remote` has changed for some participant
 * @property {() => void} rejoin discards the module with all its connections, and joins again with a new one
 */
/**
 * @typedef {object} RemoteMedia what the tile of one participant plays
 * @property {MediaStream} stream the tile replaces its video element when this is another object
 * @property {RTCPeerConnectionState} state
 * @property {() => number} loudness returns the audio level, from 0 to 1
 */
/**
 * @typedef {object} CallMedia one stay in a call; it starts to connect when it is created
 * @property {boolean} [reachesServer] whether the media server is connected; absent in a mode without one
 * @property {(jid: string) => RemoteMedia | null} remote
 * @property {(jid: string) => void} participantChanged a participant has joined, has rejoined or has changed its state
 * @property {(jid: string) => void} participantLeft
 * @property {(jid: string, pixels: number) => void} [displayed] reports the height at which a video is shown; 0 if it is hidden
 * @property {(kind: string) => void} trackChanged the local `audio` or `video` track has changed
 * @property {() => void} resumed the XMPP session has moved to another node, so a relay may have failed too
 * @property {(iq: Element) => boolean} handleRequest answers a request from the call or a participant; false if it is unknown
 * @property {(notice: Element) => void} handleNotice receives the child of a headline message from the call
 * @property {() => void} close
 */

/** @type {Record<string, (context: MediaContext) => CallMedia>} */
export const MEDIA_MODES = {mesh: (context) => new MeshMedia(context), janus: (context) => new JanusMedia(context)};
