package org.trestle.xmpp.placement;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.task.OptimisticUpdate;
import org.trestle.protocol.jid.Jid;

/**
 * The outcomes of the new calls of each instance of a pool, and the suspicions that follow from them. An instance is suspected only
 * while another serves the kind of call that it fails. A row belongs to one session. Stateless and thread-safe.
 *
 * <p>A suspicion needs the failures of three accounts at three addresses, or of an admission that a second instance grants. It ends with a
 * successful call, with a new stream, when the others fail too, or after a minute. Each further failure adds a minute, up to seven.
 */
public record InstanceHealthStore(Tables tables, Timers timers) {
    /** Each further failure prolongs a suspicion by this time. */
    private static final Duration SUSPICION_TIME = Duration.ofMinutes(1);

    private static final Duration RETENTION = Duration.ofMinutes(10);
    private static final int MAX_FAILURES = 7;
    private static final String TABLE = "bridge-health";
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    /** How a call begins. A program can serve one kind and fail another. Keys contain these names. */
    public enum CallKind {
        JOIN(3),
        JINGLE(3),
        /** A failure is recorded only if another instance has granted the same request. */
        ADMISSION(1);

        private final int suspiciousFailures;

        CallKind(int suspiciousFailures) {
            this.suspiciousFailures = suspiciousFailures;
        }
    }

    /** The caller and the call are hashes. */
    private record Failure(int caller, int call, Instant time, boolean isRefusal) {}

    /** @param failures those since the latest success, newest first, of which no two have the same caller or call */
    private record Outcomes(boolean hasServed, List<Failure> failures) {
        static final Outcomes NONE = new Outcomes(false, List.of());
        static final Outcomes HEALTHY = new Outcomes(true, List.of());
    }

    private static String keyOf(String session, CallKind kind) {
        return session + ' ' + kind;
    }

    private static int hashOf(Jid address) {
        return address.bare().toString().hashCode();
    }

    private boolean isYoungerThan(Duration age, Failure failure) {
        return Duration.between(failure.time, timers.now()).abs().compareTo(age) < 0;
    }

    private Outcomes of(String session, CallKind kind) {
        Row row = tables.get(TABLE, keyOf(session, kind));
        return row == null
                ? Outcomes.NONE
                : FORMAT.read(row.value(), in -> {
                    boolean hasServed = in.readBoolean();
                    List<Failure> failures = new ArrayList<>();
                    for (int left = in.readUnsignedByte(); left > 0; left--) {
                        failures.add(new Failure(
                                in.readInt(), in.readInt(), Instant.ofEpochMilli(in.readLong()), in.readBoolean()));
                    }
                    failures.removeIf(each -> !isYoungerThan(RETENTION, each));
                    return new Outcomes(hasServed, failures);
                });
    }

    /** Returns whether new calls should avoid a session, given all instances of its pool. */
    public boolean isSuspected(String session, List<PoolInstance> pool) {
        return Stream.of(CallKind.values()).anyMatch(kind -> {
            List<Failure> failures = of(session, kind).failures;
            int periods = failures.size() - kind.suspiciousFailures + 1;
            return periods > 0
                    && isYoungerThan(SUSPICION_TIME.multipliedBy(periods), failures.get(0))
                    && pool.stream()
                            .anyMatch(other -> other.acceptsCalls()
                                    && of(other.session(), kind).equals(Outcomes.HEALTHY));
        });
    }

    /** Returns whether any of these instances has served a call of this kind in its current session. */
    public boolean hasServed(List<PoolInstance> pool, CallKind kind) {
        return pool.stream().anyMatch(each -> of(each.session(), kind).hasServed);
    }

    /**
     * Returns whether a session has refused its latest new calls, whatever the other instances do. Unless those are joins, which it has
     * served before, it must serve no other kind. Silence does not count, because a waiting room is silent too.
     */
    public boolean refusesCalls(String session) {
        Outcomes joins = of(session, CallKind.JOIN);
        if (joins.hasServed && showsRefusal(joins, CallKind.JOIN)) {
            return true;
        }
        List<CallKind> kinds = List.of(CallKind.JOIN, CallKind.JINGLE);
        return kinds.stream().noneMatch(kind -> of(session, kind).equals(Outcomes.HEALTHY))
                && kinds.stream().anyMatch(kind -> showsRefusal(of(session, kind), kind));
    }

    private static boolean showsRefusal(Outcomes outcomes, CallKind kind) {
        return outcomes.failures.stream().filter(Failure::isRefusal).count() >= kind.suspiciousFailures;
    }

    /** Returns whether a session has just failed a call of this account. */
    public boolean hasFailed(String session, Jid caller) {
        return Stream.of(CallKind.values())
                .flatMap(kind -> of(session, kind).failures.stream())
                .anyMatch(each -> each.caller == hashOf(caller) && isYoungerThan(SUSPICION_TIME, each));
    }

    public CompletionStage<?> recordSuccess(String session, CallKind kind) {
        return update(session, kind, before -> Outcomes.HEALTHY);
    }

    /** @param isRefusal whether the instance is known to have answered with an error */
    public CompletionStage<?> recordFailure(String session, CallKind kind, Jid caller, Jid call, boolean isRefusal) {
        Failure failure = new Failure(hashOf(caller), hashOf(call), timers.now(), isRefusal);
        return update(session, kind, before -> {
            List<Failure> failures = new ArrayList<>(before.failures);
            failures.removeIf(each -> each.caller == failure.caller || each.call == failure.call);
            failures.add(0, failure);
            return new Outcomes(
                    before.hasServed, failures.stream().limit(MAX_FAILURES).toList());
        });
    }

    private CompletionStage<?> update(String session, CallKind kind, UnaryOperator<Outcomes> update) {
        return OptimisticUpdate.commit(
                tables::commit,
                () -> {
                    Outcomes before = of(session, kind);
                    Outcomes after = update.apply(before);
                    Change.Builder change = Change.of().put(TABLE, keyOf(session, kind), encode(after));
                    return new OptimisticUpdate.Plan<>(after.equals(before) ? null : change.build(), true);
                },
                () -> new ClusterUnavailableException("the outcomes of an instance's calls keep changing"));
    }

    private static byte[] encode(Outcomes outcomes) {
        return FORMAT.write(out -> {
            out.writeBoolean(outcomes.hasServed);
            out.writeByte(outcomes.failures.size());
            for (Failure each : outcomes.failures) {
                out.writeInt(each.caller);
                out.writeInt(each.call);
                out.writeLong(each.time.toEpochMilli());
                out.writeBoolean(each.isRefusal);
            }
        });
    }

    /** Deletes the rows of the sessions that match. */
    public CompletionStage<?> forget(Predicate<String> hasEnded) {
        Change.Builder deletions = Change.of();
        tables.rows(TABLE).stream()
                .map(Row::key)
                .filter(key -> hasEnded.test(key.substring(0, key.lastIndexOf(' '))))
                .forEach(key -> deletions.delete(TABLE, key));
        Change change = deletions.build();
        return change.ops().isEmpty() ? CompletableFuture.completedFuture(null) : tables.commit(change);
    }
}
