package org.trestle.cluster.state;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.state.StateMachineResult.Status;

/** Members and their epochs. One thread writes; any thread may read. */
final class MemberEpochState implements NodeEpochs {

    /**
     * The state of one node.
     *
     * @param lostAt the index of the last entry that declared it lost or removed it, or 0
     * @param member null if it was removed
     */
    record NodeRecord(
            NodeId node, long epoch, long lostAt, @Nullable MemberRecord member) {
        boolean up() {
            return member != null && epoch > lostAt;
        }
    }

    private static final Comparator<MemberRecord> BY_ADDRESS = Comparator.comparing(
                    (MemberRecord member) -> member.cluster().host())
            .thenComparingInt(member -> member.cluster().port());

    private final Map<NodeId, NodeRecord> records = new ConcurrentHashMap<>();
    private volatile List<MemberRecord> members = List.of();
    final ChangeListenerList<MemberStatusListener> listeners = new ChangeListenerList<>();

    /**
     * The effect of a log entry that declares a node up, lost or removed. Listeners are notified of it after all views
     * have been updated.
     *
     * @param ends whether the entry ends the node's epoch, and with it the node's entries in the session directory
     * @param begins a task that records the node's next epoch. It runs after the old epoch's sessions have been removed
     *     from the directory, so that stanzas for those sessions are never sent to the new epoch
     */
    record Outcome(StateMachineResult reply, boolean ends, Runnable begins, Runnable notification) {
        Outcome(StateMachineResult reply, boolean ends, Runnable notification) {
            this(reply, ends, () -> {}, notification);
        }

        static Outcome none(Status status, long index, String detail) {
            return new Outcome(new StateMachineResult(status, index, detail), false, () -> {});
        }
    }

    @Override
    public long epoch(NodeId node) {
        NodeRecord record = records.get(node);
        return record == null ? 0 : record.epoch;
    }

    @Override
    public boolean up(NodeId node) {
        NodeRecord record = records.get(node);
        return record != null && record.up();
    }

    @Override
    public boolean accepts(NodeId sender, long frameEpoch) {
        NodeRecord record = records.get(sender);
        return record == null ? frameEpoch > 0 : frameEpoch >= record.epoch && frameEpoch > record.lostAt;
    }

    /** Returns whether the node is up and {@code epoch} is its current epoch. */
    boolean current(NodeId node, long epoch) {
        NodeRecord record = records.get(node);
        return record != null && record.up() && record.epoch == epoch;
    }

    /**
     * Returns whether the node is up and has not been declared lost since {@code epoch} began. It may have started
     * later epochs.
     */
    boolean notLostSince(NodeId node, long epoch) {
        NodeRecord record = records.get(node);
        return record != null && record.up() && record.lostAt < epoch;
    }

    List<MemberRecord> members() {
        return members;
    }

    List<NodeId> removed() {
        return records.values().stream()
                .filter(record -> record.member == null)
                .map(NodeRecord::node)
                .toList();
    }

    /** Returns all records for a snapshot, including removed nodes, ordered by ID. */
    List<NodeRecord> content() {
        return records.values().stream()
                .sorted(Comparator.comparing(NodeRecord::node))
                .toList();
    }

    Outcome up(long index, MemberRecord member) {
        NodeRecord old = records.get(member.id());
        if (old != null && old.member == null) {
            return Outcome.none(Status.REMOVED, index, "");
        }
        NodeRecord holder = holder(member.cluster(), member.id());
        if (holder != null && holder.up()) {
            return Outcome.none(Status.ADDRESS_TAKEN, index, holder.node.value());
        }
        if (old == null && holder == null && members.size() >= StateLimits.MEMBERS) {
            return Outcome.none(Status.REJECTED, index, "there are " + StateLimits.MEMBERS + " members already");
        }
        if (holder != null) {
            records.put(holder.node, new NodeRecord(holder.node, holder.epoch, index, null));
        }
        boolean ends = old != null && old.up();
        if (old != null && ends) {
            records.put(member.id(), new NodeRecord(member.id(), old.epoch, index, old.member));
        }
        Runnable begins = () -> {
            records.put(member.id(), new NodeRecord(member.id(), index, old == null ? 0 : old.lostAt, member));
            refresh();
        };
        return new Outcome(StateMachineResult.of(Status.APPLIED, index), ends, begins, () -> {
            if (holder != null) {
                listeners.notifyEach(listener -> listener.gone(holder.node));
            }
            listeners.notifyEach(listener -> listener.up(member, index));
        });
    }

    Outcome lost(long index, NodeId node, long epoch) {
        NodeRecord old = records.get(node);
        MemberRecord member = old == null ? null : old.member;
        if (old == null || member == null || !old.up() || old.epoch != epoch) {
            return Outcome.none(Status.NOTHING, index, "");
        }
        records.put(node, new NodeRecord(node, epoch, index, member));
        return new Outcome(
                StateMachineResult.of(Status.APPLIED, index),
                true,
                () -> listeners.notifyEach(listener -> listener.lost(member, index)));
    }

    Outcome gone(long index, NodeId node) {
        NodeRecord old = records.get(node);
        if (old != null && old.member == null) {
            return Outcome.none(Status.NOTHING, index, "");
        }
        // Record the removal even if the node is unknown. A command that declares it up may still be in flight, and
        // must then be rejected.
        records.put(node, new NodeRecord(node, old == null ? 0 : old.epoch, index, null));
        refresh();
        return new Outcome(
                StateMachineResult.of(Status.APPLIED, index),
                old != null && old.up(),
                () -> listeners.notifyEach(listener -> listener.gone(node)));
    }

    /**
     * Replaces all node records with {@code content}. Each node whose epoch thereby ends is added to {@code lost}. The
     * returned task notifies listeners of the differences.
     */
    Runnable replace(List<NodeRecord> content, Set<NodeId> lost) {
        List<NodeRecord> before = content();
        Set<NodeId> kept = new HashSet<>();
        for (NodeRecord record : content) {
            records.put(record.node, record);
            kept.add(record.node);
        }
        records.keySet().retainAll(kept);
        refresh();
        List<Runnable> notifications = new ArrayList<>();
        for (NodeRecord old : before) {
            MemberRecord member = old.member;
            NodeRecord now = records.get(old.node);
            if (old.up() && !current(old.node, old.epoch)) {
                lost.add(old.node);
            }
            if (member != null && (now == null || now.member == null)) {
                notifications.add(() -> listeners.notifyEach(listener -> listener.gone(old.node)));
            } else if (member != null && now != null && old.up() && !now.up()) {
                notifications.add(() -> listeners.notifyEach(listener -> listener.lost(member, now.lostAt)));
            }
        }
        Set<NodeRecord> known = Set.copyOf(before);
        for (NodeRecord now : content) {
            MemberRecord member = now.member;
            if (member != null && now.up() && !known.contains(now)) {
                notifications.add(() -> listeners.notifyEach(listener -> listener.up(member, now.epoch)));
            }
        }
        return () -> notifications.forEach(Runnable::run);
    }

    private @Nullable NodeRecord holder(NodeAddress cluster, NodeId except) {
        for (MemberRecord member : members) {
            if (member.cluster().equals(cluster) && !member.id().equals(except)) {
                return records.get(member.id());
            }
        }
        return null;
    }

    private void refresh() {
        members = records.values().stream()
                .map(NodeRecord::member)
                .filter(Objects::nonNull)
                .sorted(BY_ADDRESS)
                .toList();
        List<NodeRecord> removed = records.values().stream()
                .filter(record -> record.member == null)
                .sorted(Comparator.comparingLong(NodeRecord::lostAt))
                .toList();
        for (NodeRecord oldest : removed.subList(0, Math.max(0, removed.size() - StateLimits.REMOVED))) {
            records.remove(oldest.node);
        }
    }
}
