// The consoles of the other nodes.
import {el} from '../shared/dom.js';

/** @typedef {import('./api-types.js').Peer} Peer */

/**
 * Returns the URL of a node's console, which is assumed to have the same port as this one.
 * @param {Peer} peer
 */
export const consoleOf = (peer) => `https://${peer.client.replace(/:\d+$/, '')}${location.port && `:${location.port}`}/`;

/** @param {import('./api-types.js').Status} status */
export const otherNodes = ({peers, self}) => peers.filter((peer) => peer.id !== self && !peer.witness);

/** @param {Peer[]} peers */
export const consoleLinks = (peers) => el('ul', {class: 'ways'},
  ...peers.map((peer) => el('li', {}, el('a', {href: consoleOf(peer)}, peer.name), ' ', el('bdi', {class: 'mono soft'}, consoleOf(peer)))));
