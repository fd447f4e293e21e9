package org.trestle.feature.calls.live;

import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.callbridge.BridgeDrains;
import org.trestle.auth.callbridge.BridgeDrains.Drain;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Placement;
import org.trestle.cluster.api.Precondition;
import org.trestle.cluster.api.ReadSet;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.RowFilter;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.task.OptimisticUpdate;
import org.trestle.cluster.task.OptimisticUpdate.Plan;
import org.trestle.feature.calls.space.MeetingSpaceException;
import org.trestle.feature.calls.space.MeetingSpaceStore;
import org.trestle.feature.calls.space.RandomIds;
import org.trestle.protocol.call.CallProtocol;
import org.trestle.protocol.call.Seat;
import org.trestle.xmpp.placement.HostSelector;
import org.trestle.xmpp.policy.DrainingSites;

/**
 * Stores the running calls, keyed by the ID of their space. Every write is a compare-and-set on the call's row, so a
 * space has at most one call and that call has one hosting bridge. A bridge learns of changes at its next heartbeat.
 * The returned stages fail with {@link MeetingSpaceException} or with the failure of the commit. Stateless and thread-safe.
 */
public final class LiveCallStore {
    /** A call ends when it has had no participants for this long. */
    public static final Duration EMPTY_TIMEOUT = Duration.ofSeconds(30);

    private static final String TABLE = "calls";

    /**
     * Admitting someone to an empty call restarts its {@link #EMPTY_TIMEOUT}. To limit the number of commits, this
     * happens at most once per this interval.
     */
    private static final Duration TOUCH_INTERVAL = Duration.ofSeconds(5);

    /** How often a running call's sign of life is committed. The records of an interrupted call are short by at most this. */
    static final Duration CONFIRM_INTERVAL = Duration.ofSeconds(10);

    private static final Duration SILENCE_TIMEOUT = CONFIRM_INTERVAL.multipliedBy(3);

    /** How long the call page tries to return. After a longer interruption, a newcomer starts a new call. */
    private static final Duration REJOIN_TIMEOUT = Duration.ofMinutes(3);

    private final Cluster cluster;
    private final Tables tables;
    private final DrainingSites draining;
    private final AvailableCallBridgeStore hosts;
    private final CallEventQueue events;
    private final InstantSource clock;
    private final SecureRandom random;

    public LiveCallStore(Cluster cluster, InstantSource clock, SecureRandom random) {
        this.cluster = cluster;
        this.tables = cluster.tables();
        this.draining = new DrainingSites(cluster);
        this.hosts = new AvailableCallBridgeStore(cluster);
        this.events = new CallEventQueue(tables, new MeetingSpaceStore(tables, random));
        this.clock = clock;
        this.random = random;
    }

    public AvailableCallBridgeStore hosts() {
        return hosts;
    }

    /** Completes when this node has applied every change that was committed before this method was invoked. */
    public CompletionStage<Void> catchUp() {
        return tables.barrier();
    }

    /** Returns all calls; the oldest is first. */
    public List<LiveCall> list() {
        return tables.rows(TABLE).stream()
                .map(row -> LiveCall.decode(row.value()))
                .sorted(Comparator.comparing(LiveCall::started))
                .toList();
    }

    /** Returns the call in the space with this ID, or null. */
    public @Nullable LiveCall inSpace(String space) {
        Row row = tables.get(TABLE, space);
        return row == null ? null : LiveCall.decode(row.value());
    }

    /** Returns the call with this ID, or null. It scans all calls. */
    public @Nullable LiveCall find(String id) {
        return list().stream().filter(call -> call.id().equals(id)).findFirst().orElse(null);
    }

    /**
     * Returns the call in a space, and starts it if there is none. A call whose bridge is lost moves to another bridge. Fails
     * with {@link ErrorCategory#BUSY} if no bridge can host the call. The caller must have checked that the space exists.
     */
    public CompletionStage<LiveCall> start(String space) {
        return write(space, call -> call != null && isAbandoned(call) ? null : call)
                .thenCompose(remaining -> startOrJoin(space));
    }

    /** Without a bridge, the participants of a mesh may still be talking although they cannot return. */
    private boolean isAbandoned(LiveCall call) {
        return call.lastSeen().lost()
                && call.lastSeen().isOlderThan(REJOIN_TIMEOUT, clock.instant())
                && !hosts.available().isEmpty();
    }

    private CompletionStage<LiveCall> startOrJoin(String space) {
        return write(space, call -> {
                    if (call != null) {
                        return hosted(call);
                    }
                    Instant now = clock.instant();
                    AvailableCallBridge host = required(bestHost(null));
                    return new LiveCall(
                            RandomIds.uuid(random),
                            space,
                            host.domain(),
                            now,
                            now,
                            false,
                            0,
                            List.of(),
                            List.of(),
                            List.of(),
                            Seating.EMPTY,
                            host.site(),
                            LiveCall.SignOfLife.at(now));
                })
                .thenApply(Objects::requireNonNull);
    }

    /**
     * Moves the call to another bridge if its bridge is unavailable or must give it up. Unlike {@link #start}, it never
     * starts a new call, and fails with {@link ErrorCategory#MISSING} if this call has ended. While there is no bridge,
     * it only keeps an interrupted call from ending.
     */
    public CompletionStage<LiveCall> ensureHosted(LiveCall call) {
        return update(
                call,
                current ->
                        current.lastSeen().lost() && hosts.available().isEmpty() ? touched(current) : hosted(current));
    }

    private LiveCall hosted(LiveCall call) {
        Instant now = clock.instant();
        AvailableCallBridge host = hosts.available(call.bridge());
        if (host == null || leavesDrainedHost(call)) {
            return interruptedIfSilent(call).hostedBy(required(standbyOf(call)), now);
        }
        return touched(call);
    }

    private LiveCall touched(LiveCall call) {
        Instant now = clock.instant();
        return call.isEmpty() && call.lastUsed().plus(TOUCH_INTERVAL).isBefore(now)
                ? call.withTimes(now, call.lastSeen())
                : call;
    }

    /** Records that the call's bridge still runs it, if that is due. */
    public CompletionStage<?> confirm(LiveCall call) {
        Instant now = clock.instant();
        return update(
                call,
                current -> !current.isEmpty() && current.lastSeen().isOlderThan(CONFIRM_INTERVAL, now)
                        ? current.withTimes(current.lastUsed(), LiveCall.SignOfLife.at(now))
                        : current);
    }

    /** Returns whether the call has participants whom no bridge confirms. */
    boolean isSilent(LiveCall call) {
        return !call.isEmpty() && call.lastSeen().isOlderThan(SILENCE_TIMEOUT, clock.instant());
    }

    LiveCall interruptedIfSilent(LiveCall call) {
        return isSilent(call) ? call.interrupted(clock.instant()) : call;
    }

    /** Returns whether the call must move, because its bridge or site is draining and another bridge can host it. */
    public boolean leavesDrainedHost(LiveCall call) {
        AvailableCallBridge host = hosts.available(call.bridge());
        if (host == null || !(draining.isInEffect(host.site()) || drainOf(host) == Drain.MOVES_CALLS)) {
            return false;
        }
        AvailableCallBridge standby = standbyOf(call);
        return standby != null
                && !draining.isInEffect(standby.site())
                && drainOf(standby) == Drain.NONE
                && standby.capacity() >= call.members().size();
    }

    private Drain drainOf(AvailableCallBridge host) {
        return new BridgeDrains(tables).of(host.domain(), BridgeDrains.WHOLE_BRIDGE);
    }

    /**
     * Returns the bridge that would take the call over now, or null if there is none. It is in another site if possible,
     * because a bridge in the same site may have failed too, without the cluster knowing it yet.
     */
    public @Nullable AvailableCallBridge standbyOf(LiveCall call) {
        return bestHost(call);
    }

    /** @param moving the call that needs another bridge, or null for a new call */
    private @Nullable AvailableCallBridge bestHost(@Nullable LiveCall moving) {
        // The load is an estimate: otherwise every participant of any call would conflict with this one.
        Map<String, Long> load = ReadSet.untracked(this::list).stream()
                .collect(Collectors.groupingBy(LiveCall::bridge, Collectors.counting()));
        String ownSite = cluster.sites().siteOf(cluster.self());
        List<HostSelector.Candidate<AvailableCallBridge>> candidates = hosts.available().stream()
                .filter(host -> load.getOrDefault(host.domain(), 0L) < CallProtocol.MAX_CALLS_PER_BRIDGE)
                .filter(host -> moving == null || !host.domain().equals(moving.bridge()))
                .sorted(Comparator.comparing(host -> !Placement.isSameSite(ownSite, host.site())))
                .map(host -> new HostSelector.Candidate<>(
                        host, drainOf(host), penaltyOf(host, moving), load.getOrDefault(host.domain(), 0L)))
                .toList();
        return moving == null ? HostSelector.forNewCall(candidates) : HostSelector.forRunningCall(candidates);
    }

    /** A bridge in a drained site is the last choice. Before it comes one in the site that a call is leaving. */
    private int penaltyOf(AvailableCallBridge host, @Nullable LiveCall moving) {
        return (draining.isInEffect(host.site()) ? 2 : 0)
                + (moving != null && Placement.isSameSite(moving.site(), host.site()) ? 1 : 0);
    }

    private AvailableCallBridge required(@Nullable AvailableCallBridge host) {
        if (host == null) {
            throw new MeetingSpaceException(
                    ErrorCategory.BUSY,
                    hosts.available().isEmpty()
                            ? "no call bridge that hosts spaces is connected (\"bridge status\")"
                            : "every call bridge "
                                    + (hosts.available().stream().anyMatch(each -> drainOf(each) != Drain.NONE)
                                            ? "is drained or "
                                            : "")
                                    + "has reached its limit of " + CallProtocol.MAX_CALLS_PER_BRIDGE + " calls");
        }
        // Concurrent calls for one bridge conflict only at its limit.
        RowFilter filter = new RowFilter.TextField(host.domain());
        List<Row> rows = ReadSet.untracked(() -> tables.rows(TABLE));
        long load = rows.stream()
                .filter(row -> filter.matches(row, "")
                        && LiveCall.decode(row.value()).bridge().equals(host.domain()))
                .count();
        ReadSet.require(
                Precondition.Count.growthOfAtMost(CallProtocol.MAX_CALLS_PER_BRIDGE - load - 1, TABLE, filter, rows));
        return host;
    }

    public CompletionStage<LiveCall> lock(LiveCall call, boolean locked) {
        return update(call, current -> current.withLocked(locked));
    }

    /** Applies a function to the current row of a call. Fails with {@link ErrorCategory#MISSING} if the call has ended. */
    public CompletionStage<LiveCall> update(LiveCall call, UnaryOperator<LiveCall> change) {
        return write(call.space(), current -> change.apply(same(call, current))).thenApply(Objects::requireNonNull);
    }

    /** Returns the writes that keep the seats of a space's call, if it has one, while these grants replace others. */
    Change keepSeats(String space, List<String> before, List<String> after) {
        Change change = plan(space, call -> {
                    if (call == null) {
                        return null;
                    }
                    Seating seating = call.seating();
                    List<Seat> seats = Objects.requireNonNullElse(seating.seats(), List.of());
                    return call.withSeating(
                            seating.withKept(seating.kept().afterReplacement(before, after, seats)), clock.instant());
                })
                .change();
        return change == null ? Change.of().build() : change;
    }

    /** Runs the listener on the apply thread when a call has ended. It must not block. */
    ListenerRegistration onEnded(Consumer<LiveCall> listener) {
        return tables.watch(TABLE, (before, after) -> {
            if (before != null && after == null) {
                listener.accept(LiveCall.decode(before.value()));
            }
        });
    }

    /** Passes each new state of a space's call to the listener, or null when it ends. The listener must not block. */
    ListenerRegistration watch(String space, Consumer<@Nullable LiveCall> listener) {
        return tables.watch(TABLE, (before, after) -> {
            if (Objects.requireNonNull(after == null ? before : after).key().equals(space)) {
                listener.accept(after == null ? null : LiveCall.decode(after.value()));
            }
        });
    }

    /** Ends a call. Fails with {@link ErrorCategory#MISSING} if it has already ended. */
    public CompletionStage<Void> end(LiveCall call) {
        return endIf(call, current -> true);
    }

    /** Ends a call if it has been empty for {@link #EMPTY_TIMEOUT}. */
    public CompletionStage<Void> endIfIdle(LiveCall call) {
        return endIf(call, this::isIdle);
    }

    public boolean isIdle(LiveCall call) {
        return call.isEmpty() && call.lastUsed().plus(EMPTY_TIMEOUT).isBefore(clock.instant());
    }

    private CompletionStage<Void> endIf(LiveCall call, Predicate<LiveCall> condition) {
        return write(call.space(), current -> condition.test(same(call, current)) ? null : current)
                .thenAccept(remaining -> {});
    }

    private static LiveCall same(LiveCall expected, @Nullable LiveCall current) {
        if (current == null || !current.id().equals(expected.id())) {
            throw new MeetingSpaceException(ErrorCategory.MISSING, "the call has ended");
        }
        return current;
    }

    /**
     * Replaces the space's call with the result of {@code change}, and retries after a conflict. A null argument or
     * result of {@code change} means that the space has no call.
     */
    private CompletionStage<@Nullable LiveCall> write(
            String space, Function<@Nullable LiveCall, @Nullable LiveCall> change) {
        return OptimisticUpdate.commit(
                        tables::commit,
                        () -> plan(space, change),
                        () -> new MeetingSpaceException(
                                ErrorCategory.BUSY, "the call was changed concurrently; try again"))
                .thenApply(call -> call.orElse(null));
    }

    private Plan<Optional<LiveCall>> plan(String space, Function<@Nullable LiveCall, @Nullable LiveCall> change) {
        Row row = tables.get(TABLE, space);
        LiveCall before = row == null ? null : LiveCall.decode(row.value());
        LiveCall after = change.apply(before);
        if (Objects.equals(before, after)) {
            return new Plan<>(null, Optional.ofNullable(after));
        }
        long version = row == null ? Change.ABSENT : row.version();
        Change.Builder write = after == null
                ? Change.of().delete(TABLE, space, version)
                : Change.of().put(TABLE, space, after.encode(), version);
        LiveCall last = after == null ? interruptedIfSilent(Objects.requireNonNull(before)) : after;
        boolean interrupted = last.lastSeen().lost();
        events.add(write, before, after, interrupted ? last.lastSeen().time() : clock.instant(), interrupted);
        return new Plan<>(write.build(), Optional.ofNullable(after));
    }
}
