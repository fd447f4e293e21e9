// Rates the network paths of a call, and decides whose connection is at fault. Nothing here touches the page.

/** @typedef {'' | 'good' | 'fair' | 'poor'} Quality empty if nothing is known */
/** @typedef {'connecting' | 'connected' | 'reconnecting'} LinkState */
/** @typedef {{state: LinkState, quality: Quality}} Link the path to another participant or to the media server */

/** @type {Quality[]} */
const LEVELS = ['', 'good', 'fair', 'poor'];
/** The packet loss and the round-trip time from which a path is fair, and those from which it is poor. */
const LOSS_LIMITS = [0.03, 0.1], RTT_LIMITS_MILLIS = [500, 1200];
/** The rating is the median of this many measurements, so that one burst of loss changes nothing. */
const WINDOW = 5;
/** The fewest packets from which a loss rate is computed. */
const MIN_PACKETS = 10;

/** @param {Quality[]} qualities */
const worst = (...qualities) => LEVELS[Math.max(0, ...qualities.map((each) => LEVELS.indexOf(each)))];
/** @param {Quality[]} qualities */
const best = (qualities) => LEVELS.find((level) => level && qualities.includes(level)) ?? '';
/** @param {Quality} quality */
const isBad = (quality) => quality === 'fair' || quality === 'poor';

/** Follows the measurements of one path. */
export class QualityRating {
  /** @type {number[]} */
  #levels = [];

  /** @returns {Quality} */
  get value() {
    const known = this.#levels.filter(Boolean).sort();
    return known.length < 2 ? '' : LEVELS[known[(known.length - 1) >> 1]];
  }

  /**
   * @param {import('./connection-monitor.js').Packets} inbound
   * @param {number | null} outboundLoss
   * @param {number | null} rttMillis
   */
  add({received, lost}, outboundLoss, rttMillis) {
    const loss = received + lost < MIN_PACKETS ? outboundLoss : Math.max(lost / (received + lost), outboundLoss ?? 0);
    /** @type {(value: number | null, limits: number[]) => number} */
    const level = (value, limits) => (value === null ? 0 : 1 + limits.filter((limit) => value >= limit).length);
    this.#levels = [...this.#levels, Math.max(level(loss, LOSS_LIMITS), level(rttMillis, RTT_LIMITS_MILLIS))].slice(-WINDOW);
  }
}

/**
 * @typedef {object} Assessment
 * @property {Quality} own the quality of the local connection, which the other participants are told
 * @property {Map<string, Quality>} others by JID
 * @property {'none' | 'connecting' | 'reconnecting' | 'good' | 'own' | 'between' | 'other' | 'several' | 'other-reconnecting'} summary
 * @property {string} jid the participant whom the summary names
 */

/**
 * A fault that all paths share is local, and a fault of one path among several is the other participant's. With a single path and no
 * media server, the page cannot know which end is at fault, and says so.
 * @param {boolean} isSignaling whether the page is connected to the call bridge
 * @param {Link | undefined} server the path to the media server, if there is one
 * @param {(Link & {jid: string, reported: Quality})[]} links `reported` is what that participant says about its own connection
 * @returns {Assessment}
 */
export function assess(isSignaling, server, links) {
  const connected = links.filter(({state}) => state === 'connected');
  // A media server passes on the gaps in a participant's stream, which say nothing about the local connection.
  const telling = server ? connected.filter(({reported}) => !isBad(reported)) : connected.length > 1 ? connected : [];
  const own = worst(server?.quality ?? '', best(telling.map(({quality}) => quality)));
  const others = new Map(links.map(({jid, quality, reported}) => [jid, worst(reported, isBad(own) ? '' : quality)]));
  const poor = links.filter(({jid}) => others.get(jid) === 'poor'), fair = links.filter(({jid}) => others.get(jid) === 'fair');
  const troubled = poor.length ? poor : fair, lost = links.filter(({state}) => state === 'reconnecting');
  /** @type {(summary: Assessment['summary'], jid?: string) => Assessment} */
  const result = (summary, jid = '') => ({own, others, summary, jid});

  // While the bridge answers, one lost path is no sign of a local fault: the other participant may have closed a laptop.
  if (!isSignaling || (server ? server.state === 'reconnecting' : lost.length > 1 && !connected.length)) return result('reconnecting');
  if (server?.state === 'connecting') return result('connecting');
  if (own === 'poor' || (own === 'fair' && !poor.length)) return result('own');
  if (lost.length) return result(lost.length > 1 ? 'several' : 'other-reconnecting', lost[0].jid);
  if (troubled.length) return result(troubled.length > 1 ? 'several' : server || connected.length > 1 ? 'other' : 'between', troubled[0].jid);
  if (connected.length < links.length) return result('connecting');
  return result(own || links.some(({quality}) => quality) ? 'good' : 'none');
}
