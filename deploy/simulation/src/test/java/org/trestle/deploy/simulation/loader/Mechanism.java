package org.trestle.deploy.simulation.loader;

import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A mechanism on which the delivery guarantee relies, and the place in the server that shows it at work. A campaign fails if none of
 * its seeds reaches one, which also happens if that place has been renamed. {@link MechanismProbe} marks the places.
 */
public enum Mechanism {
    /** A recipient recognizes a resent direct stanza. */
    DUPLICATE_DISCARDED(returns(false, "DuplicateFilter", "isNew")),

    /** The state machine rejects a resent archived message. */
    DUPLICATE_COMMIT_REJECTED(returns(false, "ReplicatedTableState", "isLater")),

    /** A connector recognizes a stanza that it has received over another connection. */
    CONNECTOR_DISCARDS_DUPLICATE(returns(false, "ReceivedOriginSet", "add")),

    /** A session's next node replays a stanza of the journal. */
    STANZA_REPLAYED(uses("start", "ClientSession", "replay")),
    /** The log has accepted a message that the replica lacks. */
    MESSAGE_FOUND_IN_LOG(uses("add", "ReplayJournal", "reconcileWithLog")),
    /** A stanza that waits for its recipient is replicated, so that it can be acknowledged. */
    STANZA_OWED(uses("put", "Custody", "owe")),
    /** A standby takes over the owed stanzas of a lost node. */
    OWED_STANZA_TAKEN_OVER(uses("execute", "Custody", "takeOver")),
    /** A sender's next connection gets copies of its owed stanzas. */
    OWED_STANZA_CLAIMED(enters("Custody", "sourceAfterClaim")),
    /** A node adopts the session of a recipient on which a sender's later stanzas depend. */
    RECIPIENT_ADOPTED(returns(true, "AdoptionScheduler", "tryEarlyAdoption")),
    /** A commit is rejected because its session or its node has lost the right to it. */
    COMMIT_FENCED(returns(false, "ClusterState", "isFromOwner")),
    /** A stanza that another server resends gets the number of its first copy. */
    RESENT_STANZA_RECOGNIZED(uses("number", "InboundJournal", "findOriginal")),

    /** A session continues from its replica. */
    SESSION_RESTORED(enters("SessionReplicaConverter", "restore")),

    /** A stanza that has waited for a failover follows its session. */
    BUFFERED_STANZA_DELIVERED(uses("deliver", "FailoverBuffer", "redeliver")),

    /** A stanza has waited for the failover of a session that ends. */
    BUFFERED_STANZA_REROUTED(uses("ended", "FailoverBuffer", "redeliver")),

    /** A sender's node routes an archived message again for a session that has ended with its node. */
    ARCHIVED_MESSAGE_REROUTED(uses("rerouteUnacknowledged", "ArchivedMessageResendBuffer", "reroute")),

    /** A session's new node fails before it has replicated the session. */
    INTERRUPTED_MOVE_CONTINUED(uses("move", "ExpectedReplicas", "moveTo")),

    /** An unconfirmed stanza is queued for a component's next connection. */
    COMPONENT_STANZA_RESENT(uses("addFirst", "ComponentQueue", "rewind")),

    /** An acknowledgement gives the recipient of a queued stanza time to confirm it. */
    ACKNOWLEDGEMENT_AWAITS_RECIPIENT(uses("pause", "Custody", "awaitRecipients")),

    /** A stanza waits so that it does not overtake one of the same sender. */
    STANZA_AWAITS_EARLIER_ONE(returns(false, "SenderStanzaSequencer", "mayStart")),

    /** A direct stanza waits for its recipient's stanzas from the log. */
    STANZA_AWAITS_LOG(returns(true, "RecipientDeliverySequencer", "isBehindLog")),

    /** A stream waits for its turn at the log. */
    SENDER_AWAITS_TURN(uses("senderPaused", "CommitAdmission$Share", "charge")),

    /** The end of a stream waits behind unhandled input. */
    CLOSE_BEHIND_INPUT(uses("CLOSED", "InboundFlowController", "recordWaitingInput")),

    /** A slowed sender's acknowledgement is handled ahead of its stanzas. */
    ACKNOWLEDGEMENT_OVERTAKES_INPUT(uses("handle", "InboundFlowController", "readAhead")),

    /** A change is rejected because a row that it has read has changed. */
    PRECONDITION_FAILED(returns(false, "ReplicatedTableState", "holds")),

    /** A node ends its epoch. */
    NODE_FENCED(uses("fence", "Liveness", "endEpoch")),

    /** A paused node keeps its epoch. */
    EXPIRED_LEASE_RENEWED(uses("max", "Liveness", "renew")),

    /** A paused node asks for a renewal after the leader has found it lost. */
    RENEWAL_DENIED(returns(true, "LostMemberDetector", "hasDeclared")),

    /** One end of a broken link gives up its clients. */
    NODE_WITHDRAWN(enters("BrokenLinkHandler", "withdraw")),

    /** The watchdog finds a stuck thread. */
    STUCK_THREAD_FOUND(enters("ThreadWatchdog", "found")),
    /** A request for the state of a moving session is repeated. */
    FETCH_RETRIED(enters("TransferFallback$Fetch", "retry")),
    /** A node sends a batch of commands while an earlier one is in flight. */
    BATCH_PIPELINED(uses("command", "RaftClientSession", "submit")),

    /** A new leader gets the batches that were in flight. */
    BATCH_RESENT(uses("attempt", "RaftClientSession", "leaderChanged")),

    /** The leader has several append requests in flight to one member. */
    APPEND_PIPELINED(uses("completeAppend", "AppendPipeline", "adjustCount")),

    /** The log is flushed in the background. */
    BACKGROUND_FLUSH(uses("flushInBackground", "LogFlusher", "start")),

    /** A distant member learns that only its own flush is missing for a commit. */
    EARLY_COMMIT(uses("send", "EarlyCommitNotifier", "update")),

    /** A new leader replaces uncommitted entries. */
    LOG_TRUNCATED(enters("LogFlusher", "truncated"));

    /**
     * A place in all methods with one name. Without a member or a result, it is their beginning.
     *
     * @param type the simple name of the class
     * @param member the name of a method that is called there, or of a field that is accessed
     * @param result the value that is returned there
     */
    record Place(
            String type,
            String method,
            @Nullable String member,
            @Nullable Boolean result) {}

    private static final Set<Mechanism> REACHED = EnumSet.noneOf(Mechanism.class);

    final Place place;

    Mechanism(Place place) {
        this.place = place;
    }

    private static Place enters(String type, String method) {
        return new Place(type, method, null, null);
    }

    private static Place uses(String member, String type, String method) {
        return new Place(type, method, member, null);
    }

    private static Place returns(boolean result, String type, String method) {
        return new Place(type, method, null, result);
    }

    static List<Mechanism> of(String type) {
        return Arrays.stream(values())
                .filter(each -> each.place.type.equals(type))
                .toList();
    }

    /** Called by the rewritten server. */
    public static void reach(Mechanism mechanism) {
        REACHED.add(mechanism);
    }

    /** Called by the rewritten server with each result of the mechanism's method. */
    public static void reach(boolean result, Mechanism mechanism) {
        if (mechanism.place.result == result) {
            reach(mechanism);
        }
    }

    public static void forgetReached() {
        REACHED.clear();
    }

    /** Returns the names of the mechanisms that were reached since {@link #forgetReached}. */
    public static Set<String> reached() {
        return REACHED.stream().map(Mechanism::name).collect(Collectors.toSet());
    }
}
