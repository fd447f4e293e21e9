package org.trestle.cluster.api;

import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.trestle.base.address.NodeAddress;

/**
 * The operator's commands for a cluster that has lost its quorum together with a site. In a <em>takeover</em>, the
 * surviving site starts a new cluster from its newest log, and the old cluster is <em>superseded</em>. Failures are
 * {@link MembershipException}s whose message says what to do next.
 */
public interface SiteRecovery {
    /**
     * A member that still answers.
     *
     * @param term the Raft term of the last entry in its log
     * @param index the index of that entry
     */
    record Survivor(ClusterStatus.Peer member, long term, long index) {}

    /**
     * What a takeover would do.
     *
     * @param source the survivor whose log the new cluster starts from
     * @param survivors all members that answer, including {@code source} and any witness
     * @param lost the members that do not answer
     */
    record TakeoverPlan(String site, Survivor source, List<Survivor> survivors, List<ClusterStatus.Peer> lost) {
        public TakeoverPlan {
            survivors = List.copyOf(survivors);
            lost = List.copyOf(lost);
        }

        /** Returns the survivors that form the new cluster, which are all but the witnesses. */
        public List<ClusterStatus.Peer> servers() {
            return survivors.stream()
                    .map(Survivor::member)
                    .filter(member -> !member.placement().witness())
                    .toList();
        }

        /** Returns whether the other members are a majority, which could commit changes that no server of this site has. */
        public boolean mayLoseAcknowledgedChanges() {
            long voters = Stream.concat(survivors.stream().map(Survivor::member), lost.stream())
                    .filter(ClusterStatus.Peer::voting)
                    .count();
            return voters
                            - servers().stream()
                                    .filter(ClusterStatus.Peer::voting)
                                    .count()
                    > voters / 2;
        }
    }

    /**
     * A member of a superseded cluster that has not rejoined.
     *
     * @param fenced whether it has confirmed to this node that it will not serve with its old state
     * @param givenUp whether a forced recovery has declared it lost, so that the cluster neither invites it nor waits for it
     * @param notified whether the cluster fences it as soon as it can reach it. After a recovery, that needs {@link #fence}
     */
    record FormerMember(
            String name, NodeAddress address, Placement placement, boolean fenced, boolean givenUp, boolean notified) {}

    /** Asks all members for their state, and changes nothing. Fails if a takeover is not allowed now. */
    CompletionStage<TakeoverPlan> planTakeover();

    /** Takes over. Completes when the surviving nodes of this site are members of the new cluster. */
    CompletionStage<Void> takeOver(Consumer<String> progress);

    /**
     * Joins the cluster that has superseded this node's cluster. Completes when the other running nodes of this site have
     * joined too.
     */
    CompletionStage<Void> rejoin(Consumer<String> progress);

    /**
     * Confirms that no other site has taken over, so that this site may serve without having heard from one. Completes
     * when this node serves.
     */
    CompletionStage<Void> resumeAlone();

    List<FormerMember> formerMembers();

    /**
     * Fences the former members with these names after a forced recovery, now or when they return. A stand-alone node becomes a
     * cluster for that. Completes with the names of those that have confirmed it. Fails if their cluster continues.
     *
     * @param isForced whether the members that answer now are fenced even if their cluster continues
     */
    CompletionStage<List<String>> fence(Set<String> names, boolean isForced);

    /** Lifts the fence that a forced recovery has put on this node, which keeps its data. Completes with whether there was one. */
    CompletionStage<Boolean> unfence();

    /**
     * Stops notifying the former members with this name or site label, and revokes their invitations. Completes with
     * their names.
     */
    CompletionStage<List<String>> forget(String nameOrSite);
}
