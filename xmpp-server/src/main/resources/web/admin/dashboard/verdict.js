// Computes the dashboard's headline: the state of the cluster and, if something is wrong, what to do. The status says nothing about
// DNS or firewalls, so the headline never claims that users can log in or call; the doctor verifies that.
import {qualifyCommands} from '../../shared/components.js';
import {hasText, formatMillis, formatList, formatTime, formatNumber, t, formatSeconds} from '../../shared/i18n.js';

/**
 * @typedef {import('../api-types.js').DashboardData} DashboardData
 * @typedef {import('../api-types.js').Peer} Peer
 *
 * @typedef {object} Problem a problem with its cause and remedy
 * @property {import('../../shared/components.js').Sign} sign
 * @property {string} what
 * @property {string} why
 * @property {string} todo
 * @property {string} [command]
 * @property {string} [more]
 * @property {{href: string, words: string}} [link]
 * @property {boolean} [english] whether the text comes from the node and is in English
 *
 * @typedef {object} Verdict
 * @property {import('../../shared/components.js').Sign} sign
 * @property {string} title
 * @property {string} lead
 * @property {Problem[]} wrongs
 * @property {string} caption below the drawing
 */

/** A node that has been down for less time is probably restarting, so its removal is not offered. */
const OFFER_REMOVAL_AFTER_MILLIS = 15 * 60_000;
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

/** @param {DashboardData} seen */
export const lostPeers = ({status}) => status.peers.filter((peer) => !peer.up && peer.id !== status.self);

/** @param {Pick<DashboardData, 'status'>} seen */
export const isServing = ({status}) => !['NO QUORUM', 'JOINING'].includes(status.state);

/** @param {DashboardData} seen */
export const leader = ({status}) => status.peers.find((peer) => peer.leader);

/** @param {DashboardData} seen */
export const ownName = ({status}) => status.peers.find((peer) => peer.id === status.self)?.name ?? status.self;

/** @param {DashboardData} seen */
export const quorumSize = ({status}) => Math.floor(status.quorum.voters / 2) + 1;

/**
 * Returns when the current leader was elected.
 * @param {DashboardData} seen
 */
export const leaderSince = ({status}) =>
  status.sinceLeaderChangeMillis === null ? null : since(`${status.leader} leads ${status.term}`, status.sinceLeaderChangeMillis);

/**
 * @param {Peer} peer
 * @param {import('../api-types.js').Alarm[]} alarms
 * @returns {Problem}
 */
function missing(peer, alarms) {
  // The command depends on how that node is installed. The alarm's remedy has it in double quotes.
  const remedy = alarms.find((each) => each.type === 'xmppClusterPeerMissing' && each.about === peer.name)?.cure;
  const mayBeLost = peer.lastHeardMillis === null || peer.lastHeardMillis > OFFER_REMOVAL_AFTER_MILLIS;
  const names = {node: peer.name, host: host(peer.cluster), port: port(peer.cluster)};
  return {
    sign: 'care',
    what: peer.lastHeardMillis === null
      ? t('peer.never', names)
      : t('peer.lost', {...names, time: formatTime(since(peer.id, peer.lastHeardMillis))}),
    why: t('peer.why', names),
    todo: t('peer.todo', names),
    command: remedy?.match(/"([^"]+)"/)?.[1],
    more: t('peer.port', names),
    link: mayBeLost ? {href: `#/do/xmpp/cluster/remove?node=${encodeURIComponent(peer.name)}`, words: t('peer.remove', names)} : undefined};
}

/**
 * @param {import('../api-types.js').Alarm} alarm
 * @returns {Problem}
 */
const alarm = ({type, words, cure}) =>
  ({sign: 'care', what: hasText(`alarm.${type}`) ? t(`alarm.${type}`) : words, why: hasText(`alarm.${type}`) ? words : '', todo: qualifyCommands(cure), english: true});

/**
 * Returns a problem if call bridges are configured and none is connected.
 * @param {DashboardData} seen
 * @returns {Problem[]}
 */
function absentBridges({load}) {
  if (!load?.callbridges.length || load.callbridges.some((bridge) => bridge.nodes.length)) return [];
  return [{sign: 'care', what: t('no-bridge'), why: t('no-bridge.why'), todo: t('no-bridge.todo'), command: `probe callbridge ${load.callbridges[0].callbridge}`}];
}

/**
 * @param {DashboardData} seen
 * @returns {Verdict}
 */
export function computeVerdict(seen) {
  const {status} = seen;
  const lost = lostPeers(seen);
  const names = formatList(lost.map((peer) => peer.name));
  const up = {up: status.quorum.up, needed: quorumSize(seen), voters: status.quorum.voters};
  if (seen.silentSince) {
    return {sign: 'stop', title: t('silent', {node: ownName(seen)}), lead: t('silent.lead', {time: formatTime(seen.silentSince)}),
      wrongs: [], caption: t('silent.caption', {time: formatTime(seen.silentSince)})};
  }
  const wrongs = [...lost.map((peer) => missing(peer, seen.alarms)), ...seen.alarms.filter((each) => !TOLD_HERE.includes(each.type)).map(alarm),
    ...(isServing(seen) ? absentBridges(seen) : [])];
  if (!isServing(seen)) {
    return {sign: 'stop', title: t('no-quorum'), lead: t(lost.length ? 'no-quorum.lead' : 'no-quorum.election', {node: ownName(seen), nodes: names}),
      wrongs: [...notice(seen), ...wrongs.map((wrong) => ({...wrong, sign: /** @type {const} */ ('stop'), link: undefined}))],
      caption: t('caption.shut', up)};
  }
  if (lost.length) {
    const leads = leaderSince(seen);
    const now = {node: leader(seen)?.name ?? '', time: leads ? formatTime(leads) : '', nodes: names};
    return {sign: 'care', title: t('lost', {nodes: names}),
      lead: t(status.quorum.mayLose > 0 ? 'lost.lead' : 'lost.lead.last', now), wrongs, caption: t('caption.lost', up)};
  }
  if (wrongs.length) {
    return {sign: 'care', title: t('mend', {count: wrongs.length}), lead: t('mend.lead'), wrongs, caption: t('caption.well', up)};
  }
  if (!seen.load || seen.load.nodes.some((node) => !node.answers)) {
    return {sign: 'rest', title: t('unverified'), lead: t('unverified.lead'), wrongs, caption: t('caption.well', up)};
  }
  if (!seen.domain || !seen.load.users) {
    return {sign: 'rest', title: t('first'), lead: t('first.lead'), wrongs, caption: status.peers.length === 1 ? t('caption.alone') : t('caption.well', up)};
  }
  if (status.peers.length === 1) {
    return {sign: 'well', title: t('alone'), lead: `${t('alone.lead')} ${t('well.doctor')}`, wrongs, caption: t('caption.alone')};
  }
  const tolerance = t(['well.lead.none', 'well.lead.one'][status.quorum.mayLose] ?? 'well.lead', {count: status.quorum.mayLose});
  return {sign: 'well', title: t('well'), lead: `${tolerance} ${t('well.doctor')}`, wrongs, caption: t('caption.well', up)};
}

/**
 * Returns the node's notice about its membership, if there is one.
 * @param {DashboardData} seen
 * @returns {Problem[]}
 */
const notice = ({status}) =>
  (status.notice ? [{sign: 'stop', what: t('notice'), why: status.notice, todo: '', english: true}] : []);

/**
 * Returns the figures shown below the drawing.
 * @param {DashboardData} seen
 * @returns {[string, string][]}
 */
export function facts(seen) {
  const {quorum} = seen.status;
  const leads = leaderSince(seen);
  const first = leader(seen);
  const [latest, before] = seen.terms;
  const gap = before?.leaderlessMillis;
  /** @type {[string, string][]} */
  const told = [
    [t('fact.quorum'), t('fact.quorum.value', {up: quorum.up, voters: quorum.voters, needed: quorumSize(seen)})],
    [t('fact.leader'), !first ? t('fact.leader.none')
      : leads ? t('fact.leader.value', {node: first.name, time: formatSeconds((Date.now() - leads) / 1000)}) : first.name]];
  if (first && latest && gap !== undefined && Date.now() - Date.parse(latest.from) < 3_600_000) {
    told.push([t('fact.gap'), formatMillis(gap)]);
  }
  const delays = (seen.load?.nodes ?? []).flatMap(({node, answers, delayMicros}) =>
    (answers && delayMicros !== undefined ? [t('fact.delay.value', {node, count: formatNumber(delayMicros / 1000, {maximumSignificantDigits: 2})})] : []));
  if (delays.length) told.push([t('fact.delay'), formatList(delays)]);
  return told;
}
