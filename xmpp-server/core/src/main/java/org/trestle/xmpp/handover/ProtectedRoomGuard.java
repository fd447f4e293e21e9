package org.trestle.xmpp.handover;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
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
import org.trestle.xmpp.placement.Pools;

/**
 * Keeps the stanzas for a protected room from an instance of a pool that may lack the room's settings. The node with that instance's
 * connection runs the {@link EmptyRoomRestoration}. Thread-safe.
 */
public final class ProtectedRoomGuard {
    private static final Logger LOG = LoggerFactory.getLogger(ProtectedRoomGuard.class);
    private static final String SUBJECT = "pool-restore";
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    /** How long a failure answers the further stanzas for its room. */
    private static final Duration RETRY_DELAY = Duration.ofSeconds(5);

    /** Further rooms of the same instance wait for their turn. */
    private static final int MAX_RESTORATIONS_PER_INSTANCE = 64;

    private record Task(String session, Jid call) {}

    private final CallRecordStore records;
    private final BridgeInstances instances;
    private final CallRecorder recorder;
    private final Pools pools;
    private final BiConsumer<ComponentConnectionEntry, Stanza> writer;
    private final KeyedRateLimiter warnings;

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
        return home.afterCall(
                owner,
                record == null ? Protection.NONE : record.settings().protection(),
                records.bytesWithoutSeats(home.address()),
                pools.timers().now());
    }

    public boolean needsRestoration(Jid call, String session) {
        CallRecord record = pools.isPool(call.domain()) ? records.findWithoutSeats(call) : null;
        return record != null && record.settings().isMissingAt(BridgeInstances.idOf(session));
    }

    /**
     * Returns null if a session may get a stanza for a call. Otherwise, the caller asks again when the stage completes, or refuses the
     * stanza if it fails with {@link StanzaErrorException}.
     */
    public @Nullable CompletionStage<?> admit(Stanza stanza, Jid call, String session) {
        Jid from = stanza.from();
        CallPlacement placement = pools.placements().find(call);
        Seat seat = from == null || placement == null ? null : records.findSeat(call, from);
        // The handover of a running call decides about its participants.
        CallRecord record =
                (seat == null || !seat.isPresent()) && needsRestoration(call, session) ? records.find(call) : null;
        if (record == null) {
            return null;
        }
        if (placement != null
                && !placement.formers().isEmpty()
                && !record.participants().isEmpty()
                && !record.isOpenAt(instances.idAt(call, session))) {
            return CompletableFuture.failedFuture(new StanzaErrorException(BridgeHandover.NOT_READY));
        }
        return request(call, session).thenCompose(failure -> {
            if (failure.isEmpty()) {
                return Retry.pause(pools.timers(), POLL_INTERVAL);
            }
            if (from != null && record.settings().isOwner(from) && Muc.isDestruction(stanza)) {
                return records.update(call, CallRecord::forgetSettings);
            }
            return refuse(stanza, call, session, failure);
        });
    }

    /** The next stanza tries another instance. */
    private CompletionStage<Void> refuse(Stanza stanza, Jid call, String session, String reason) {
        String name = instances.nameOf(call.domain(), BridgeInstances.idOf(session));
        StanzaError error = StanzaError.of(
                StanzaError.Condition.RECIPIENT_UNAVAILABLE,
                "this room is protected, and could not be restored on the bridge's present instance, because " + reason
                        + "; try again later, or ask its owner to destroy it and create it again");
        recorder.onRefused(stanza);
        return pools.homes()
                .updateIfOn(call, name, home -> home.failedOn(name))
                .handle((marked, failure) -> error)
                .thenCompose(refusal -> CompletableFuture.failedFuture(new StanzaErrorException(refusal)));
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
        ComponentConnectionEntry connection = pools.connectionOf(task.session);
        CallRecord record = records.findWithoutSeats(task.call);
        OwnerVisit visit = record == null ? null : OwnerVisit.of(record);
        if (connection == null
                || visit == null
                || !connection.node().equals(pools.cluster().self())
                || !needsRestoration(task.call, task.session)
                || restorations.keySet().stream()
                                .filter(each -> each.session.equals(task.session))
                                .count()
                        >= MAX_RESTORATIONS_PER_INSTANCE
                || restorations.putIfAbsent(task, "") != null) {
            return;
        }
        new EmptyRoomRestoration(records, instances, connection, visit, stanza -> writer.accept(connection, stanza))
                .run()
                .whenComplete((done, failure) -> {
                    if (failure == null || FailureCauses.cause(failure) instanceof CancellationException) {
                        restorations.remove(task);
                    } else {
                        onFailed(
                                task,
                                String.valueOf(FailureCauses.cause(failure).getMessage()));
                    }
                });
    }

    private void onFailed(Task task, String reason) {
        restorations.put(task, reason);
        pools.timers().after(RETRY_DELAY, () -> restorations.remove(task));
        if (warnings.tryAcquire(task.call.domain())) {
            LOG.warn(
                    "the protected room {} could not be restored on instance={}, because {}; it stays closed until an instance accepts it;"
                            + " start or undrain instance={}, or let its owner destroy it",
                    task.call,
                    instances.nameOf(task.call.domain(), BridgeInstances.idOf(task.session)),
                    reason,
                    keeperOf(task.call));
        }
    }
}
