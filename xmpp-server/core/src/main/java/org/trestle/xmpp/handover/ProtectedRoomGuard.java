package org.trestle.xmpp.handover;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.budget.KeyedRateLimiter;
import org.trestle.base.budget.RateLimit;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.time.Retry;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaErrorException;
import org.trestle.xmpp.placement.AddressHome;
import org.trestle.xmpp.placement.AddressHome.Protection;
import org.trestle.xmpp.placement.CallPlacement;
import org.trestle.xmpp.placement.PoolInstance;
import org.trestle.xmpp.placement.Pools;

/**
 * Keeps the stanzas for a protected room from an instance of a pool that may lack the room's settings. The node with that instance's
 * connection runs the {@link EmptyRoomRestoration}. A room that no other instance accepts waits for its home, and one whose home
 * reports it as temporary ceases to be protected. Thread-safe.
 *
 * <p>If no form has declared a room temporary, the server asks its home with disco#info about 3 s after the call, and every 10 minutes while
 * the record is incomplete and the answer unknown. A room with a gap moves nowhere, because shared storage cannot be told from an old copy.
 */
public final class ProtectedRoomGuard {
    private static final Logger LOG = LoggerFactory.getLogger(ProtectedRoomGuard.class);
    private static final String SUBJECT = "pool-restore";
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    /** How long a failure answers the further stanzas for its room. */
    private static final Duration RETRY_DELAY = Duration.ofSeconds(5);

    /** Further rooms of the same instance wait for their turn. */
    private static final int MAX_RESTORATIONS_PER_INSTANCE = 64;

    private static final int MAX_QUERIES_PER_ROUND = 100;

    private record Task(String session, Jid call) {}

    private final CallRecordStore records;
    private final BridgeInstances instances;
    private final CallRecorder recorder;
    private final Pools pools;
    private final BiConsumer<ComponentConnectionEntry, Stanza> writer;
    private final KeyedRateLimiter warnings;
    private final KeyedRateLimiter queries;

    /** The reason for which each restoration has failed, or an empty string while it runs. */
    private final Map<Task, String> restorations = new ConcurrentHashMap<>();

    ProtectedRoomGuard(
            CallRecordStore records,
            BridgeInstances instances,
            CallRecorder recorder,
            BiConsumer<ComponentConnectionEntry, Stanza> writer) {
        this.records = records;
        this.instances = instances;
        this.recorder = recorder;
        this.pools = instances.pools();
        this.writer = writer;
        warnings = new KeyedRateLimiter(new RateLimit(10, Duration.ofMinutes(1)), pools.timers()::nanos);
        queries = new KeyedRateLimiter(new RateLimit(1, Duration.ofMinutes(10)), pools.timers()::nanos);
        pools.cluster().rpc().register(SUBJECT, this::answer);
    }

    /** Returns the name of the instance that has last had the settings of a protected room, or null for any other address. */
    public @Nullable String keeperOf(Jid call) {
        CallRecord record = records.findWithoutSeats(call);
        return record != null && record.settings().isProtected() ? record.settings().keeperName : null;
    }

    /** Returns a home with what the call that has just ended there leaves behind. */
    public AddressHome afterCall(AddressHome home, String owner) {
        CallRecord record = records.findWithoutSeats(home.address());
        Protection left = record == null ? Protection.NONE : record.settings().protection();
        return home.afterCall(owner, left, records.bytesWithoutSeats(home.address()), pools.now());
    }

    /** Asks the homes about the rooms that could otherwise wait for them although they have ended. Called periodically. */
    void askHomes() {
        int asked = 0;
        for (Jid room : records.addresses()) {
            asked += asked < MAX_QUERIES_PER_ROUND && askHome(room, true) ? 1 : 0;
        }
    }

    /** Asks a home on this node whether a room outlasts its call, if that is unknown. Returns whether it has asked. */
    boolean askHome(Jid room, boolean isPeriodic) {
        CallRecord record = records.findWithoutSeats(room);
        if (record == null || !record.settings().needsLifetime(isPeriodic)) {
            return false;
        }
        PoolInstance home = pools.instance(room.domain(), record.settings().keeperName);
        ComponentConnectionEntry connection =
                home != null && home.isReady() ? pools.localConnectionOf(home.session()) : null;
        if (connection == null || (isPeriodic && !queries.tryAcquire(room + " " + connection.connection()))) {
            return false;
        }
        writer.accept(connection, OwnerVisit.of(record).query(EmptyRoomRestoration.LIFETIME_ID));
        return true;
    }

    public boolean needsRestoration(Jid call, String session) {
        CallRecord record = records.findWithoutSeats(call);
        return record != null && record.settings().isMissingAt(BridgeInstances.idOf(session));
    }

    /** Returns whether a session must get a room's settings before a user's stanza. The handover of a call decides about its participants. */
    public boolean isClosedTo(@Nullable Jid user, Jid call, String session) {
        Seat seat = user == null || pools.placements().find(call) == null ? null : records.findSeat(call, user);
        return (seat == null || !seat.isPresent()) && needsRestoration(call, session);
    }

    /** The caller decides again when the stage completes, or refuses the stanza if it fails with {@link StanzaErrorException}. */
    public CompletionStage<?> restore(Stanza stanza, Jid call, String session) {
        CallPlacement placement = pools.placements().find(call);
        CallRecord record = records.find(call);
        boolean isHandedOver = placement != null && !placement.formers().isEmpty();
        if (isHandedOver && record != null && record.hasBegun() && !record.isOpenAt(instances.idAt(call, session))) {
            return CompletableFuture.failedFuture(new StanzaErrorException(BridgeHandover.NOT_READY));
        }
        return request(call, session)
                .thenCompose(failure -> failure.isEmpty()
                        ? Retry.pause(pools.timers(), POLL_INTERVAL)
                        : refuse(stanza, call, session, failure));
    }

    /** The stanza goes to the room's home if that accepts calls. Otherwise it is refused, and the next one tries another instance. */
    private CompletionStage<Void> refuse(Stanza stanza, Jid call, String session, String reason) {
        String name = instances.nameOf(call.domain(), BridgeInstances.idOf(session));
        AddressHome before = pools.homes().find(call);
        CompletionStage<?> marked = pools.homes().updateIfOn(call, name, home -> home.failedOn(name));
        return marked.exceptionally(failure -> null).thenCompose(done -> {
            String keeper = keeperOf(call);
            CallPlacement placement = pools.placements().find(call);
            // A placement that has stayed on this instance after an earlier failure cannot be passed on.
            boolean isStuck = before == null
                    || (placement != null && placement.session().equals(session) && before.hasFailedOn(name));
            if (!isStuck && !name.equals(keeper) && pools.acceptsCalls(call.domain(), keeper)) {
                return Retry.pause(pools.timers(), POLL_INTERVAL);
            }
            recorder.onRefused(stanza);
            return CompletableFuture.failedFuture(new StanzaErrorException(StanzaError.of(
                    StanzaError.Condition.RECIPIENT_UNAVAILABLE,
                    "this room is protected, and waits for the instance of the bridge that has it; it could not be restored on another, because "
                            + reason + "; try again later")));
        });
    }

    /** Starts the restoration unless it runs. Completes with the reason if it has failed, and otherwise with an empty string. */
    private CompletionStage<String> request(Jid call, String session) {
        ComponentConnectionEntry connection = pools.connectionOf(session);
        return connection == null
                ? CompletableFuture.completedFuture("")
                : pools.cluster()
                        .rpc()
                        .call(connection.node(), SUBJECT, (call + " " + session).getBytes(UTF_8))
                        .handle((answer, unreachable) -> unreachable == null ? new String(answer, UTF_8) : "");
    }

    private CompletionStage<byte[]> answer(byte[] request) {
        String[] parts = new String(request, UTF_8).split(" ", 2);
        Task task = new Task(parts[1], Jid.of(parts[0]));
        if (!restorations.containsKey(task)) {
            start(task);
        }
        return CompletableFuture.completedFuture(
                restorations.getOrDefault(task, "").getBytes(UTF_8));
    }

    private void start(Task task) {
        ComponentConnectionEntry connection = pools.localConnectionOf(task.session);
        CallRecord record = records.findWithoutSeats(task.call);
        Stream<Task> running = restorations.keySet().stream().filter(each -> each.session.equals(task.session));
        if (connection == null
                || record == null
                || !needsRestoration(task.call, task.session)
                || running.count() >= MAX_RESTORATIONS_PER_INSTANCE
                || restorations.putIfAbsent(task, "") != null) {
            return;
        }
        new EmptyRoomRestoration(records, instances, connection, record, stanza -> writer.accept(connection, stanza))
                .run(record.settings())
                .whenComplete((done, failure) -> {
                    Throwable cause = failure == null ? null : FailureCauses.cause(failure);
                    if (cause == null || cause instanceof CancellationException) {
                        restorations.remove(task);
                    } else {
                        onFailed(task, String.valueOf(cause.getMessage()));
                    }
                });
    }

    private void onFailed(Task task, String reason) {
        restorations.put(task, reason);
        pools.timers().after(RETRY_DELAY, () -> restorations.remove(task));
        if (warnings.tryAcquire(task.call.domain())) {
            LOG.warn(
                    "the protected room {} could not be restored on instance={}, because {}; it waits for its home;"
                            + " start or undrain instance={}",
                    task.call,
                    instances.nameOf(task.call.domain(), BridgeInstances.idOf(task.session)),
                    reason,
                    keeperOf(task.call));
        }
    }
}
