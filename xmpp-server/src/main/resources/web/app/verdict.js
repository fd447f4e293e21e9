// Computes the dashboard's headline: whether users can log in and call and, if not, what to do.
import {has, lasting, list, moment, number, say, span} from './say.js';

/**
 * @typedef {import('./kinds.js').Seen} Seen
 * @typedef {import('./kinds.js').Peer} Peer
 *
 * @typedef {object} Wrong a problem with its cause and remedy
 * @property {import('./parts.js').Sign} sign
 * @property {string} what
 * @property {string} why
 * @property {string} todo
 * @property {string} [command]
 * @property {string} [more]
 * @property {{href: string, words: string}} [link]
 * @property {boolean} [english] whether the text comes from the node and is in English
 *
 * @typedef {object} Verdict
 * @property {import('./parts.js').Sign} sign
 * @property {string} title
 * @property {string} lead
 * @property {Wrong[]} wrongs
 * @property {string} caption below the drawing
 */

const START = 'bin/trestle run --config conf/trestle.conf';
/** These alarms are derived from the status instead, in more detail. */
const TOLD_HERE = ['xmppClusterQuorumLost', 'xmppClusterPeerMissing'];

/** The first estimate of each event's time, cached because later estimates vary slightly. */
const moments = /** @type {Map<string, number>} */ (new Map());

/**
 * @param {string} what
 * @param {number} millisAgo
 */
function since(what, millisAgo) {
  const estimate = Date.now() - millisAgo;
  const before = moments.get(what);
  if (before !== undefined && Math.abs(before - estimate) < 5000) return before;
  moments.set(what, estimate);
  return estimate;
}

/** @param {string} address */
const host = (address) => address.replace(/:\d+$/, '');
/** @param {string} address */
const port = (address) => address.slice(address.lastIndexOf(':') + 1);

/** @param {Seen} seen */
export const lostPeers = ({status}) => status.peers.filter((peer) => !peer.up && peer.id !== status.self);

/** @param {Pick<Seen, 'status'>} seen */
export const serves = ({status}) => !['NO QUORUM', 'JOINING'].includes(status.state);

/** @param {Seen} seen */
export const leader = ({status}) => status.peers.find((peer) => peer.leader);

/** @param {Seen} seen */
export const own = ({status}) => status.peers.find((peer) => peer.id === status.self)?.name ?? status.self;

/** @param {Seen} seen */
export const needed = ({status}) => Math.floor(status.quorum.voters / 2) + 1;

/**
 * Returns when the current leader was elected.
 * @param {Seen} seen
 */
export const leadsSince = ({status}) =>
  status.sinceLeaderChangeMillis === null ? null : since(`${status.leader} leads ${status.term}`, status.sinceLeaderChangeMillis);

/**
 * @param {Peer} peer
 * @returns {Wrong}
 */
function missing(peer) {
  const names = {node: peer.name, host: host(peer.cluster), port: port(peer.cluster)};
  return {
    sign: 'care',
    what: peer.lastHeardMillis === null
      ? say('peer.never', names)
      : say('peer.lost', {...names, time: moment(since(peer.id, peer.lastHeardMillis))}),
    why: say('peer.why', names),
    todo: say('peer.todo', names),
    command: START,
    more: say('peer.port', names),
    link: {href: `#/do/xmpp/cluster/remove?node=${encodeURIComponent(peer.name)}`, words: say('peer.remove', names)}};
}

/**
 * @param {import('./kinds.js').Alarm} alarm
 * @returns {Wrong}
 */
const alarm = ({type, words, cure}) =>
  ({sign: 'care', what: has(`alarm.${type}`) ? say(`alarm.${type}`) : words, why: has(`alarm.${type}`) ? words : '', todo: cure, english: true});

/**
 * @param {Seen} seen
 * @returns {Verdict}
 */
export function judge(seen) {
  const {status} = seen;
  const lost = lostPeers(seen);
  const names = list(lost.map((peer) => peer.name));
  const up = {up: status.quorum.up, needed: needed(seen), voters: status.quorum.voters};
  if (seen.silentSince) {
    return {sign: 'stop', title: say('silent', {node: own(seen)}), lead: say('silent.lead', {time: moment(seen.silentSince)}),
      wrongs: [], caption: say('silent.caption', {time: moment(seen.silentSince)})};
  }
  const wrongs = [...lost.map(missing), ...seen.alarms.filter((each) => !TOLD_HERE.includes(each.type)).map(alarm)];
  if (!serves(seen)) {
    return {sign: 'stop', title: say('no-quorum'), lead: say(lost.length ? 'no-quorum.lead' : 'no-quorum.election', {node: own(seen), nodes: names}),
      wrongs: [...notice(seen), ...wrongs.map((wrong) => ({...wrong, sign: /** @type {const} */ ('stop'), link: undefined}))],
      caption: say('caption.shut', up)};
  }
  if (lost.length) {
    const leads = leadsSince(seen);
    const now = {node: leader(seen)?.name ?? '', time: leads ? moment(leads) : '', nodes: names};
    return {sign: 'care', title: say('lost', {nodes: names}),
      lead: say(status.quorum.mayLose > 0 ? 'lost.lead' : 'lost.lead.last', now), wrongs, caption: say('caption.lost', up)};
  }
  if (wrongs.length) {
    return {sign: 'care', title: say('mend', {count: wrongs.length}), lead: say('mend.lead'), wrongs, caption: say('caption.well', up)};
  }
  if (seen.load && (!seen.domain || !seen.load.users)) {
    return {sign: 'rest', title: say('first'), lead: say('first.lead'), wrongs, caption: status.peers.length === 1 ? say('caption.alone') : say('caption.well', up)};
  }
  if (status.peers.length === 1) {
    return {sign: 'well', title: say('alone'), lead: say('alone.lead'), wrongs, caption: say('caption.alone')};
  }
  return {sign: 'well', title: say('well'), lead: say(['well.lead.none', 'well.lead.one'][status.quorum.mayLose] ?? 'well.lead', {count: status.quorum.mayLose}),
    wrongs, caption: say('caption.well', up)};
}

/**
 * Returns the node's notice about its membership, if there is one.
 * @param {Seen} seen
 * @returns {Wrong[]}
 */
const notice = ({status}) =>
  (status.notice ? [{sign: 'stop', what: say('notice'), why: status.notice, todo: '', english: true}] : []);

/**
 * Returns the figures shown below the drawing.
 * @param {Seen} seen
 * @returns {[string, string][]}
 */
export function facts(seen) {
  const {quorum} = seen.status;
  const leads = leadsSince(seen);
  const first = leader(seen);
  const [latest, before] = seen.terms;
  const gap = before?.leaderlessMillis;
  /** @type {[string, string][]} */
  const told = [
    [say('fact.quorum'), say('fact.quorum.value', {up: quorum.up, voters: quorum.voters, needed: needed(seen)})],
    [say('fact.leader'), !first ? say('fact.leader.none')
      : leads ? say('fact.leader.value', {node: first.name, time: span((Date.now() - leads) / 1000)}) : first.name]];
  if (first && latest && gap !== undefined && Date.now() - Date.parse(latest.from) < 3_600_000) {
    told.push([say('fact.gap'), lasting(gap)]);
  }
  const delays = (seen.load?.nodes ?? []).flatMap(({node, answers, delayMicros}) =>
    (answers && delayMicros !== undefined ? [say('fact.delay.value', {node, count: number(delayMicros / 1000, {maximumSignificantDigits: 2})})] : []));
  if (delays.length) told.push([say('fact.delay'), list(delays)]);
  return told;
}
