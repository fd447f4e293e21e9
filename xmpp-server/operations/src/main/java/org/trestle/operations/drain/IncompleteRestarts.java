package org.trestle.operations.drain;

import static org.trestle.cluster.api.ClusterRow.INCOMPLETE_RESTART;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.UnreadableDataException;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterRow;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;

/**
 * The replicated rows of the members that have taken the {@link RestartSlot}, and have not yet shown that their services
 * work again. Unlike the slot, a row does not expire, so a bad change stops at the first member. Thread-safe.
 */
final class IncompleteRestarts {
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);
    private static final int MAX_FAILURE_CHARS = 1000;

    /**
     * @param returns false if the member has stopped without a restart
     * @param services the names of the services that worked before
     * @param failure which of them do not work and why, or an empty string if that is not known
     * @param version the version of the row
     */
    record Restart(String node, boolean returns, Set<String> services, String failure, long version) {}

    private final Cluster cluster;

    IncompleteRestarts(Cluster cluster) {
        this.cluster = cluster;
    }

    List<Restart> all() {
        return INCOMPLETE_RESTART
                .rows(cluster.tables())
                .map(IncompleteRestarts::decode)
                .toList();
    }

    /** Returns this member's restart, or null if it is complete. */
    @Nullable
    Restart own() {
        Row row = cluster.tables()
                .get(ClusterRow.TABLE, INCOMPLETE_RESTART.key(cluster.self().value()));
        return row == null ? null : decode(row);
    }

    /** A restart for which the other members wait. */
    record Pending(Restart restart, Peer member) {
        /** Returns whether the member runs, and has not reported a failure. */
        boolean isBeingVerified() {
            return member.up() && restart.failure().isEmpty();
        }

        String description() {
            if (!member.up()) {
                return member.name() + " has not returned from its restart";
            }
            return member.name()
                    + (isBeingVerified()
                            ? " is restarting"
                            : " has lost a service in its restart (" + restart.failure() + ")");
        }
    }

    /** Returns the restarts for which the other members wait. A member that was stopped counts once it runs again. */
    List<Pending> pending() {
        return all().stream()
                .flatMap(restart -> member(restart).filter(member -> restart.returns() || member.up()).stream()
                        .map(member -> new Pending(restart, member)))
                .toList();
    }

    List<String> descriptions() {
        return pending().stream().map(Pending::description).toList();
    }

    /** Returns the restarts of nodes that are no longer members. */
    List<Restart> orphaned() {
        return all().stream().filter(restart -> member(restart).isEmpty()).toList();
    }

    private Optional<Peer> member(Restart restart) {
        return cluster.status().peers().stream()
                .filter(peer -> peer.id().value().equals(restart.node()))
                .findFirst();
    }

    /** Adds this member's row to a change. A second restart must also restore what the first one has lost. */
    void begin(Change.Builder change, boolean returns, Set<String> working) {
        Set<String> services = new TreeSet<>(working);
        Restart earlier = own();
        if (earlier != null) {
            services.addAll(earlier.services());
        }
        change.put(ClusterRow.TABLE, INCOMPLETE_RESTART.key(cluster.self().value()), encode(returns, services, ""));
    }

    /** Records why a restart is incomplete, and returns whether that has changed its row. */
    CompletionStage<Boolean> recordFailure(Restart restart, String failure) {
        String shortened = failure.substring(0, Math.min(failure.length(), MAX_FAILURE_CHARS));
        return shortened.equals(restart.failure())
                ? CompletableFuture.completedFuture(false)
                : commit(Change.of()
                        .put(
                                ClusterRow.TABLE,
                                INCOMPLETE_RESTART.key(restart.node()),
                                encode(restart.returns(), restart.services(), shortened),
                                restart.version()));
    }

    /** Deletes the rows unless one of them has changed, and returns whether it has done so. */
    CompletionStage<Boolean> delete(List<Restart> restarts) {
        Change.Builder change = Change.of();
        restarts.forEach(
                restart -> change.delete(ClusterRow.TABLE, INCOMPLETE_RESTART.key(restart.node()), restart.version()));
        return commit(change);
    }

    private CompletionStage<Boolean> commit(Change.Builder change) {
        return cluster.tables().commit(change.build()).thenApply(Tables.Outcome::applied);
    }

    private static byte[] encode(boolean returns, Set<String> services, String failure) {
        return FORMAT.write(out -> {
            out.writeBoolean(returns);
            out.writeInt(services.size());
            for (String service : services) {
                out.writeUTF(service);
            }
            out.writeUTF(failure);
        });
    }

    private static Restart decode(Row row) {
        String node = INCOMPLETE_RESTART.subjectOf(row);
        try {
            return FORMAT.read(row.value(), in -> {
                boolean returns = in.readBoolean();
                Set<String> services = new TreeSet<>();
                for (int left = in.readInt(); left > 0; left--) {
                    services.add(in.readUTF());
                }
                return new Restart(node, returns, services, in.readUTF(), row.version());
            });
        } catch (UnreadableDataException unreadable) {
            return new Restart(node, true, Set.of(), "", row.version()); // Its member deletes the row.
        }
    }
}
