// Type definitions for the API responses that the pages use.

/**
 * @typedef {object} Peer
 * @property {string} id
 * @property {string} name
 * @property {string} client address and port
 * @property {string} cluster address and port
 * @property {boolean} leader
 * @property {boolean} voting
 * @property {boolean} up
 * @property {number | null} lastHeardMillis
 * @property {boolean} [draining] whether the node is being drained
 * @property {string} [site]
 * @property {boolean} [witness]
 * @property {number} [roundTripMicros] from the node that answers; only for a witness or a member that has a site
 *
 * @typedef {object} Status `xmpp cluster status`
 * @property {string} state
 * @property {boolean} clustered
 * @property {string} self
 * @property {string | null} leader
 * @property {number} term
 * @property {number | null} sinceLeaderChangeMillis
 * @property {{up: number, voters: number, mayLose: number}} quorum
 * @property {string | null} notice
 * @property {boolean} [mayTakeOver] whether the quorum is lost and only this node's site is left
 * @property {Peer[]} peers
 *
 * @typedef {object} NodeLoad
 * @property {string} node
 * @property {boolean} answers
 * @property {string} [at]
 * @property {number} [people]
 * @property {number} [guests] included in `people`
 * @property {number} [delayMicros] the round-trip time
 * @property {number} [relaysUdp]
 * @property {number} [relaysTcp]
 * @property {number} [relaysTls]
 * @property {number} [bytesRelayed]
 * @property {Record<string, number>} [refused]
 *
 * @typedef {{callbridge: string, jid: string, nodes: string[], pool?: boolean}} BridgeConnection
 * @typedef {{nodes: NodeLoad[], callbridges: BridgeConnection[], users: number}} Load `xmpp load`
 *
 * @typedef {{at: string, what: string, about: string, why?: string, from?: string, to?: string, awayMillis?: number, endedCalls?: EndedCalls}} Event
 * @typedef {{count: number, participants: number, calls: string[]}} EndedCalls
 *
 * @typedef {object} Incident of `xmpp cluster incidents`
 * @property {string} from
 * @property {number} [durationMillis] absent if it ended with the removal of a node
 * @property {boolean} ongoing
 * @property {Event} cause
 * @property {'no-quorum' | 'outage' | 'calls-ended' | 'failover' | 'none'} effect
 * @property {number} outageMillis
 * @property {number} leaderlessMillis
 * @property {string[]} nodes
 * @property {Event[]} events
 *
 * @typedef {{type: string, about: string, failureReason: string, words: string, cure: string}} Alarm
 * @typedef {{at: string, node: string, level: string, source: string, message: string}} LogLine
 * @typedef {{cause: string, node: string, username?: string, detail: string, count: number, last: string}} Refusal
 *
 * @typedef {object} Rates `xmpp rates`; each list has one value per `secondsEach`, oldest first
 * @property {number} secondsEach
 * @property {string} [since]
 * @property {number[]} stanzas
 * @property {number[]} logins
 * @property {number[]} bytesRelayed
 * @property {number[]} refusals
 *
 * @typedef {object} DashboardData the dashboard's data
 * @property {Status} status
 * @property {boolean} isCurrent whether the node had a quorum when it supplied the other data
 * @property {string[]} starting the nodes that have returned in the last moments
 * @property {Load | null} load
 * @property {{calls: number, participants: number}[]} hosts the connected call bridges that host spaces
 * @property {Incident[] | null} incidents newest first; null until they are loaded
 * @property {Alarm[]} alarms
 * @property {Refusal[]} refusals
 * @property {LogLine[]} log
 * @property {string} domain
 * @property {import('./doctor.js').Report | null} [doctor] absent until the doctor has run, and null if it could not run
 * @property {number} silentSince when the node stopped responding, or 0
 */

export {};
