package org.trestle.cluster.node;

import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.MemberView;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.ReadSet;

/**
 * Keeps the {@link MemberView} for as long as it is true. Each read checks that, without a lock or an allocation.
 *
 * <p>Events could not keep the view current: a member is down as soon as it has been silent for long enough, and a listener
 * of a change may run before the one that would replace the view. Thread-safe.
 */
final class MemberViewCache {
    private final NodeId self;
    private final Supplier<List<ClusterStatus.Peer>> peers;
    private final Predicate<NodeId> isUp;
    private final List<Supplier<?>> sources;
    private volatile @Nullable Entry cached;

    /** A view, and the values that the sources had before it was built. */
    private record Entry(List<?> values, MemberView view) {}

    /**
     * @param isUp returns what {@code peers} would report as {@link ClusterStatus.Peer#up}
     * @param sources everything else from which the view is derived. Each returns an immutable object, which is the same
     *     instance until the source changes
     */
    MemberViewCache(
            NodeId self, Supplier<List<ClusterStatus.Peer>> peers, Predicate<NodeId> isUp, List<Supplier<?>> sources) {
        this.self = self;
        this.peers = peers;
        this.isUp = isUp;
        this.sources = sources;
    }

    MemberView get() {
        Entry entry = cached;
        return entry != null && isCurrent(entry) ? entry.view() : rebuild();
    }

    private MemberView rebuild() {
        List<?> values = sources.stream().map(Supplier::get).toList();
        // The membership is not in the tables, so no precondition could protect a decision against its change.
        Entry entry = new Entry(values, new MemberView(self, ReadSet.untracked(peers::get)));
        if (isCurrent(entry)) {
            cached = entry;
        }
        return entry.view();
    }

    @SuppressWarnings("ReferenceEquality") // Comparing the contents would cost as much as a new view.
    private boolean isCurrent(Entry entry) {
        for (int i = 0; i < sources.size(); i++) {
            if (sources.get(i).get() != entry.values().get(i)) {
                return false;
            }
        }
        List<MemberView.Member> members = entry.view().all();
        for (int i = 0; i < members.size(); i++) {
            if (members.get(i).up() != isUp.test(members.get(i).id())) {
                return false;
            }
        }
        return true;
    }
}
