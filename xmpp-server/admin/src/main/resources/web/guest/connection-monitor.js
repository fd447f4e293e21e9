// Reads the statistics of one peer connection: whether anything arrives, how much is lost, and which path the media takes.

const SAMPLE_MILLIS = 250, MEASUREMENT_MILLIS = 1000;

/**
 * @typedef {{received: number, lost: number}} Packets
 * @typedef {object} Measurement what has happened within one second
 * @property {Map<string, Packets>} inbound by the ID of the media section
 * @property {number | null} outboundLoss the share of the sent packets that the other side has missed, from 0 to 1
 * @property {number | null} rttMillis
 * @property {string} transport `direct`, `relay-udp`, `relay-tcp`, `relay-tls` or `none`
 * @property {string} relay the host and port of the TURN server in use
 * @property {number} codecMillis the time that video codecs in software have taken
 * @property {boolean} isCpuLimited whether the browser has reduced the video that it sends because of the processor
 */

/**
 * @param {Iterable<Packets | undefined>} parts
 * @returns {Packets}
 */
export const totalOf = (parts) => [...parts].reduce((/** @type {Packets} */ sum, part) =>
  ({received: sum.received + (part?.received ?? 0), lost: sum.lost + (part?.lost ?? 0)}), {received: 0, lost: 0});

export class ConnectionMonitor {
  /** For how long nothing has arrived. It counts samples, so a paused page does not mistake its pause for silence. */
  silentMillis = 0;
  /** For how long no audio has arrived. An open microphone sends continuously, also while it is muted. */
  audioSilentMillis = Infinity;
  /** For how long something has arrived in every sample, up to the present silence. */
  steadyMillis = 0;
  /** The media packets sent and received so far. */
  packets = 0;
  #peerKeepsItsPair;
  /** The candidate pairs of the previous sample, by ID. @type {Map<string, any>} */
  #pairs = new Map();
  /** The ID of the pair on which data has last arrived. */
  #dataPair = '';
  #audioPackets = 0;
  /** The reports of the previous measurement. @type {RTCStatsReport | null} */
  #previous = null;

  /**
   * @param {boolean} peerKeepsItsPair whether the other side keeps sending on a candidate pair that has failed, as Janus does. The
   *     browser may have selected another pair, whose connectivity checks then say nothing about the media.
   */
  constructor(peerKeepsItsPair = false) {
    this.#peerKeepsItsPair = peerKeepsItsPair;
  }

  /**
   * Samples the connection until it is closed.
   * @param {RTCPeerConnection} connection
   * @param {{sampled: () => void, measured: (measurement: Measurement) => void}} events
   * @param {() => boolean} isOneOfMany whether to sample only once per measurement, because reading statistics is expensive
   */
  async run(connection, {sampled, measured}, isOneOfMany = () => false) {
    const isClosed = () => connection.signalingState === 'closed';
    for (let elapsed = 0; !isClosed();) {
      const millis = isOneOfMany() ? MEASUREMENT_MILLIS - elapsed % MEASUREMENT_MILLIS : SAMPLE_MILLIS;
      elapsed += millis;
      await new Promise((resolve) => setTimeout(resolve, millis));
      const stats = isClosed() ? null : await connection.getStats().catch(() => null);
      if (!stats || isClosed()) continue;
      this.#sample([...stats.values()], millis);
      if (elapsed % MEASUREMENT_MILLIS === 0) measured(this.#measure(stats));
      sampled();
    }
  }

  /**
   * @param {any[]} reports
   * @param {number} millis the time since the previous sample
   */
  #sample(reports, millis) {
    let audioPackets = 0;
    this.packets = 0;
    for (const {type, kind, packetsReceived = 0, packetsSent = 0} of reports) {
      if (type === 'inbound-rtp' && kind === 'audio') audioPackets += packetsReceived;
      if (type === 'inbound-rtp' || type === 'outbound-rtp') this.packets += packetsReceived + packetsSent;
    }
    // The total drops when the browser discards a stream.
    const hasAudio = audioPackets > this.#audioPackets;
    const hasTraffic = this.#hasReceived(reports.filter(({type}) => type === 'candidate-pair')) || hasAudio;
    if (hasTraffic) this.steadyMillis = this.silentMillis ? 0 : this.steadyMillis + millis;
    this.silentMillis = hasTraffic ? 0 : this.silentMillis + millis;
    this.audioSilentMillis = hasAudio ? 0 : this.audioSilentMillis + millis;
    this.#audioPackets = audioPackets;
  }

  /**
   * Returns whether data or a relevant response to a connectivity check has arrived since the previous sample.
   * @param {any[]} pairs
   */
  #hasReceived(pairs) {
    /** @param {string} counter */
    const increased = (counter) => pairs.filter((pair) => pair[counter] > (this.#pairs.get(pair.id)?.[counter] ?? 0));
    const [data] = increased('bytesReceived'), answered = increased('responsesReceived');
    this.#pairs = new Map(pairs.map((pair) => [pair.id, pair]));
    this.#dataPair = data?.id ?? this.#dataPair;
    return Boolean(data) || answered.some(({id}) => !this.#peerKeepsItsPair || id === this.#dataPair);
  }

  /**
   * @param {RTCStatsReport} stats
   * @returns {Measurement}
   */
  #measure(stats) {
    const reports = [...stats.values()], previous = this.#previous;
    this.#previous = stats;
    /** @type {(report: any, counter: string) => number} */
    const increase = (report, counter) => Math.max(0, (report?.[counter] ?? 0) - (previous?.get(report?.id)?.[counter] ?? 0));
    /** @type {Map<string, Packets>} */
    const inbound = new Map();
    /** The layers of one source are encoded together, so their times overlap. @type {Map<string, number>} */
    const codecSeconds = new Map();
    let sent = 0, missed = 0;
    for (const report of reports) {
      if (report.kind === 'video' && !report.powerEfficientEncoder && !report.powerEfficientDecoder) {
        const codec = `${report.type} ${report.mid}`;
        codecSeconds.set(codec, Math.max(codecSeconds.get(codec) ?? 0, increase(report, 'totalEncodeTime') + increase(report, 'totalDecodeTime')));
      }
      if (report.type === 'inbound-rtp') {
        inbound.set(report.mid, totalOf([inbound.get(report.mid), {received: increase(report, 'packetsReceived'), lost: increase(report, 'packetsLost')}]));
      } else if (report.type === 'remote-inbound-rtp') {
        const packets = increase(stats.get(report.localId), 'packetsSent');
        sent += packets;
        missed += packets * (report.fractionLost ?? 0);
      }
    }
    // Firefox marks the pair in use, and the other browsers name it in the report of the transport.
    const pair = stats.get(reports.find(({type}) => type === 'transport')?.selectedCandidatePairId) ?? reports.find(({selected}) => selected);
    const local = stats.get(pair?.localCandidateId), relayProtocol = local?.relayProtocol ?? (local?.candidateType === 'relay' ? 'udp' : '');
    return {
      inbound, outboundLoss: sent ? missed / sent : null,
      rttMillis: pair?.currentRoundTripTime === undefined ? null : pair.currentRoundTripTime * 1000,
      transport: !local ? 'none' : relayProtocol ? `relay-${relayProtocol}` : 'direct',
      relay: (relayProtocol && /^turns?:([^?]+)/.exec(local.url ?? '')?.[1]) || '',
      codecMillis: 1000 * [...codecSeconds.values()].reduce((sum, seconds) => sum + seconds, 0),
      isCpuLimited: reports.some(({qualityLimitationReason}) => qualityLimitationReason === 'cpu'),
    };
  }
}
