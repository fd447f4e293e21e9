package org.trestle.cluster.raft;

import io.atomix.protocols.raft.cluster.RaftMember;
import io.atomix.protocols.raft.cluster.impl.RaftClusterContext;
import io.atomix.protocols.raft.storage.system.Configuration;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.log.LogStatus;

/**
 * Lists the members of the Raft configuration, and returns the same list until they change. It compares the list with
 * Atomix's own set, because Atomix changes that set and calls listeners before it replaces its configuration. Thread-safe.
 */
final class RaftMemberList {
    private final RaftClusterContext cluster;
    private final Set<RaftMember> live;
    private final BooleanSupplier isRetired;
    private volatile @Nullable Listing cached;

    private record Source(RaftMember member, RaftMember.Type type) {}

    private record Listing(
            @Nullable Configuration configuration,
            boolean retired,
            List<Source> sources,
            List<LogStatus.Member> members) {}

    /** @param isRetired whether this node has been removed, and is therefore not listed */
    @SuppressWarnings("unchecked") // The cast matches the declared type of the Atomix field.
    RaftMemberList(RaftClusterContext cluster, BooleanSupplier isRetired) {
        this.cluster = cluster;
        this.isRetired = isRetired;
        try {
            // The public method copies this set, which is itself copied on each write.
            live = (Set<RaftMember>)
                    CachingRaftLog.field(RaftClusterContext.class, "members").get(cluster);
        } catch (ReflectiveOperationException otherVersion) {
            throw new IllegalStateException("unsupported version of Atomix", otherVersion);
        }
    }

    /** Returns the members, ordered by ID. */
    List<LogStatus.Member> get() {
        Listing listing = cached;
        if (listing == null || !isCurrent(listing)) {
            listing = list();
            cached = listing;
        }
        return listing.members();
    }

    private Listing list() {
        Configuration configuration = cluster.getConfiguration();
        boolean retired = isRetired.getAsBoolean();
        List<Source> sources = live.stream()
                .map(member -> new Source(member, member.getType()))
                .toList();
        List<LogStatus.Member> members = sources.stream()
                .filter(source -> !retired
                        || !source.member()
                                .memberId()
                                .equals(cluster.getMember().memberId()))
                .map(source -> new LogStatus.Member(
                        MemberIds.node(source.member().memberId()), source.type() == RaftMember.Type.ACTIVE))
                .sorted(Comparator.comparing(LogStatus.Member::id))
                .toList();
        return new Listing(configuration, retired, sources, List.copyOf(members));
    }

    @SuppressWarnings("ReferenceEquality") // Atomix replaces the configuration when it changes.
    private boolean isCurrent(Listing listing) {
        List<Source> sources = listing.sources();
        if (listing.configuration() != cluster.getConfiguration()
                || listing.retired() != isRetired.getAsBoolean()
                || sources.size() != live.size()) {
            return false;
        }
        for (int i = 0; i < sources.size(); i++) {
            Source source = sources.get(i);
            if (source.member().getType() != source.type() || !live.contains(source.member())) {
                return false;
            }
        }
        return true;
    }
}
