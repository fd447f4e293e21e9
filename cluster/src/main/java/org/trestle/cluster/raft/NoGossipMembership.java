package org.trestle.cluster.raft;

import io.atomix.cluster.ClusterMembershipEventListener;
import io.atomix.cluster.ClusterMembershipService;
import io.atomix.cluster.Member;
import io.atomix.cluster.MemberId;
import io.atomix.utils.net.Address;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A stub for Atomix's gossip membership service. Trestle uses no gossip, so it never publishes an event. */
final class NoGossipMembership implements ClusterMembershipService {
    private final Member self;

    NoGossipMembership(MemberId self) {
        this.self = Member.member(self, new Address("unused", 1));
    }

    @Override
    public Member getLocalMember() {
        return self;
    }

    @Override
    public Set<Member> getMembers() {
        return Set.of(self);
    }

    @Override
    public @Nullable Member getMember(MemberId memberId) {
        return memberId.equals(self.id()) ? self : null;
    }

    @Override
    public void addListener(ClusterMembershipEventListener listener) {}

    @Override
    public void removeListener(ClusterMembershipEventListener listener) {}
}
