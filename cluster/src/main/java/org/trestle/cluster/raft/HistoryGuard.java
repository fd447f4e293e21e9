package org.trestle.cluster.raft;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.RaftServer;
import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.storage.log.entry.InitializeEntry;
import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;
import io.atomix.protocols.raft.storage.log.entry.TimestampedEntry;
import io.atomix.storage.journal.Indexed;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.log.Divergence;
import org.trestle.cluster.log.ReplicatedLogFactory;
import org.trestle.cluster.raft.CommittedHistory.Span;
import org.trestle.cluster.transport.PeerException;
import org.trestle.cluster.transport.PeerTransport;

/**
 * Protects committed entries from members that have forgotten them, as machines do that are restored from snapshots.
 * Members exchange their {@link CommittedHistory} when they start, during an election, and after a failed request. Three
 * rules follow from it:
 *
 * <ol>
 * <li>A node does not stand for election while another member has committed newer entries than its log has.
 * <li>A leader sends neither entries nor a snapshot to a member unless it has all that this member has committed.
 * <li>Two members whose committed entries differ have {@linkplain #hasDiverged diverged}, and exchange only histories.
 * </ol>
 *
 * <p>The guard only withholds messages, which Raft tolerates. While no disk goes back in time, it affects only a
 * candidate that has just started or cannot win, and a leader that has been replaced. Runs on the Raft thread unless stated otherwise.
 */
final class HistoryGuard {
    private static final Logger LOG = LoggerFactory.getLogger(HistoryGuard.class);
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    /** A leader relies on a history of this age, so that the exchange during its election causes no delay. */
    private static final Duration MAX_AGE = Duration.ofSeconds(1);

    /** Long enough for a leader to learn that its request has failed, after which it sends its history. */
    private static final Duration FIRST_CONTACT_DELAY = Duration.ofSeconds(2);

    /** How long a node that has just started waits for silent members before it stands for election. */
    private static final Duration STARTUP_DELAY = Duration.ofSeconds(3);

    /** @param refuted ends with an entry of the recipient in whose place the sender has committed another */
    private record Report(
            CommittedHistory history, @Nullable Span refuted) {
        byte[] encode() {
            return FORMAT.write(out -> {
                history.write(out);
                out.writeBoolean(refuted != null);
                if (refuted != null) {
                    refuted.write(out);
                }
            });
        }

        static Report decode(byte[] bytes) {
            return FORMAT.read(
                    bytes, in -> new Report(CommittedHistory.read(in), in.readBoolean() ? Span.read(in) : null));
        }
    }

    private record Received(CommittedHistory history, long usableUntilNanos) {}

    /** @param isRefuted whether the only evidence is that this node has committed another entry at {@code otherEnd} */
    private record Fork(long firstDifference, Span otherEnd, boolean isRefuted) {}

    private final RaftContext raft;
    private final CommittedHistoryFile file;
    private final RaftSafetyGuards log;
    private final PeerTransport transport;
    private final ElectionBackoff backoff;
    private final Timers timers;
    private final Runnable onChange;
    private final Map<MemberId, CompletableFuture<Void>> exchanges = new HashMap<>();
    private final Map<MemberId, Received> received = new ConcurrentHashMap<>();
    private final Map<NodeId, Fork> forks = new ConcurrentHashMap<>();

    /** The term in which this leader has found that it may write to each member. */
    private final Map<MemberId, Long> admittedInTerm = new ConcurrentHashMap<>();

    /** From when on this node accepts each member as its leader. */
    private final Map<MemberId, Long> acceptedFromNanos = new ConcurrentHashMap<>();

    /** The members of which this node has not learned since its start whether they run. */
    private final Set<MemberId> awaited = new HashSet<>();

    private long awaitedUntilNanos;
    private boolean writeFailed;

    /** @param onChange runs when a member has diverged, or no longer has */
    HistoryGuard(
            RaftContext raft,
            AtomixLog.Settings settings,
            RaftSafetyGuards log,
            ElectionBackoff backoff,
            Runnable onChange) {
        this.raft = raft;
        this.file = settings.directory().history();
        this.log = log;
        this.transport = settings.transport().control();
        this.backoff = backoff;
        this.timers = settings.timers();
        this.onChange = onChange;
    }

    /** Begins to answer the other members, and asks them. */
    void start() {
        long last = Math.max(raft.getLogWriter().getLastIndex(), log.snapshotIndex());
        if (file.lastIndex() > last) {
            // The files of a running node were copied one after another, and the log is the older one.
            write(() -> file.truncate(last));
        }
        transport.handle(ReplicatedLogFactory.HISTORY_SUBJECT, this::answer);
        raft.getCluster()
                .getRemoteMemberStates()
                .forEach(member -> awaited.add(member.getMember().memberId()));
        awaitedUntilNanos = timers.nanos() + STARTUP_DELAY.toNanos();
        List.copyOf(awaited).forEach(this::refresh);
    }

    /** Records a committed entry. Entries arrive in order, and again after a restart. */
    void committed(Indexed<? extends RaftLogEntry> indexed) {
        long index = indexed.index();
        if (index <= file.lastIndex()) {
            return;
        }
        RaftLogEntry entry = indexed.entry();
        long time = timestamp(entry);
        write(() -> {
            if (index > file.lastIndex() + 1) {
                copySpansBefore(index);
            }
            long electedAt = entry instanceof InitializeEntry ? time : CommittedHistory.UNKNOWN_TIME;
            file.add(new Span(entry.term(), electedAt, index, index, time));
        });
    }

    /** Fills the gap that the leader's snapshot has left with the leader's history. */
    private void copySpansBefore(long index) throws IOException {
        Received leader =
                raft.getLeader() == null ? null : received.get(raft.getLeader().memberId());
        for (Span span : leader == null ? List.<Span>of() : leader.history().spans()) {
            long first = Math.max(span.first(), file.lastIndex() + 1);
            long last = Math.min(span.last(), index - 1);
            if (first <= last) {
                file.add(new Span(span.term(), span.electedAt(), first, last, CommittedHistory.UNKNOWN_TIME));
            }
        }
    }

    private interface Write {
        void run() throws IOException;
    }

    /** A failure must not keep the entry from being applied. If the disk is broken, the log stops the node. */
    private void write(Write change) {
        try {
            change.run();
        } catch (IOException failure) {
            if (!writeFailed) {
                LOG.warn("cannot record the committed history beside the log: {}", failure.toString());
            }
            writeFailed = true;
        }
    }

    private static long timestamp(RaftLogEntry entry) {
        return entry instanceof TimestampedEntry stamped ? stamped.timestamp() : CommittedHistory.UNKNOWN_TIME;
    }

    /** Exchanges histories with a member, unless that has just been done. */
    CompletableFuture<Void> refresh(MemberId member) {
        Received known = received.get(member);
        if (known != null && timers.nanos() - known.usableUntilNanos() < 0) {
            return CompletableFuture.completedFuture(null);
        }
        CompletableFuture<Void> inFlight = exchanges.get(member);
        if (inFlight != null) {
            return inFlight;
        }
        CompletableFuture<Void> done = new CompletableFuture<>();
        exchanges.put(member, done);
        NodeId node = MemberIds.node(member);
        transport
                .request(node, ReplicatedLogFactory.HISTORY_SUBJECT, reportFor(node), backoff.requestTimeout())
                .thenApply(Report::decode)
                .thenAcceptAsync(report -> compare(member, report), raft.getThreadContext())
                .whenCompleteAsync(
                        (compared, failure) -> {
                            exchanges.remove(member);
                            if (failure == null) {
                                done.complete(null);
                            } else {
                                if (FailureCauses.cause(failure) instanceof PeerException peer
                                        && peer.kind() == PeerException.Kind.REFUSED) {
                                    awaited.remove(member);
                                }
                                if (known != null) {
                                    // The member may have sent a newer history itself in the meantime.
                                    received.remove(member, known);
                                }
                                done.completeExceptionally(failure);
                            }
                        },
                        raft.getThreadContext());
        return done;
    }

    /** Runs on an event loop. */
    private CompletionStage<byte[]> answer(NodeId from, byte[] request) {
        return CompletableFuture.supplyAsync(
                () -> {
                    compare(MemberIds.member(from), Report.decode(request));
                    return reportFor(from);
                },
                raft.getThreadContext());
    }

    private byte[] reportFor(NodeId member) {
        Fork fork = forks.get(member);
        return new Report(file.history(), fork != null && fork.isRefuted() ? fork.otherEnd() : null).encode();
    }

    /** Stores a member's history, and decides whether it has diverged from this node's. */
    private void compare(MemberId member, Report report) {
        received.keySet().removeIf(each -> !isMember(each));
        admittedInTerm.keySet().removeIf(each -> each.equals(member) || !isMember(each));
        forks.keySet().removeIf(each -> !isMember(MemberIds.member(each)));
        received.put(member, new Received(report.history(), timers.nanos() + MAX_AGE.toNanos()));
        acceptedFromNanos.put(member, timers.nanos());
        awaited.remove(member);
        NodeId node = MemberIds.node(member);
        Fork fork = isMember(member) ? findFork(report, forks.get(node)) : null;
        if (fork != null && forks.put(node, fork) == null) {
            LOG.warn(
                    "node={} has committed other log entries than this node, as happens when machines are restored "
                            + "from snapshots; the two no longer work together, and \"xmpp cluster status\" shows "
                            + "both histories",
                    node);
            onChange.run();
        } else if (fork == null && forks.remove(node) != null) {
            LOG.info("node={} has the same history as this node again", node);
            onChange.run();
        }
    }

    /**
     * A leader that is resumed from a snapshot of its memory continues its term, so the spans agree. That difference
     * shows only to the node whose log has the index of the other's last entry. It tells the other, and remembers the
     * result beyond the next compaction.
     */
    private @Nullable Fork findFork(Report report, @Nullable Fork known) {
        Span otherEnd = report.history().latest();
        if (otherEnd == null) {
            return null;
        }
        long difference = file.history().firstDifference(report.history());
        if (difference != 0) {
            return new Fork(difference, otherEnd, false);
        }
        if ((known != null && known.isRefuted() && known.otherEnd().equals(otherEnd))
                || (isCommittedInLog(otherEnd.last()) && !logHas(otherEnd))) {
            return new Fork(otherEnd.last(), otherEnd, true);
        }
        Span refuted = report.refuted();
        return refuted != null && isCommittedInLog(refuted.last()) && logHas(refuted)
                ? new Fork(refuted.last(), otherEnd, false)
                : null;
    }

    private boolean isCommittedInLog(long index) {
        Span end = file.latest();
        return end != null
                && index <= end.last()
                && index >= raft.getLogReader().getFirstIndex()
                && logHas(end);
    }

    private boolean logHas(Span end) {
        RaftLogEntry entry = log.entryAt(end.last());
        return entry != null
                && entry.term() == end.term()
                && !CommittedHistory.areDifferent(timestamp(entry), end.lastAt());
    }

    /** Returns the index of the last entry that this node has recorded as committed, or 0 if its log lacks that entry. */
    long lastCommittedInLog() {
        Span end = file.latest();
        return end != null && logHas(end) ? end.last() : 0;
    }

    private boolean isMember(MemberId member) {
        return raft.getCluster().getMemberState(member) != null;
    }

    /** Returns false while this node waits for the members' histories after its start, or is known to be behind. */
    boolean mayStandForElection() {
        return (awaited.isEmpty() || timers.nanos() - awaitedUntilNanos >= 0) && !isBehind();
    }

    /** Returns whether a member that answers has committed an entry that is newer than this node's whole log. */
    private boolean isBehind() {
        Indexed<RaftLogEntry> last = raft.getLogWriter().getLastEntry();
        return last != null
                && received.entrySet().stream().anyMatch(member -> {
                    Span end = member.getValue().history().latest();
                    return end != null
                            && isMember(member.getKey())
                            && !hasDiverged(MemberIds.node(member.getKey()))
                            && end.last() > log.snapshotIndex()
                            && (end.term() == last.entry().term()
                                    ? end.last() > last.index()
                                    : end.term() > last.entry().term());
                });
    }

    /** Sends a request of the leader of {@code term} that may change the member's log, if that overwrites nothing committed. */
    <T> CompletableFuture<T> ifHarmless(MemberId member, long term, Supplier<CompletableFuture<T>> request) {
        if (admittedInTerm.getOrDefault(member, 0L) == term) {
            return send(member, request);
        }
        return refresh(member).thenCompose(refreshed -> {
            if (raft.getTerm() != term || !hasAllCommittedBy(member)) {
                raft.getThreadContext().execute(() -> stepDownIfReplaced(member));
                return CompletableFuture.failedFuture(new PeerException(
                        PeerException.Kind.UNREACHABLE, "the member has committed entries that this node lacks"));
            }
            admittedInTerm.put(member, term);
            return send(member, request);
        });
    }

    /** A leader normally learns of a later term from a response, but its requests to this member are withheld. */
    private void stepDownIfReplaced(MemberId member) {
        Received known = received.get(member);
        Span end = known == null ? null : known.history().latest();
        if (end != null
                && end.term() > raft.getTerm()
                && raft.getRole() == RaftServer.Role.LEADER
                && !hasDiverged(MemberIds.node(member))) {
            raft.setTerm(end.term());
            raft.transition(RaftServer.Role.FOLLOWER);
        }
    }

    private boolean hasAllCommittedBy(MemberId member) {
        Received known = received.get(member);
        if (known == null || hasDiverged(MemberIds.node(member))) {
            return false;
        }
        Span end = known.history().latest();
        return end == null || end.last() <= log.snapshotIndex() || logHas(end);
    }

    /** After a failure, the next request may reach another process, or come from a resumed one. */
    private <T> CompletableFuture<T> send(MemberId member, Supplier<CompletableFuture<T>> request) {
        return request.get().whenComplete((response, failure) -> {
            if (failure != null) {
                received.remove(member);
                admittedInTerm.remove(member);
            }
        });
    }

    /**
     * Completes when this node may handle a request of the leader. The leader may not have noticed that this node has
     * been restarted, so their histories are compared first. If this node cannot reach the leader, whose new address
     * may be in the very entries that it lacks, it refuses only for a while. Thread-safe.
     */
    CompletableFuture<Void> awaitComparison(MemberId leader) {
        if (isAccepted(leader)) {
            return CompletableFuture.completedFuture(null);
        }
        return CompletableFuture.completedFuture(leader)
                .thenComposeAsync(this::refresh, raft.getThreadContext())
                .handle((compared, failure) -> {
                    acceptedFromNanos.putIfAbsent(leader, timers.nanos() + FIRST_CONTACT_DELAY.toNanos());
                    if (!isAccepted(leader) || hasDiverged(MemberIds.node(leader))) {
                        throw new IllegalStateException("this node's history is not known to match the leader's");
                    }
                    return null;
                });
    }

    private boolean isAccepted(MemberId leader) {
        Long from = acceptedFromNanos.get(leader);
        return from != null && timers.nanos() - from >= 0;
    }

    /** Makes the next election begin with new histories, because the members may now follow another leader. */
    void roleChanged(RaftServer.Role role) {
        if (role == RaftServer.Role.FOLLOWER) {
            received.replaceAll((member, known) -> new Received(known.history(), timers.nanos()));
        }
    }

    /** Thread-safe. */
    boolean hasDiverged(NodeId node) {
        return !forks.isEmpty() && forks.containsKey(node);
    }

    /** Thread-safe. */
    Map<NodeId, Divergence> divergences() {
        if (forks.isEmpty()) {
            return Map.of();
        }
        Map<NodeId, Divergence> all = new HashMap<>();
        forks.forEach((node, fork) -> {
            if (isMember(MemberIds.member(node))) {
                all.put(node, new Divergence(tail(fork, file.latest()), tail(fork, fork.otherEnd())));
            }
        });
        return all;
    }

    private static Divergence.Tail tail(Fork fork, @Nullable Span end) {
        return end == null
                ? new Divergence.Tail(0, null)
                : new Divergence.Tail(
                        end.last() - fork.firstDifference() + 1,
                        end.lastAt() == CommittedHistory.UNKNOWN_TIME ? null : Instant.ofEpochMilli(end.lastAt()));
    }
}
