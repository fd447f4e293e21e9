// Computes the dashboard's headline: the state of the cluster and, if something is wrong, what to do. The status says nothing about
// DNS or firewalls, so the cluster is called healthy only after the doctor has found no outage.
import {qualifyCommands} from '../../shared/components.js';
import {hasText, formatMillis, formatList, formatTime, formatNumber, t, formatSeconds} from '../../shared/i18n.js';
import {describe, electionTimes} from './timeline.js';

/**
 * @typedef {import('../api-types.js').DashboardData} DashboardData
 * @typedef {import('../api-types.js').Peer} Peer
 *
 * @typedef {object} Problem a problem with its cause and remedy
 * @property {import('../../shared/components.js').Sign} sign
 * @property {string} title
 * @property {string} cause
 * @property {string} remedy
 * @property {string} [command]
 * @property {{href: string, label: string}} [link]
 * @property {boolean} [english] whether the text comes from the node and is in English
 *
 * @typedef {object} Verdict
 * @property {import('../../shared/components.js').Sign} sign
 * @property {string} title
 * @property {string} lead
 * @property {Problem[]} problems
 * @property {string} caption below the drawing
 */

/** A node that has been down for less time is probably restarting, so its removal is not offered. */
const OFFER_REMOVAL_AFTER_MILLIS = 15 * 60_000;

/** The first estimate of each event's time, cached because later estimates vary slightly. */
const eventTimes = /** @type {Map<string, number>} */ (new Map());

/**
 * @param {string} eventKey
 * @param {number} millisAgo
 */
function since(eventKey, millisAgo) {
  const estimate = Date.now() - millisAgo;
  const before = eventTimes.get(eventKey);
  if (before !== undefined && Math.abs(before - estimate) < 5000) return before;
  eventTimes.set(eventKey, estimate);
  return estimate;
}

/** @param {string} address */
const host = (address) => address.replace(/:\d+$/, '');
/** @param {string} address */
const port = (address) => address.slice(address.lastIndexOf(':') + 1);

/** @param {DashboardData} seen */
export const lostPeers = ({status}) => status.peers.filter((peer) => !peer.up && peer.id !== status.self);

/**
 * A node keeps its role until its lease ends, but it has lost its service as soon as too few members are up.
 * @param {Pick<DashboardData, 'status'>} seen
 */
export const isServing = ({status}) => !['NO QUORUM', 'JOINING'].includes(status.state) && status.quorum.up >= quorumSize({status});

/** @param {DashboardData} seen */
export const leader = (seen) => (isServing(seen) ? seen.status.peers.find((peer) => peer.leader && peer.up) : undefined);

/** @param {DashboardData} seen */
export const ownName = ({status}) => status.peers.find((peer) => peer.id === status.self)?.name ?? status.self;

/** @param {Pick<DashboardData, 'status'>} seen */
export const quorumSize = ({status}) => Math.floor(status.quorum.voters / 2) + 1;

/**
 * Returns when the current leader was elected.
 * @param {DashboardData} seen
 */
export const leaderSince = ({status}) =>
  status.sinceLeaderChangeMillis === null ? null : since(`${status.leader} leads ${status.term}`, status.sinceLeaderChangeMillis);

/**
 * @param {Peer} peer
 * @param {DashboardData} seen
 * @returns {Problem}
 */
function missingPeer(peer, {alarms, incidents}) {
  const raised = alarms.find((each) => each.type === 'xmppClusterPeerMissing' && each.about === peer.name);
  const latest = (incidents ?? []).filter(({ongoing}) => ongoing).flatMap(({cause, events}) => [cause, ...events])
    .filter(({what, about}) => what.startsWith('node-') && about === peer.name).pop();
  const exit = latest?.why === 'killed' || latest?.why === 'stopped' ? describe([latest]) : '';
  const mayBeLost = peer.lastHeardMillis === null || peer.lastHeardMillis > OFFER_REMOVAL_AFTER_MILLIS;
  const names = {node: peer.name, host: host(peer.cluster), port: port(peer.cluster)};
  const title = peer.lastHeardMillis === null
    ? t('peer.never', names)
    : t('peer.lost', {...names, time: formatTime(since(peer.id, peer.lastHeardMillis))});
  if (raised && raised.failureReason !== 'connectFailure') {
    return {sign: 'care', title, cause: raised.words, remedy: qualifyCommands(raised.cure), english: true};
  }
  return {
    sign: 'care',
    title,
    cause: exit || t('peer.why', names),
    remedy: t(exit ? 'peer.todo' : 'peer.check', names),
    // The command depends on how that node is installed. The alarm's remedy has it in double quotes.
    command: raised?.cure.match(/"([^"]+)"/)?.[1],
    link: mayBeLost ? {href: `#/do/xmpp/cluster/remove?node=${encodeURIComponent(peer.name)}`, label: t('peer.remove', names)} : undefined};
}

/**
 * Returns whether an alarm explains why a node that runs does not count as up.
 * @param {Peer} peer
 * @param {DashboardData} seen
 */
const hasOtherAlarm = ({name}, {alarms}) => !alarms.some(({type, about}) => type === 'xmppClusterPeerMissing' && about === name)
  && alarms.some(({type, about}) => (['diskStalled', 'threadStuck'].includes(type) && about === name)
    || ['xmppClusterLinkBroken', 'xmppClusterHistoryForked', 'xmppClusterPeerCloned'].includes(type));

/**
 * @param {import('../api-types.js').Alarm} alarm
 * @param {boolean} stops whether it stops a service
 * @returns {Problem}
 */
const alarm = ({type, words, cure}, stops) =>
  ({sign: stops ? 'stop' : 'care', title: hasText(`alarm.${type}`) ? t(`alarm.${type}`) : words, cause: hasText(`alarm.${type}`) ? words : '', remedy: qualifyCommands(cure), english: true});

/**
 * Returns whether the status shows an alarm's problem in more detail. It does not for a node that answers, but does not serve.
 * The alarm about an unreachable node can outlast its return.
 * @param {import('../api-types.js').Alarm} alarm
 * @param {Peer[]} lost
 */
const isDerived = ({type, about, failureReason}, lost) => type === 'xmppClusterQuorumLost'
  || (type === 'xmppClusterPeerMissing' && (failureReason === 'connectFailure' || lost.some(({name}) => name === about)));

/**
 * Returns a problem if call bridges are configured and none is connected.
 * @param {DashboardData} seen
 * @returns {Problem[]}
 */
function absentBridges({load}) {
  if (!load?.callbridges.length || load.callbridges.some((bridge) => bridge.nodes.length)) return [];
  return [{sign: 'care', title: t('no-bridge'), cause: t('no-bridge.why'), remedy: t('no-bridge.todo'), command: `probe callbridge ${load.callbridges[0].callbridge}`}];
}

/**
 * Returns the doctor's findings, with the root cause first. Those that repeat an alarm are omitted.
 * @param {DashboardData} seen
 * @returns {Problem[]}
 */
function diagnosed({doctor, alarms, domain, load}) {
  // The doctor also finds that a new node is not set up, which the setup steps explain better.
  if (!domain || !(load?.users || load?.callbridges.length)) return [];
  return (doctor?.findings ?? []).filter((finding) => !alarms.some((each) => repeats(finding, each))).map(({layer, stops, words, cure}) => {
    const [advice, ...lines] = cure.split('\n');
    return {sign: stops.length ? 'stop' : 'care', title: t(stops.length ? 'doctor.outage' : 'doctor.also', {layer: t(`layer.${layer}`)}), cause: words,
      remedy: lines.length ? '' : qualifyCommands(advice), english: true, link: lines.length || stops.length ? doctorLink() : undefined};
  });
}

const doctorLink = () => ({href: '#/doctor', label: t('doctor')});

/**
 * The descriptions of one problem differ in its age, but its remedy stays.
 * @param {import('../doctor.js').Finding} finding
 * @param {import('../api-types.js').Alarm} raised
 */
const repeats = (finding, raised) => finding.cure === raised.cure || finding.words.startsWith(raised.words);

/**
 * Returns whether the doctor has found that an alarm's problem stops a service.
 * @param {import('../api-types.js').Alarm} raised
 * @param {DashboardData} seen
 */
const isOutage = (raised, {doctor}) => (doctor?.findings ?? []).some((finding) => finding.stops.length && repeats(finding, raised));

/**
 * Says what the doctor has verified, and what it has not. Call bridges are optional, so they are omitted if none is in use.
 * @param {import('../doctor.js').Report} report
 */
function evidence({answers}) {
  /** @type {(key: string, some: typeof answers) => string[]} */
  const sentence = (key, some) => (some.length ? [t(key, {what: formatList(some.map(({question}) => t(`purpose.${question}`)))})] : []);
  return [...sentence('healthy.verified', answers.filter(({result}) => result === 'verified')),
    ...sentence('healthy.unverified', answers.filter(({question, result, because}) => result !== 'verified' && (because || question !== 'callBridges')))].join(' ');
}

/**
 * @param {DashboardData} data
 * @returns {Verdict}
 */
export function computeVerdict(data) {
  const {status} = data;
  const lost = lostPeers(data);
  const names = formatList(lost.map((peer) => peer.name));
  const up = {up: status.quorum.up, needed: quorumSize(data), voters: status.quorum.voters};
  if (data.silentSince) {
    return {sign: 'stop', title: t('unresponsive', {node: ownName(data)}), lead: t('unresponsive.lead', {time: formatTime(data.silentSince)}),
      problems: [], caption: t('unresponsive.caption', {time: formatTime(data.silentSince)})};
  }
  const problems = [...lost.filter((peer) => !hasOtherAlarm(peer, data)).map((peer) => missingPeer(peer, data)),
    ...data.alarms.filter((each) => !isDerived(each, lost)).map((each) => alarm(each, isOutage(each, data))),
    ...(data.isCurrent && !data.starting.length ? absentBridges(data) : [])];
  if (!isServing(data)) {
    return {sign: 'stop', title: t('no-quorum'), lead: t(lost.length ? 'no-quorum.lead' : 'no-quorum.election', {node: ownName(data), nodes: names}),
      problems: [...notice(data), ...takeoverAdvice(data), ...problems.map((problem) => ({...problem, sign: /** @type {const} */ ('stop'), link: undefined}))],
      caption: t('caption.no-quorum', up)};
  }
  const findings = diagnosed(data);
  problems.unshift(...findings.filter(({sign}) => sign === 'stop'));
  const warnings = findings.filter(({sign}) => sign !== 'stop');
  if (problems.length) problems.push(...warnings);
  if (lost.length && !leader(data)) {
    return {sign: 'care', title: t('electing', {nodes: names}), lead: t('no-quorum.election', {node: ownName(data)}), problems, caption: t('caption.lost', up)};
  }
  if (lost.length) {
    const electedAt = leaderSince(data);
    const now = {node: leader(data)?.name ?? '', time: electedAt ? formatTime(electedAt) : '', nodes: names};
    return {sign: 'care', title: t('lost', {nodes: names}),
      lead: t(status.quorum.mayLose > 0 ? 'lost.lead' : 'lost.lead.last', now), problems, caption: t('caption.lost', up)};
  }
  if (data.starting.length) {
    return {sign: 'rest', title: t('starting', {nodes: formatList(data.starting)}), lead: t('starting.lead'), problems, caption: t('caption.healthy', up)};
  }
  if (problems.length) {
    return {sign: 'care', title: t('problems', {count: problems.length}), lead: t('problems.lead'), problems, caption: t('caption.healthy', up)};
  }
  // Warnings alone do not make the cluster unhealthy.
  if (warnings.length) problems.push({sign: 'care', title: t('doctor.warnings', {count: warnings.length}), cause: '', remedy: '', link: doctorLink()});
  if (!data.load || !data.isCurrent || data.load.nodes.some((node) => !node.answers)) {
    return {sign: 'rest', title: t('unverified'), lead: t('unverified.lead'), problems, caption: t('caption.healthy', up)};
  }
  if (!data.domain || !data.load.users) {
    return {sign: 'rest', title: t('setup'), lead: t('setup.lead'), problems, caption: status.peers.length === 1 ? t('caption.standalone') : t('caption.healthy', up)};
  }
  if (!data.doctor) {
    return {sign: 'rest', title: t('unverified'), lead: t(data.doctor === null ? 'doctor.unavailable' : 'doctor.running'), problems,
      caption: status.peers.length === 1 ? t('caption.standalone') : t('caption.healthy', up)};
  }
  const doctor = evidence(data.doctor);
  if (status.peers.length === 1) {
    return {sign: 'well', title: t('standalone'), lead: `${t('standalone.lead')} ${doctor}`, problems, caption: t('caption.standalone')};
  }
  const tolerance = t(['healthy.lead.none', 'healthy.lead.one'][status.quorum.mayLose] ?? 'healthy.lead', {count: status.quorum.mayLose});
  return {sign: 'well', title: t('healthy'), lead: `${tolerance} ${doctor}`, problems, caption: t('caption.healthy', up)};
}

/**
 * Returns the node's notice about its membership, if there is one.
 * @param {DashboardData} seen
 * @returns {Problem[]}
 */
const notice = ({status}) =>
  (status.notice ? [{sign: 'stop', title: t('notice'), cause: status.notice, remedy: '', english: true}] : []);

/**
 * Returns the advice to take over if only this node's site is left.
 * @param {DashboardData} seen
 * @returns {Problem[]}
 */
const takeoverAdvice = ({status}) =>
  (status.mayTakeOver && !status.notice ? [{sign: 'stop', title: t('site.advice'), cause: '', remedy: t('site.advice.todo'), command: 'site takeover'}] : []);

/**
 * Returns the figures shown below the drawing.
 * @param {DashboardData} data
 * @returns {[string, string][]}
 */
export function facts(data) {
  const {quorum} = data.status;
  const electedAt = leaderSince(data);
  const first = leader(data);
  // A quick election must not hide the outage before it, so this is the longest time among the incidents of the last hour.
  const gap = Math.max(0, ...(data.incidents ?? []).filter((incident) => electionTimes([incident]).some((at) => Date.now() - Date.parse(at) < 3_600_000))
    .map((incident) => incident.leaderlessMillis));
  /** @type {[string, string][]} */
  const entries = [
    [t('fact.quorum'), t('fact.quorum.value', {up: quorum.up, voters: quorum.voters, needed: quorumSize(data)})],
    [t('fact.leader'), !first ? t('fact.leader.none')
      : electedAt ? t('fact.leader.value', {node: first.name, time: formatSeconds((Date.now() - electedAt) / 1000)}) : first.name]];
  if (first && gap) entries.push([t('fact.gap'), formatMillis(gap)]);
  const delays = (data.load?.nodes ?? []).flatMap(({node, answers, delayMicros}) =>
    (answers && delayMicros !== undefined ? [t('fact.delay.value', {node, count: formatNumber(delayMicros / 1000, {maximumSignificantDigits: 2})})] : []));
  if (delays.length) entries.push([t('fact.delay'), formatList(delays)]);
  return entries;
}
