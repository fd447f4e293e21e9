package org.trestle.store.replica;

import java.sql.SQLException;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.FailureCauses;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.LatestStoreWritePosition;
import org.trestle.cluster.api.MemberView;
import org.trestle.cluster.api.NodeId;
import org.trestle.store.StoreException;
import org.trestle.store.replica.DigestExchange.Digests;
import org.trestle.store.sqlite.ContentInspector.Depth;
import org.trestle.store.sqlite.DigestRange;
import org.trestle.store.sqlite.RangeDigest;
import org.trestle.store.sqlite.StoreDamageException;
import org.trestle.store.sqlite.StructureInspector.Cursor;

/**
 * One pass over this node's replica, which inspects the file and compares its digests with those of the other members.
 * The scrub, the commands, backups and catch-up all rely on it. An instance runs one pass, on the caller's thread, and
 * throws {@link StoreException} if the replica cannot be read.
 *
 * <p>A record's checksum cannot reveal a missing row, so the digests are compared at one log position. A replica is rebuilt if it contradicts
 * itself, or if a majority agrees on other content with at least as many records. The pass reads through caches, and reads neither PostgreSQL
 * nor S3.
 */
final class VerificationPass {

    /** How a replica that has copied records compares with the other members. */
    enum CopyVerdict {
        MATCHES,
        /** An intact replica has other numbers of records. */
        DIFFERS,
        /** In some range, this replica has more records than any intact replica, so it may hold their last copy. */
        HAS_MORE,
        /** Only damaged replicas answered, and they have other numbers of records. */
        SOURCE_DAMAGED,
        NO_ANSWER
    }

    private final Cluster cluster;
    private final StoreWorker worker;
    private final DigestExchange exchange;
    private final long history;
    private final Runnable pause;

    /** The members that still take part. One that fails to answer is dropped, so that it delays only one step. */
    private final Set<NodeId> peers;

    private final Set<NodeId> matching;
    private final Set<NodeId> differing = new HashSet<>();
    private final Set<NodeId> inspected = new HashSet<>();
    private final Set<NodeId> damagedPeers = new HashSet<>();

    /** How much the peers read for a range in which they agree with this replica. */
    private Depth peerDepth = Depth.RECORDS;

    private long records;
    private long surplus;
    private long deficit;
    private boolean outvoted;
    private boolean undecided;

    /** @param pause runs between the steps, to limit the rate or to report progress */
    VerificationPass(
            Cluster cluster,
            StoreWorker worker,
            DigestExchange exchange,
            long history,
            List<NodeId> peers,
            Runnable pause) {
        this.cluster = cluster;
        this.worker = worker;
        this.exchange = exchange;
        this.history = history;
        this.peers = new HashSet<>(peers);
        this.pause = pause;
        this.matching = new HashSet<>(peers);
    }

    /**
     * Reads the whole replica, and records the result in its health.
     *
     * @param checksPeers whether each peer checks its file and its indexes too. Without that, a match says only that the peer
     *     has the same records, and not that its clients can read them
     */
    StoreVerification verify(boolean checksPeers) {
        try {
            inspectOwnFile();
            if (checksPeers) {
                peerDepth = Depth.RECORDS_AND_INDEXES;
                inspected.addAll(peers);
                // A peer that breaks its inspection off may have found damage, and is not compared in any case.
                matching.removeIf(peer -> !exchange.inspect(history, peer, pause));
            }
            forEachRecordRange(Depth.RECORDS_AND_INDEXES, range -> {
                records += compare(range, true);
                return true;
            });
            // The counters describe the same records again, so their differences are not added a second time.
            boolean addDifferences = differing.isEmpty();
            forEachCounterRange(range -> compare(range, addDifferences) >= 0);
        } catch (StoreException failure) {
            if (!(failure.getCause() instanceof SQLException cause) || !StoreDamageException.isDamage(cause)) {
                throw failure;
            }
            return result(FailureCauses.describe(cause));
        }
        return conclude();
    }

    /**
     * Returns whether the intact replicas of other members have exactly the records of this one. Independent files do not lose the same rows,
     * so that proves the records to be complete without an inspection. False proves nothing.
     */
    boolean isConfirmedByPeers() {
        try {
            return forEachRecordRange(Depth.RECORDS, this::isConfirmed) && forEachCounterRange(this::isConfirmed);
        } catch (StoreException unreadable) {
            return false;
        }
    }

    private boolean isConfirmed(DigestRange range) {
        Digests digests = exchange.collect(history, range, Depth.RECORDS, Depth.RECORDS, peers);
        peers.retainAll(digests.peers().keySet());
        ReplicaDigest own = digests.own();
        List<RangeDigest> intact = digests.peers().values().stream()
                .filter(answer -> answer.verified() && !answer.damaged())
                .map(ReplicaDigest::digest)
                .toList();
        return own.verified()
                && !own.damaged()
                && !intact.isEmpty()
                && intact.stream().allMatch(own.digest()::equals);
    }

    /** Compares only the numbers of records, which takes a fraction of the time of {@link #verify}. */
    StoreVerification compareCounters() {
        forEachCounterRange(range -> compare(range, true) >= 0);
        return result(null);
    }

    private void inspectOwnFile() {
        if (cluster.serving()
                && DigestExchange.await(cluster.tables().barrier().handle((done, lost) -> lost == null))) {
            local(copy -> {
                LatestStoreWritePosition latest = worker.received();
                if (latest != null && latest.history() == history) {
                    copy.completeEngine().requireAtMost(latest.sequence());
                }
                return true;
            });
        }
        for (Optional<Cursor> cursor = Optional.of(Cursor.START); cursor.isPresent(); pause.run()) {
            Cursor after = cursor.get();
            cursor = local(copy -> copy.completeEngine().structure().step(after));
        }
    }

    /** Visits the ranges of records until the visitor returns false, and returns whether it has accepted all. */
    private boolean forEachRecordRange(Depth depth, Predicate<DigestRange.Records> visitor) {
        long last = local(copy -> copy.completeEngine().head());
        for (long position = 0; position < last; pause.run()) {
            long after = position;
            DigestRange.Records range =
                    local(copy -> copy.completeEngine().content().nextRecords(after, last, depth));
            if (!visitor.test(range)) {
                return false;
            }
            position = range.through();
        }
        return true;
    }

    /** Like {@link #forEachRecordRange}, for the ranges of counters. */
    private boolean forEachCounterRange(Predicate<DigestRange.Counters> visitor) {
        for (String position = ""; position != null; pause.run()) {
            String after = position;
            DigestRange.Counters range = local(copy -> copy.engine().content().nextCounters(after));
            if (!visitor.test(range)) {
                return false;
            }
            position = range.through();
        }
        return true;
    }

    /** Compares one range with the intact replicas of the other members, and returns its number of records. */
    private long compare(DigestRange range, boolean addDifferences) {
        Digests digests = collectAndInspect(range);
        RangeDigest own = digests.own().digest();
        Map<NodeId, RangeDigest> others = new HashMap<>();
        digests.peers().forEach((peer, answer) -> {
            if (answer.verified() && !answer.damaged()) {
                others.put(peer, answer.digest());
            } else if (answer.damaged()) {
                damagedPeers.add(peer);
            }
        });
        matching.removeIf(peer -> !own.equals(others.get(peer)));
        int majority = cluster.members().servers().size() / 2 + 1;
        long fewest = own.records();
        long most = own.records();
        boolean loses = false;
        for (Map.Entry<NodeId, RangeDigest> other : others.entrySet()) {
            RangeDigest digest = other.getValue();
            if (!digest.equals(own)) {
                differing.add(other.getKey());
                fewest = Math.min(fewest, digest.records());
                most = Math.max(most, digest.records());
                loses |= Collections.frequency(others.values(), digest) >= majority;
            }
        }
        int agreeing = Collections.frequency(others.values(), own);
        outvoted |= loses;
        undecided |= !loses && agreeing < others.size() && agreeing + 1 < majority;
        if (addDifferences) {
            surplus += own.records() - fewest;
            deficit += most - own.records();
        }
        return own.records();
    }

    /**
     * Collects the digests of a range. A peer whose digest differs may be damaged without knowing it. It therefore inspects its file,
     * once in a pass, and answers again with its indexes.
     */
    private Digests collectAndInspect(DigestRange range) {
        Digests digests = exchange.collect(history, range, Depth.RECORDS_AND_INDEXES, peerDepth, peers);
        peers.retainAll(digests.peers().keySet());
        List<NodeId> suspects = digests.peers().entrySet().stream()
                .filter(peer -> !peer.getValue().damaged()
                        && !peer.getValue().digest().equals(digests.own().digest()))
                .map(Map.Entry::getKey)
                .toList();
        if (suspects.isEmpty()) {
            return digests;
        }
        for (NodeId peer : suspects) {
            if (inspected.add(peer)) {
                exchange.inspect(history, peer, pause);
            }
        }
        return exchange.collect(history, range, Depth.RECORDS_AND_INDEXES, Depth.RECORDS_AND_INDEXES, peers);
    }

    /**
     * Decides what the differences mean for this replica. It is replaced only if a majority agrees on other content and
     * has at least its records. Otherwise it may hold the last copy of something, so the operator must decide.
     */
    private StoreVerification conclude() {
        boolean replace = outvoted && !undecided && surplus == 0;
        String difference = outvoted || undecided ? describeDifference() : null;
        boolean comparedWithAll = matching.size() + differing.size() + 1
                >= cluster.members().servers().size();
        local(copy -> {
            if (replace && difference != null) {
                copy.condition().outvoted(difference);
            } else {
                copy.condition().inspected(difference, comparedWithAll);
            }
            return true;
        });
        return result(replace ? difference : null);
    }

    private String describeDifference() {
        String names = cluster.members().servers().stream()
                .filter(peer -> differing.contains(peer.id()))
                .map(MemberView.Member::name)
                .collect(Collectors.joining(", "));
        return "differs from the copy on " + names
                + (surplus > 0 ? "; has " + surplus + " more records" : "")
                + (deficit > 0 ? "; lacks " + deficit + " records" : "");
    }

    private StoreVerification result(@Nullable String damage) {
        return new StoreVerification(
                records, damage, damage == null ? matching : Set.of(), differing, damagedPeers, surplus, deficit);
    }

    /**
     * Checks a replica that has copied records. Each copied record had a correct checksum, so the remaining risk is that
     * the source had lost some. The counters of the source reveal that, even if the source is damaged.
     */
    CopyVerdict verifyCopy() {
        CopyVerdict[] verdict = {CopyVerdict.MATCHES};
        forEachCounterRange(range -> {
            CopyVerdict found = verdict(collectAndInspect(range));
            // After a difference, the remaining ranges can still show that this replica must not be replaced.
            if (verdict[0] == CopyVerdict.MATCHES || found == CopyVerdict.HAS_MORE) {
                verdict[0] = found;
            }
            return verdict[0] == CopyVerdict.MATCHES || verdict[0] == CopyVerdict.DIFFERS;
        });
        return verdict[0];
    }

    private static CopyVerdict verdict(Digests digests) {
        // Two new replicas may have copied from the same damaged source, so an unverified replica is a reference only
        // if there is no other. That is the case when two nodes have filled each other's gaps.
        boolean anyVerified = digests.peers().values().stream().anyMatch(ReplicaDigest::verified);
        List<ReplicaDigest> references = digests.peers().values().stream()
                .filter(answer -> answer.verified() || !anyVerified)
                .toList();
        if (references.stream()
                .anyMatch(answer -> answer.digest().equals(digests.own().digest()))) {
            return CopyVerdict.MATCHES;
        }
        OptionalLong most = references.stream()
                .filter(answer -> answer.verified() && !answer.damaged())
                .mapToLong(answer -> answer.digest().records())
                .max();
        if (most.isPresent()) {
            return digests.own().digest().records() > most.getAsLong() ? CopyVerdict.HAS_MORE : CopyVerdict.DIFFERS;
        }
        return references.isEmpty() ? CopyVerdict.NO_ANSWER : CopyVerdict.SOURCE_DAMAGED;
    }

    /** Returns whether an intact replica of another member has more of these records than this replica. */
    boolean lacksRecords(DigestRange.Records range) {
        compare(range, true);
        return deficit > 0;
    }

    private <T> T local(StoreTask<T> task) {
        return DigestExchange.await(worker.submit(history, 0, task));
    }
}
