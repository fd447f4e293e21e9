package org.trestle.deploy.simulation.loader;

import java.util.regex.Pattern;

/**
 * A defect that the simulation can inject into the server, to show that it finds it. {@link Patches} and {@link CallPatches} implement them.
 *
 * <p>A few hundred seeds pass without these mechanisms, so do not rely on the simulation when you change one. {@code ORDER_BETWEEN_PATHS}
 * excuses an archived message that does not wait for a direct one in {@code FailoverBuffer}. A replay's wait for the new standby matters only
 * after two failures; {@code JournalReplayTest} checks it. The checks for a replayed room message overlap in this workload.
 * {@code NO_REBIND_GUARD}, the sender's wait after its own move, the sorting of the stanzas that arrive during a move, and
 * {@code FailoverBuffer.releaseEarlier} guard rare races.
 */
public enum Defect {
    /** Reverts dec24989: the sender's node does not reroute the archived messages for an ended session on a lost node. */
    ARCHIVED_MESSAGE_FORGOTTEN("NoLossRule: m\\d+ .* to dave"),
    /** Reverts f10a3646: a stanza that arrives before the move of its session is sent back to the previous node. */
    EARLY_STANZA_SENT_BACK("NoBounceRule"),
    /** Reverts fbd74878: an archived message does not wait for the direct stanzas that are queued on a busy loop. */
    ARCHIVED_MESSAGE_OVERTAKES("OrderingRule: .* got unarchived.* after m"),
    /** Invariant 1: a node keeps serving its sessions without a lease. */
    NO_FENCING("FencingRule"),
    /** Invariant 2: a stanza is sent to the client before the standby has it. */
    DELIVERY_BEFORE_REPLICATION("No(Duplicates|Loss)Rule"),
    /** Invariant 3: a stanza is acknowledged before other nodes have it. */
    ACKNOWLEDGEMENT_BEFORE_REPLICATION("NoLossRule|SessionSurvivalRule"),
    /** Invariant 4: sequence numbers are ignored. */
    NO_DUPLICATE_FILTER("NoDuplicatesRule"),
    /** Invariant 5: the frames in flight to a lost node are returned late, and stay behind newer stanzas. */
    LATE_RETURN_OF_FRAMES("OrderingRule"),
    /** A direct stanza takes effect before the standby has it. */
    NO_JOURNAL_WAIT("NoDuplicatesRule|GivenUpRule"),
    /** A session's next node counts the stanzas of the journal without replaying them. */
    NO_REPLAY("NoLossRule"),
    /** A restored session ignores the message that only the log has accepted. */
    NO_LOG_COUNT("NoDuplicatesRule|GivenUpRule|ArchiveExactlyOnceRule"),
    /** Every message precedes its entry in the journal, although earlier ones are unconfirmed. */
    JOURNAL_ALWAYS_SKIPPED("SessionSurvivalRule"),
    /** A resumption is answered before the stanzas of the journal are settled. */
    RESUMED_BEFORE_SETTLED("No(Duplicates|Loss)Rule|GivenUpRule|ArchiveExactlyOnceRule"),
    /** The log takes a session's commits from a node that no longer serves it. */
    NO_COMMIT_FENCE("NoDuplicatesRule|GivenUpRule|ArchiveExactlyOnceRule"),
    /** The log takes a message whose predecessor has failed. */
    NO_COMMIT_CHAIN("NoLossRule"),
    /** The message after a refused one is committed before the standby has the error. */
    NO_REFUSAL_WAIT("NoLossRule"),
    /** A direct stanza does not wait until the other nodes have applied its sender's commits. */
    NO_WAIT_FOR_LOG("OrderingRule"),
    /** A commit does not wait until the other nodes have received its sender's direct stanzas. */
    NO_WAIT_FOR_BUS("OrderingRule"),
    /** The stanzas that a lost node has not confirmed are not sent to their recipients' next nodes. */
    FRAMES_NOT_RESENT("NoLossRule"),
    /** A resumption waits until an absent component has confirmed its stanzas. */
    RESUMPTION_AWAITS_COMPONENT("ResumptionRule"),
    /** An acknowledgement waits for the stanza's recipient. */
    NO_CUSTODY("LivenessRule"),
    /** A sender's stanzas wait until the standby adopts a session on which their order depends. */
    NO_EARLY_ADOPTION("LivenessRule"),
    /** An owed stanza is acknowledged, although the standby does not get it. */
    OWED_NOT_REPLICATED("NoLossRule|OrderingRule"),
    /** A sender continues on another node without copies of its owed stanzas. */
    OWED_NOT_CLAIMED("OrderingRule"),
    /** A new login does not queue behind the owed stanzas of the previous one. */
    OWED_NOT_CLAIMED_AT_LOGIN("OrderingRule"),
    /** The stanzas of an ended session leave their component's queue. */
    OWED_DISCARDED_AT_END("NoLossRule: .* from dave.* to bridge "),
    /** A standby does not take over the owed stanzas of a lost node. */
    OWED_NOT_ROUTED("NoLossRule"),
    /** A second device gets no copies of direct messages. */
    NO_CARBONS("CarbonRule"),
    /** A sender's stanzas do not wait when they change between the bus and the log. */
    NO_WAIT_BETWEEN_PATHS("OrderingRule"),
    /** A direct stanza does not wait for the stanzas from the log that are queued for its recipient. */
    NO_WAIT_FOR_LOG_QUEUE("OrderingRule"),
    /** A stanza is acknowledged while it is buffered for its recipient's failover. */
    NO_WAIT_FOR_FORWARDING("OrderingRule|NoLossRule"),
    /** Like {@link #LATE_RETURN_OF_FRAMES}, but only a stanza for a failing session does not fetch the older frames. */
    NO_EARLY_RETURN_OF_FRAMES("OrderingRule"),
    /** A new session accepts overtaken stanzas that were sent to the session that it has replaced. */
    NO_REBIND_GUARD("OrderingRule"),
    /** The state machine does not reject a resent archived message. */
    NO_ARCHIVE_SENDERS("NoDuplicatesRule|ArchiveExactlyOnceRule"),
    /** The queue of a link to another server accepts resent stanzas. */
    NO_LINK_FILTER("NoDuplicatesRule"),
    /** A standby does not fetch the state of a session whose new node has failed before it had replicated it. */
    INTERRUPTED_MOVE_ENDS_SESSION("SessionSurvivalRule"),
    /** A stanza is acknowledged while only the nodes of one site have it. */
    ACKNOWLEDGEMENT_WITHIN_SITE("NoLossRule|OrderingRule"),
    /** A node chooses its standby without regard to sites. */
    STANDBY_IGNORES_SITES("SessionSurvivalRule"),
    /** The stanzas that a component's lost connection has not confirmed are not sent again. */
    COMPONENT_STANZAS_DROPPED("NoLossRule: .* to (bridge|connector) "),
    /** The stanzas for a component that has lost its connection are returned at once. */
    COMPONENT_NOT_AWAITED("NoBounceRule"),
    /** A connector passes on a stanza that it has already received over another connection. */
    NO_CONNECTOR_FILTER("NoDuplicatesRule: connector "),
    /** A connector's next connection does not get the room stanzas that were lost with the previous one. */
    ROOM_STANZAS_NOT_RESENT("RoomConsistencyRule: connector "),

    /** Presence and IQ results that were queued for a session's failover are dropped. */
    PRESENCE_AND_RESULTS_DROPPED("NoLossRule: unarchived-(presence|result)"),
    /** A replica does not record the sequence numbers of its stanzas. */
    REPLICA_FORGETS_SENDERS("NoDuplicatesRule"),
    /** A connector omits the placeholder for an answered request, which shifts the numbers of the stanzas that it resends. */
    CONNECTOR_RENUMBERS("No(Duplicates|Loss)Rule"),
    /** A connector takes an acknowledgement for that of the stanzas that it has sent after its request too. */
    CONNECTOR_FORGETS_EARLY("NoLossRule|OrderingRule"),
    /** A component's stanzas are acknowledged before their commits have finished. */
    COMPONENT_ACKNOWLEDGED_BEFORE_COMMIT("NoLossRule"),
    /** Later stanzas go to a component's new connection while earlier ones are unconfirmed on the old one. */
    QUEUE_SWITCHES_EARLY("NoLossRule|OrderingRule|timed out"),
    /** A sender is acknowledged while its stanza waits for a component on the sender's node only. */
    QUEUE_ACKNOWLEDGES_WAITING("NoLossRule|OrderingRule"),
    /** Senders do not wait for the stanzas that a session's previous node forwards. */
    MOVE_NOT_SETTLED("OrderingRule"),
    /** A stream's turn at the log never returns its part of the commit window. */
    TURN_KEEPS_RESERVATION(".*commit-window=|timed out"),

    /** The duplicate filter of a session that moves keeps only the newest 32 numbers of each sender. */
    FILTER_MOVES_NEWEST_BLOCK("NoDuplicatesRule"),

    /** A paused node renews its lease without asking whether it was declared lost. */
    RENEWAL_ASKS_NOBODY("LeaseRule"),

    /** Behind a broken link, a node delivers without its standby, although it may have to withdraw itself. */
    BROKEN_LINK_DROPS_STANDBY("No(Duplicates|Loss)Rule|SessionSurvivalRule"),

    /** A node keeps its clients although one of its threads is stuck. */
    NO_WATCHDOG("WatchdogRule"),
    /** A node takes a timeout for the answer that the state of a moving session is gone. */
    FETCH_TIMEOUT_ENDS_SESSION("NoLossRule|SessionSurvivalRule"),
    /** A commit ignores that the rows which it has read have changed. */
    PRECONDITIONS_IGNORED("WriteSkewRule"),

    /** Contacts never see a session end. */
    PRESENCE_NEVER_ENDS(".*PictureRule.* has presence"),
    /** A session misses the changes of presence that were made while it moved. */
    PRESENCE_NOT_REPLAYED(".*PictureRule.* has presence"),
    /** A session that moves forgets to whom it has sent directed presence, so they do not see it become unavailable. */
    MOVE_FORGETS_DIRECTED_PRESENCE(".*PictureRule"),
    /** The standby lacks the presence that waits for an inactive client. */
    DEFERRED_PRESENCE_NOT_REPLICATED(".*PictureRule"),
    /** Only the node that has delivered a session's presence to a component announces the end of that session. */
    DEPARTURES_NOT_DERIVED(".*PictureRule.*(bridge|connector) "),
    /** A component's presence is withdrawn as soon as the cluster has ended its last connection. */
    NO_GRACE_PERIOD("GraceRule: .* within"),
    /** A component's presence outlasts its grace period. */
    GRACE_PERIOD_NEVER_ENDS("GraceRule: .* after"),
    /** The grace period ends before an ordinary library has connected again. */
    GRACE_PERIOD_TOO_SHORT("ContinuityRule"),
    /** A restarted bridge is not asked about its calls. */
    CALLS_NOT_RECONCILED("AgreementRule"),
    /** A departure is announced to a component although its sender has joined again. */
    DEPARTURE_FOLLOWS_JOIN("RejoinRule"),
    /** A session keeps the contacts that were removed while it moved. */
    REMOVED_CONTACTS_FORGOTTEN(".*PictureRule"),
    /** Every connector is accepted without a lease. Only the scenario with two instances finds this. */
    NO_LEASE("OneActiveInstanceRule"),
    /** The stanzas of a replaced instance are delivered. Only that scenario finds this too. */
    NO_LEASE_FENCE("SuccessionRule"),
    /** The acknowledged stanzas of a replaced instance are discarded. Only that scenario finds this too. */
    LEASE_FENCES_ACKNOWLEDGED("NoLossRule"),
    /** The requests that a replaced instance has not answered get no error. Only that scenario finds this too. */
    NO_LEASE_ERRORS("AnsweredRequestRule"),
    /** Of two nodes that place a call at once, both succeed. Only the scenario with a pool finds this, and the others with this prefix. */
    POOL_PLACES_TWICE("OneInstanceRule"),
    /** A placement ends although its call has participants. */
    POOL_FORGETS_CALLS("OneInstanceRule|DeliveryRule|DrainRule|ContinuityRule"),
    /** An instance can speak for a call that it has lost. */
    POOL_NOT_FENCED("FenceRule|ContinuityRule|IsolationRule"),
    /** An answer goes to any instance. */
    POOL_FORGETS_ASKER("AskerRule"),
    /** An address does not belong to the instance that calls from it. */
    POOL_IGNORES_OUTGOING_CALLS("HomeRule"),
    /** An empty room moves without its settings. */
    POOL_OPENS_UNPROTECTED("ProtectionRule"),
    /** The record ignores invitations, and the changes that a room announces. */
    POOL_IGNORES_ANNOUNCEMENTS("MemberRule"),
    /** A change that names a nickname leaves a gap in the record. */
    POOL_FORGETS_NICKNAMES("RefusalRule"),
    /** An old copy of a room gets only the requests of the present owner. */
    POOL_FORGETS_FORMER_OWNERS("RefusalRule"),
    /** A home that has restarted is treated like any other instance. */
    POOL_DISTRUSTS_HOME("ReturnRule"),
    /** Only the load decides where a new call goes. */
    POOL_IGNORES_FAILURES("OutlierRule"),
    /** Every error counts against the instance. */
    POOL_BLAMES_WRONG_PASSWORDS("OutlierRule"),
    /** A standby replaces the active instance without a sign of life. Only the scenario with modeled programs finds this. */
    STANDBY_NOT_CHECKED("HarmlessStandbyRule|ServiceTimeRule"),
    /** The messages that a hung program has not read are not returned. Only the scenario with modeled programs finds this. */
    UNREAD_MESSAGES_NOT_RETURNED("AnsweredMessageRule"),
    /** A node dates its records by its machine's clock. */
    OWN_CLOCK_BELIEVED("StoredDateRule");

    private final Pattern symptom;

    Defect(String symptom) {
        this.symptom = Pattern.compile(symptom);
    }

    /** Returns whether the defect must already be present while the cluster is formed. */
    boolean affectsStartup() {
        return this == STANDBY_IGNORES_SITES || this == DEFERRED_PRESENCE_NOT_REPLICATED;
    }

    /** Returns whether a problem that the simulation reports is what this defect is expected to cause. */
    public boolean causes(String problem) {
        return symptom.matcher(problem).lookingAt();
    }
}
