// Draws the QR codes that the server has encoded.
import {svg} from './dom.js';

/** The light border that a QR code needs, in modules. */
const QUIET_ZONE = 4;

/**
 * @param {string} modules the rows of the code, in which 1 is a dark module
 * @param {string} label
 */
export function qrCode(modules, label) {
  const rows = modules.split(' '), size = rows.length + 2 * QUIET_ZONE;
  const path = rows.flatMap((row, y) => [...row.matchAll(/1+/g)].map(({0: run, index}) => `M${index + QUIET_ZONE} ${y + QUIET_ZONE}h${run.length}v1h-${run.length}z`));
  return svg('svg', {class: 'qr', viewBox: `0 0 ${size} ${size}`, role: 'img', 'aria-label': label, 'shape-rendering': 'crispEdges'},
    svg('rect', {width: size, height: size, fill: '#fff'}), svg('path', {d: path.join(''), fill: '#000'}));
}
