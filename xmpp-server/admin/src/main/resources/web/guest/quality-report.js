// Tells the server how the call is going, so that the operator can see it. docs/reference/spaces-protocol.md describes the report.
import {totalOf} from './connection-monitor.js';
import {xml} from './xmpp.js';

const QUALITY = 'urn:trestle:call-quality:0';
export const REPORT_MILLIS = 15_000;

export class QualityReport {
  failures = 0;
  reconnects = 0;
  #packets = {received: 0, lost: 0};
  /** The latest measurement with a path. @type {import('./connection-monitor.js').Measurement | null} */
  #path = null;

  /** @param {import('./connection-monitor.js').Measurement} measurement */
  add(measurement) {
    const packets = totalOf(measurement.inbound.values());
    this.#packets = totalOf([this.#packets, packets]);
    if (measurement.transport !== 'none' && (packets.received || !this.#packets.received)) this.#path = measurement;
  }

  /**
   * Sends what has happened since the previous report, if anything. The result is ignored.
   * @param {import('./client.js').Client} client
   * @param {string} call
   * @param {string} mode
   */
  send(client, call, mode) {
    const {received, lost} = this.#packets, path = this.#path, {failures, reconnects} = this;
    if (!path && !failures && !reconnects) return;
    client.sendIq('set', client.domain, xml('report', QUALITY, {
      call, mode, transport: path?.transport ?? 'none', relay: path?.relay || null, received, failures, reconnects,
      loss: received + lost ? ((100 * lost) / (received + lost)).toFixed(1) : null, rtt: path?.rttMillis?.toFixed(0)})).catch(() => undefined);
    this.#packets = {received: 0, lost: 0};
    this.#path = null;
    this.failures = this.reconnects = 0;
  }
}
