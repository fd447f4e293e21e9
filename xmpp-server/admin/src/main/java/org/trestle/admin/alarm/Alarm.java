package org.trestle.admin.alarm;

import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.List;

/**
 * A condition that needs an operator's attention. The Javadoc of each type constant is its description in
 * {@code docs/reference/alarms.md}. A capability declares its own types.
 *
 * @param type one of the constants below, or a type of a capability; a released type never changes
 * @param about the affected item, such as the name of a node; empty if the type can occur only once
 * @param reason the {@code failureReason} of the {@code /api/v1} API
 * @param description describes the condition for an operator
 * @param remedy tells the operator what to do
 */
public record Alarm(String type, String about, String reason, String description, String remedy) {
    /** The node cannot reach a majority of its cluster, so it refuses clients and call bridges. */
    public static final String QUORUM_LOST = "xmppClusterQuorumLost";

    /** A member of the cluster, which may be a witness, is down or unreachable. The alarm lasts until the member serves again. */
    public static final String PEER_MISSING = "xmppClusterPeerMissing";

    /** Two members have the same address. A reinstalled node has joined before its old identity was removed. */
    public static final String PEER_DOUBLE = "xmppClusterPeerDouble";

    /** A copy of a member's machine runs beside that member, and the cluster refuses it. */
    public static final String PEER_CLONED = "xmppClusterPeerCloned";

    /**
     * Two running members cannot exchange packets, or only small ones, or only one can connect. One of them leaves its clients to the other nodes,
     * unless the link leads to a witness.
     */
    public static final String LINK_BROKEN = "xmppClusterLinkBroken";

    /** Members have committed different changes, after a restore of machines or two takeovers. One history must be chosen. */
    public static final String HISTORY_FORKED = "xmppClusterHistoryForked";

    /** The members have run different releases for an hour, so the cluster does not use the newer one's features and fixes. */
    public static final String VERSIONS_MIXED = "xmppClusterVersionsMixed";

    /** An operator has drained a node, and it does not accept connections. */
    public static final String PEER_DRAINING = "xmppClusterPeerDraining";

    /** A node has lost a service in its restart, has not returned, or holds the restart slot without progress. No other node gets the slot. */
    public static final String RESTART_BLOCKED = "restartBlocked";

    /** The cluster, or all its relays, edges or call bridges, would stop if this site failed. */
    public static final String SITE_NOT_REDUNDANT = "siteNotRedundant";

    /** Some nodes have a site label, and others have none. */
    public static final String SITE_LABEL_MISSING = "siteLabelMissing";

    /** A site has taken over, and members of the superseded cluster have not rejoined. */
    public static final String SITE_NOT_REJOINED = "siteNotRejoined";

    /** While a site is down, the witness has run out of room for its log. Recent archives are now in only one site. */
    public static final String WITNESS_LOG_FULL = "witnessLogFull";

    /** A configured call bridge tries to connect and is refused. The alarm ends when it connects, or 1 to 10 minutes after its last attempt, depending on how often it has retried. */
    public static final String BRIDGE_REFUSED = "xmppRegistrationFailure";

    /** A pool has been unable to serve a new call for 15 s: its instances are drained, gone, not working or refuse all calls, or the state is full. */
    public static final String POOL_UNAVAILABLE = "xmppPoolUnavailable";

    /** A component that matches no configured call bridge is refused repeatedly. The alarm ends when that bridge is added, or when the component has missed three attempts, at most 10 minutes after the last. */
    public static final String COMPONENT_REFUSED = "xmppComponentRefused";

    /** A certificate has expired, or expires within 30 days or within the last quarter of its validity period. */
    public static final String CERTIFICATE_ENDING = "certificateEnding";

    /** The clients of a domain will reject its certificate. */
    public static final String CERTIFICATE_REFUSED = "certificateRefused";

    /** A certificate lacks a name that clients use to connect. */
    public static final String CERTIFICATE_NAME_MISSING = "certificateNameMissing";

    /** A node could not read {@code trestle.clients.certificate-authorities} at its start, so it accepts no client certificates. */
    public static final String CLIENT_CA_UNUSABLE = "clientCaUnusable";

    /** A renewed certificate could not be obtained or loaded. The previous certificate remains in use. */
    public static final String CERTIFICATE_NOT_RENEWED = "certificateNotRenewed";

    /** The cluster's CA or a certificate between members expires within a year, or a member has missed a rotation of the CA. */
    public static final String CLUSTER_CERTIFICATE_NOT_RENEWED = "clusterCertificateNotRenewed";

    /** A node cannot read a secret from a file that its options name. {@link #about} is the node, a slash and the option. */
    public static final String SECRET_UNUSABLE = "secretUnusable";

    /** A node uses a secret whose file may hold something else. {@link #about} is the node, a slash and the option. */
    public static final String SECRET_AMBIGUOUS = "secretAmbiguous";

    /** A stored secret is the predictable output of a tool, such as a header or a template. It keeps working until it is replaced. */
    public static final String SECRET_GUESSABLE = "secretGuessable";

    /** The XMPP service is disabled on a node. */
    public static final String XMPP_DISABLED = "xmppDisabled";

    /** The TURN relay of a node is enabled but is not running. */
    public static final String RELAY_STOPPED = "turnStopped";

    /**
     * The host lacks an address that other hosts can reach or that a service should listen on, or the relay's public name
     * does not resolve.
     */
    public static final String ADDRESS_UNUSABLE = "addressUnusable";

    /** The disk that holds a node's data directory is full or nearly full. */
    public static final String DISK_FULL = "diskFull";

    /** A disk of a node makes no progress. The node leaves leadership and its clients to the other nodes if it can. */
    public static final String DISK_STALLED = "diskStalled";

    /** An event loop or a thread of the Raft log makes no progress. The node leaves leadership and its clients to the other nodes if it can. */
    public static final String THREAD_STUCK = "threadStuck";

    /** A node cannot write its copy of the store, or the file is damaged. Other nodes answer its reads. */
    public static final String STORE_FAILED = "storeFailed";

    /** A node's copy of the store lacks records that no reachable member has. */
    public static final String STORE_INCOMPLETE = "storeIncomplete";

    /** A node's copy of the store differs from another intact copy, and the cluster cannot tell which one to keep. */
    public static final String STORE_DIVERGED = "storeDiverged";

    /** A node's store is near its total limit or its disk reserve. New data is refused when a majority has reached one. */
    public static final String STORE_FULL = "storeFull";

    /** A node cannot use the archives' PostgreSQL database. Chat continues, but older history cannot be read. */
    public static final String DATABASE_UNAVAILABLE = "databaseUnavailable";

    /** A restore or a rollback was interrupted, so archives, profiles or uploaded files are missing until it is repeated. */
    public static final String RESTORE_UNFINISHED = "restoreUnfinished";

    /** A node is close to its file descriptor limit and will soon be unable to accept connections. */
    public static final String DESCRIPTORS_USED = "fileDescriptorsUsed";

    /** A node-wide budget is nearly full, or has refused requests. {@link #about} is the node, a slash and the budget. */
    public static final String BUDGET_EXHAUSTED = "budgetExhausted";

    /** Stanzas arrive faster than the cluster commits them, so a node is slowing down its heaviest senders. */
    public static final String OVERLOADED = "overloaded";

    /** Stanzas have waited for 10 s for a component or a service account, or 64 KiB of them for another server. {@code about} is the recipient's address. */
    public static final String RECIPIENT_BACKLOG = "xmppRecipientBacklog";

    /** Other programs, the hypervisor or a limit withhold processor time, memory or disk time from a node. It replaces that node's alarm {@code overloaded}. */
    public static final String HOST_STARVED = "hostStarved";

    /** A configured limit has refused clients in the last five minutes, and has not been changed since. {@link #about} is the node, a slash and the option. */
    public static final String LIMIT_REACHED = "limitReached";

    /** A background task is failing. {@link #about} is the node, a slash and the task. */
    public static final String TASK_FAILING = "backgroundTaskFailing";

    /** The clock of a node differs from the clocks of the other nodes. */
    public static final String CLOCK_OFF = "clockOff";

    /** The majority of the clocks has jumped. Nothing is deleted because of the jump until it is confirmed. */
    public static final String CLOCK_JUMPED = "clockJumped";

    /** Messages are archived with a date in the future, because a clock was once ahead. */
    public static final String STORE_TIME_AHEAD = "storeTimeAhead";

    /** A TURN server cannot be used. {@link #about} is its ID. */
    public static final String RELAY_UNAVAILABLE = "turnServerUnavailable";

    /** A TURN server refuses the credentials that the cluster issues or stores for it. */
    public static final String RELAY_CREDENTIALS_REFUSED = "turnCredentialsRefused";

    /** Returns the values of the type constants. */
    public static List<String> types() {
        List<String> types = new ArrayList<>();
        for (Field constant : Alarm.class.getFields()) {
            try {
                types.add((String) constant.get(null));
            } catch (IllegalAccessException impossible) {
                throw new LinkageError("a public constant is not accessible", impossible);
            }
        }
        return types;
    }
}
