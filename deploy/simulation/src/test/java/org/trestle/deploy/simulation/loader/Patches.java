package org.trestle.deploy.simulation.loader;

import io.atomix.protocols.raft.cluster.RaftMember;
import io.atomix.protocols.raft.protocol.CommandRequest;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Precondition;
import org.trestle.cluster.raft.HostedThreadContext;
import org.trestle.cluster.transport.PeerException;
import org.trestle.deploy.simulation.runtime.SimHost;
import org.trestle.deploy.simulation.runtime.Substitutes;
import org.trestle.deploy.simulation.runtime.World;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaCodec;
import org.trestle.xmpp.archive.ArchiveDeduplicationTable;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.lease.ConnectorLeases;
import org.trestle.xmpp.route.bus.Envelope;

/**
 * The methods of the server that the simulation replaces: always those that need cryptography, SQLite, files, threads or Jitsi, and on
 * request those of a fault or a {@link Defect}. A class that lacks a listed method fails to load.
 */
public final class Patches {
    /**
     * A change of all methods with one name.
     *
     * @param type the simple name of the class
     * @param defect the defect that activates the patch, or null if it needs none
     * @param applies receives the last argument that is an object, or else the receiver, and selects the calls to replace
     * @param body replaces the method, and receives the same object
     * @param neverInstanceOf if not null, the method is kept, but its {@code instanceof} tests for this type are false
     */
    record Patch(
            String type,
            String method,
            @Nullable Defect defect,
            Predicate<Object> applies,
            Function<Object, @Nullable Object> body,
            @Nullable String neverInstanceOf) {}

    private static final Function<Object, @Nullable Object> NOTHING = argument -> null;
    private static final Function<Object, @Nullable Object> COMPLETED =
            argument -> CompletableFuture.completedFuture(null);
    private static final Function<Object, @Nullable Object> RUN_AT_ONCE = task -> {
        ((Runnable) task).run();
        return null;
    };
    private static final Object TLS_SESSION = Proxy.newProxyInstance(
            null, new Class<?>[] {SSLSession.class}, (session, method, arguments) -> "simulated");

    /** The file of unacknowledged frames of each node. */
    private static final Map<String, Object> SAVED_FRAMES = new HashMap<>();

    /** The processes whose commands do not reach the leader of the production engine. */
    private static final List<SimHost> LOSING_COMMANDS = new ArrayList<>();

    /** The commit of an account's archived messages that fails, after {@code passing} others. */
    private static final class CommitFailure {
        final String account;
        final Supplier<Throwable> cause;
        int passing = 1;

        CommitFailure(String account, Supplier<Throwable> cause) {
            this.account = account;
            this.cause = cause;
        }
    }

    private static final List<CommitFailure> COMMIT_FAILURES = new ArrayList<>();

    private static final List<Patch> ALL = List.of(
            new Patch(
                    "ClientSession",
                    "submitFenced",
                    null,
                    Patches::isFailingCommit,
                    change -> CompletableFuture.failedFuture(
                            COMMIT_FAILURES.remove(0).cause.get()),
                    null),
            // The original includes the identity of a class, and determines the order in which a candidate asks for
            // votes.
            always(
                    "DefaultRaftMember",
                    "hashCode",
                    member -> ((RaftMember) member).memberId().id().hashCode()),
            always("ThreadModel$1", "factory", logger -> HostedThreadContext.factory()),
            new Patch(
                    "RaftMessageSender",
                    "request",
                    null,
                    Patches::isLostCommand,
                    command -> CompletableFuture.failedFuture(new PeerException(PeerException.Kind.TIMEOUT, "lost")),
                    null),
            new Patch(
                    "CommitWindow",
                    "size",
                    null,
                    window -> Patches.isWindowSmallest,
                    window -> CallPatches.field(window, "MIN_SIZE"),
                    null),
            always("KeyDerivation", "saltedPassword", salt -> salt),
            always("StoreWorker", "receive", NOTHING),
            new Patch("ClientSession", "replay", null, Patches::observeReplay, NOTHING, null),
            always("ReplayJournal", "encode", Patches::encodeHidden),
            always(
                    "ReplayJournal",
                    "decode",
                    bytes -> StanzaCodec.read(Unpooled.wrappedBuffer(inverted((byte[]) bytes)))),
            always("UnacknowledgedFrameStore", "write", frames -> SAVED_FRAMES.put(node(), frames)),
            always("UnacknowledgedFrameStore", "read", none -> SAVED_FRAMES.getOrDefault(node(), List.of())),
            always(
                    "FeatureDispatcher",
                    "isInfrastructure",
                    account -> account.toString().startsWith("connector@")),
            always("FederationTls", "connect", NOTHING),
            always("ServerConnection", "startTls", NOTHING),
            always("ServerConnection", "tlsSession", none -> TLS_SESSION),
            always("ServerConnection", "certificates", none -> List.of()),
            always("PeerCertificateVerifier", "objection", domain -> Optional.empty()),
            defect(Defect.ARCHIVED_MESSAGE_FORGOTTEN, "ArchivedMessageResendBuffer", "nodeLost", NOTHING),
            new Patch(
                    "StanzaDispatcher",
                    "deliverTo",
                    Defect.EARLY_STANZA_SENT_BACK,
                    any -> true,
                    NOTHING,
                    "OtherNodeStanzaSource"),
            defect(Defect.ARCHIVED_MESSAGE_OVERTAKES, "LoopBatcher$LoopQueue", "hasTasksUpTo", none -> true),
            defect(Defect.NO_FENCING, "Liveness", "evaluate", NOTHING),
            defect(Defect.NO_FENCING, "Liveness", "serving", none -> true),
            defect(Defect.DELIVERY_BEFORE_REPLICATION, "SessionReplicator", "whenReplicated", RUN_AT_ONCE),
            defect(Defect.ACKNOWLEDGEMENT_BEFORE_REPLICATION, "SessionReplicator", "whenSafe", RUN_AT_ONCE),
            defect(Defect.NO_DUPLICATE_FILTER, "DuplicateFilter", "isNew", sender -> true),
            defect(Defect.LATE_RETURN_OF_FRAMES, "PeerTransportNodeBus", "returnFramesNow", NOTHING),
            defect(Defect.LATE_RETURN_OF_FRAMES, "PeerTransportNodeBus", "checkEpochs", NOTHING),
            defect(Defect.LATE_RETURN_OF_FRAMES, "StanzaAwaitingReplica", "inOrder", stanzas -> stanzas),
            defect(Defect.NO_JOURNAL_WAIT, "ClientSession", "awaitJournal", NOTHING),
            defect(Defect.NO_REPLAY, "ClientSession", "replay", NOTHING),
            defect(Defect.NO_LOG_COUNT, "ReplayJournal", "reconcileWithLog", journal -> true),
            defect(Defect.JOURNAL_ALWAYS_SKIPPED, "ClientSession", "mayPrecedeJournal", message -> true),
            defect(Defect.RESUMED_BEFORE_SETTLED, "InboundAckTracker", "mayReportAll", none -> true),
            defect(Defect.NO_COMMIT_FENCE, "ClusterState", "isFromOwner", write -> true),
            defect(Defect.NO_REFUSAL_WAIT, "ClientSession$ChainHost", "afterErrorsReplicated", RUN_AT_ONCE),
            defect(Defect.NO_WAIT_FOR_LOG, "ClusterDeliveryPaths", "awaitLogDeliveries", COMPLETED),
            defect(Defect.NO_WAIT_FOR_BUS, "ClusterDeliveryPaths", "awaitDirectDeliveries", COMPLETED),
            defect(Defect.FRAMES_NOT_RESENT, "Router", "handleReturned", NOTHING),
            defect(Defect.RESUMPTION_AWAITS_COMPONENT, "ReplicaWriter", "whenPassedOn", NOTHING),
            defect(Defect.NO_CUSTODY, "Custody", "isDue", none -> false),
            defect(Defect.NO_EARLY_ADOPTION, "FailoverBuffer", "adoptIfWaiting", NOTHING),
            defect(Defect.OWED_NOT_REPLICATED, "CustodyReplicator", "put", NOTHING),
            defect(Defect.OWED_NOT_CLAIMED, "Custody", "claim", sender -> CompletableFuture.completedFuture(false)),
            defect(
                    Defect.OWED_DISCARDED_AT_END,
                    "ClientSession",
                    "isRevoked",
                    session -> ((Endpoint) session).isClosed()),
            defect(Defect.OWED_NOT_CLAIMED_AT_LOGIN, "ClientSession", "continueOrderAfterLogin", NOTHING),
            defect(Defect.OWED_NOT_ROUTED, "Custody", "takeOver", NOTHING),
            defect(Defect.NO_CARBONS, "CarbonRouting", "copy", NOTHING),
            defect(Defect.NO_WAIT_BETWEEN_PATHS, "SenderStanzaSequencer", "mayStart", path -> true),
            defect(Defect.NO_WAIT_FOR_LOG_QUEUE, "RecipientDeliverySequencer", "isBehindLog", none -> false),
            defect(Defect.NO_EARLY_RETURN_OF_FRAMES, "PeerTransportNodeBus", "returnFramesNow", NOTHING),
            defect(Defect.NO_WAIT_FOR_FORWARDING, "FailoverBuffer", "needsCustody", stanza -> false),
            defect(Defect.QUEUE_ACKNOWLEDGES_WAITING, "WaitingStanzas", "keyOf", NOTHING),
            defect(Defect.NO_REBIND_GUARD, "ClientSession", "guardOrderAfterRebind", NOTHING),
            defect(Defect.NO_ARCHIVE_SENDERS, "ArchiveDeduplicationTable", "requireNew", NOTHING),
            defect(Defect.NO_LINK_FILTER, "OutboundQueue", "record", stanza -> true),
            defect(Defect.INTERRUPTED_MOVE_ENDS_SESSION, "ExpectedReplicas", "moveTo", NOTHING),
            defect(Defect.ACKNOWLEDGEMENT_WITHIN_SITE, "SessionReplicator", "hasStandbyInOtherSite", site -> false),
            defect(Defect.STANDBY_IGNORES_SITES, "StandbySelector", "shareSite", other -> false),
            new Patch(
                    "ComponentQueue$Entry",
                    "willBeResent",
                    Defect.COMPONENT_STANZAS_DROPPED,
                    Patches::wasSent,
                    entry -> true,
                    null),
            defect(Defect.COMPONENT_ACKNOWLEDGED_BEFORE_COMMIT, "ComponentStanzaAckCounter", "deferAckUntil", NOTHING),
            new Patch(
                    "CommitAdmission$Share",
                    "execute",
                    Defect.TURN_KEEPS_RESERVATION,
                    Patches::endsTurn,
                    NOTHING,
                    null),
            defect(Defect.RENEWAL_ASKS_NOBODY, "ExpiredLeaseRenewer", "mayHaveLed", status -> false),
            defect(Defect.NO_WATCHDOG, "StuckThreadHandler", "round", NOTHING),
            defect(Defect.FETCH_TIMEOUT_ENDS_SESSION, "TransferStates", "isDenial", failure -> true),
            defect(Defect.PRECONDITIONS_IGNORED, "ReplicatedTableState", "holds", condition -> true),
            defect(Defect.MOVE_NOT_SETTLED, "UnsettledMoves", "add", NOTHING),
            defect(Defect.DEFERRED_PRESENCE_NOT_REPLICATED, "ReplicaWriter", "presenceDeferred", NOTHING),
            defect(
                    Defect.DEPARTURES_NOT_DERIVED,
                    "ComponentDepartureAnnouncer",
                    "recipientsOf",
                    session -> new HashSet<>()),
            defect(Defect.NO_GRACE_PERIOD, "SenderEndListener", "getsGracePeriod", cause -> false),
            defect(Defect.GRACE_PERIOD_NEVER_ENDS, "SenderEndListener", "tick", NOTHING),
            defect(Defect.GRACE_PERIOD_TOO_SHORT, "ComponentNames", "gracePeriod", domain -> Duration.ofSeconds(10)),
            defect(Defect.CALLS_NOT_RECONCILED, "CallReconciler", "isDue", join -> false),
            defect(Defect.DEPARTURE_FOLLOWS_JOIN, "ComponentPresenceTracker", "isAvailableAgain", to -> false),
            defect(Defect.REMOVED_CONTACTS_FORGOTTEN, "RecentContactChanges", "of", account -> List.of()),
            defect(Defect.OWN_CLOCK_BELIEVED, "ClusterClock", "recordTime", none -> Substitutes.now()),
            defect(
                    Defect.NO_LEASE,
                    "ConnectorLeases",
                    "claim",
                    claim -> CompletableFuture.completedFuture(ConnectorLeases.Verdict.GRANTED)),
            defect(Defect.NO_LEASE, "Pools", "isLeased", session -> true),
            defect(Defect.NO_LEASE_FENCE, "LeaseFence", "discards", envelope -> false),
            defect(Defect.LEASE_FENCES_ACKNOWLEDGED, "Envelope", "mayBeAcknowledged", none -> false),
            defect(Defect.NO_LEASE_ERRORS, "OpenRequestTracker", "tick", NOTHING),
            defect(Defect.POOL_FORGETS_CALLS, "CallParticipants", "count", call -> 0),
            defect(Defect.POOL_NOT_FENCED, "PoolRouter", "isFenced", stanza -> false),
            defect(Defect.POOL_FORGETS_ASKER, "RequestTags", "add", request -> request),
            defect(Defect.POOL_IGNORES_OUTGOING_CALLS, "HomeAssigner", "claim", NOTHING),
            defect(Defect.POOL_OPENS_UNPROTECTED, "ProtectedRoomGuard", "needsRestoration", call -> false),
            defect(Defect.POOL_IGNORES_ANNOUNCEMENTS, "Muc", "announcementOf", message -> null),
            defect(Defect.POOL_FORGETS_NICKNAMES, "CallRecord", "userOf", nickname -> null),
            defect(Defect.POOL_FORGETS_FORMER_OWNERS, "CallSettings", "ownerTransfers", none -> Stream.empty()),
            defect(Defect.POOL_DISTRUSTS_HOME, "CallRecord", "isHome", name -> false),
            defect(Defect.POOL_IGNORES_FAILURES, "CallPlacer", "penaltyOf", instance -> 0),
            defect(
                    Defect.POOL_BLAMES_WRONG_PASSWORDS,
                    "AddressUse",
                    "isFailure",
                    answer -> ((Stanza) answer).isError()),
            defect(Defect.STANDBY_NOT_CHECKED, "Readiness", "mayReplaceHolder", none -> true),
            defect(Defect.UNREAD_MESSAGES_NOT_RETURNED, "UnconfirmedMessages", "add", NOTHING),
            defect(Defect.NO_CONNECTOR_FILTER, "ReceivedOriginSet", "add", origin -> true),
            defect(Defect.ROOM_STANZAS_NOT_RESENT, "ConnectorSessions", "catchUp", NOTHING),
            defect(Defect.COMPONENT_NOT_AWAITED, "AwaitedComponents", "contains", domain -> false),
            new Patch(
                    "FailoverBuffer",
                    "redeliver",
                    Defect.PRESENCE_AND_RESULTS_DROPPED,
                    Patches::isPresenceOrResult,
                    NOTHING,
                    null));

    private static boolean defectsEnabled;
    private static boolean isWindowSmallest;

    private Patches() {}

    private static Patch always(String type, String method, Function<Object, @Nullable Object> body) {
        return new Patch(type, method, null, any -> true, body, null);
    }

    private static Patch defect(Defect defect, String type, String method, Function<Object, @Nullable Object> body) {
        return new Patch(type, method, defect, any -> true, body, null);
    }

    /** Loses the commands that a process sends to the leader of the production engine, until the result is run. */
    public static Runnable loseCommandsOf(SimHost host) {
        LOSING_COMMANDS.add(host);
        return () -> LOSING_COMMANDS.remove(host);
    }

    /** Makes the second next commit of an account's archived messages fail without effect, unless the result is run first. */
    public static Runnable failSecondCommitOf(String account, Supplier<Throwable> cause) {
        CommitFailure failure = new CommitFailure(account, cause);
        COMMIT_FAILURES.add(failure);
        return () -> COMMIT_FAILURES.remove(failure);
    }

    private static boolean isFailingCommit(Object change) {
        Precondition.NumberReached row =
                COMMIT_FAILURES.isEmpty() ? null : Precondition.NumberReached.after((Change) change);
        return row != null
                && row.key().startsWith(COMMIT_FAILURES.get(0).account + "/" + ArchiveDeduplicationTable.ACCOUNTS)
                && COMMIT_FAILURES.get(0).passing-- == 0;
    }

    private static boolean isLostCommand(Object message) {
        return message instanceof CommandRequest
                && LOSING_COMMANDS.contains(World.current().loop().host());
    }

    /** Returns false, so that the replay takes place. */
    private static boolean observeReplay(Object stanza) {
        World.current().copies().recordReplay(((Stanza) stanza).payload());
        return false;
    }

    /** Hides a journal's copy of a stanza from {@code StanzaCopies}, because each known copy widens the excuses. */
    private static byte[] encodeHidden(Object stanza) {
        ByteBuf out = Unpooled.buffer();
        StanzaCodec.write(out, (Stanza) stanza);
        return inverted(ByteBufUtil.getBytes(out));
    }

    private static byte[] inverted(byte[] bytes) {
        byte[] result = new byte[bytes.length];
        for (int i = 0; i < bytes.length; i++) {
            result[i] = (byte) ~bytes[i];
        }
        return result;
    }

    /** A share queues only the end of its turn by itself. */
    private static boolean endsTurn(Object task) {
        return task.getClass().getName().contains("$Share$");
    }

    private static boolean wasSent(Object queueEntry) {
        return (boolean) CallPatches.field(queueEntry, "wasSent");
    }

    private static boolean isPresenceOrResult(Object envelope) {
        Stanza stanza = ((Envelope) envelope).stanza();
        return stanza instanceof Presence || (stanza instanceof Iq iq && !iq.isRequest());
    }

    private static String node() {
        return World.current().loop().host().name();
    }

    /** Forgets the files of the previous run, and disables the defects. */
    public static void reset() {
        SAVED_FRAMES.clear();
        LOSING_COMMANDS.clear();
        COMMIT_FAILURES.clear();
        defectsEnabled = false;
        isWindowSmallest = false;
    }

    /** Keeps the commit windows as small as under overload, so that a short flood makes senders wait for their turns. */
    public static void shrinkCommitWindows() {
        isWindowSmallest = true;
    }

    /** Activates the defect of the current run. It is called when the cluster has started. */
    public static void enableDefects() {
        defectsEnabled = true;
    }

    static List<Patch> of(String type) {
        return ALL.stream().filter(patch -> patch.type.equals(type)).toList();
    }

    static int number(Patch patch) {
        return ALL.indexOf(patch);
    }

    public static boolean isActive(int number, Object argument) {
        Defect defect = ALL.get(number).defect;
        return (defect == null || isInjected(defect)) && ALL.get(number).applies.test(argument);
    }

    static boolean isInjected(Defect defect) {
        return (defectsEnabled || defect.affectsStartup())
                && defect.name().equals(World.current().defect());
    }

    public static @Nullable Object run(int number, Object argument) {
        return ALL.get(number).body.apply(argument);
    }
}
