package org.trestle.operations.sites;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.cluster.api.NodeId;

/**
 * The members that have one site label, and what their failure would do to the quorum.
 *
 * @param others the members in other sites or without a label
 */
public record Site(String label, List<Peer> members, List<Peer> others) {

    /** What happens to the cluster when a site fails. */
    public enum Outcome {
        /** The other members have a quorum, and a node that serves clients. */
        CONTINUES("the cluster continues"),
        /** The other members have no quorum, but one of their sites can take over. */
        TAKEOVER("the cluster stops until another site takes over"),
        /** No other node can serve clients. */
        STOPS("the cluster stops");

        private final String description;

        Outcome(String description) {
            this.description = description;
        }

        public String description() {
            return description;
        }

        String jsonName() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** Returns the cluster's sites in alphabetical order. The list is empty if no member has a label. */
    public static List<Site> of(ClusterStatus status) {
        return status.peers().stream()
                .map(peer -> peer.placement().site())
                .filter(label -> !label.isEmpty())
                .distinct()
                .sorted()
                .map(label -> {
                    Map<Boolean, List<Peer>> inSite = status.peers().stream()
                            .collect(Collectors.partitioningBy(
                                    peer -> peer.placement().site().equals(label)));
                    return new Site(label, inSite.getOrDefault(true, List.of()), inSite.getOrDefault(false, List.of()));
                })
                .toList();
    }

    /** Returns the nodes that need a label because other members have one. A witness is a location of its own. */
    static List<Peer> unlabeled(ClusterStatus status) {
        return of(status).isEmpty()
                ? List.of()
                : status.servers().stream()
                        .filter(peer -> peer.voting() && peer.placement().site().isEmpty())
                        .toList();
    }

    /** Returns whether the other sites are down and this node's site could therefore take over. */
    public static boolean mayTakeOver(ClusterStatus status) {
        return status.failureTolerance() < 0
                && of(status).stream()
                        .filter(site -> site.contains(status.self()))
                        .anyMatch(site -> site.others.stream().anyMatch(Site::isLabeledServer)
                                && site.others.stream().noneMatch(peer -> peer.up() && isServer(peer)));
    }

    private static boolean isServer(Peer peer) {
        return peer.voting() && !peer.placement().witness();
    }

    private static boolean isLabeledServer(Peer peer) {
        return isServer(peer) && !peer.placement().site().isEmpty();
    }

    boolean contains(NodeId node) {
        return members.stream().anyMatch(member -> member.id().equals(node));
    }

    boolean hasServers() {
        return members.stream().anyMatch(Site::isServer);
    }

    /** Returns what a failure would do now, with the members that are up. */
    public Outcome outcome() {
        return outcomeWith(others.stream().filter(Peer::up).toList());
    }

    /** Returns what a failure would do if all other members were up. */
    Outcome outcomeOfLayout() {
        return outcomeWith(others);
    }

    private Outcome outcomeWith(List<Peer> survivors) {
        if (survivors.stream().noneMatch(Site::isServer)) {
            return Outcome.STOPS;
        }
        if (voters(survivors) >= quorum()) {
            return Outcome.CONTINUES;
        }
        return hasServers() && survivors.stream().anyMatch(Site::isLabeledServer) ? Outcome.TAKEOVER : Outcome.STOPS;
    }

    private static long voters(List<Peer> peers) {
        return peers.stream().filter(Peer::voting).count();
    }

    long voters() {
        return voters(members) + voters(others);
    }

    long quorum() {
        return voters() / 2 + 1;
    }

    /** Returns the number of voters outside this site that are up. */
    long votersLeft() {
        return voters(others.stream().filter(Peer::up).toList());
    }

    /** Returns the shortest round-trip time from this node to a member of the site, or null if none is known. */
    @Nullable
    Duration roundTrip() {
        return members.stream()
                .filter(Peer::up)
                .flatMap(member -> Stream.ofNullable(member.roundTrip()))
                .min(Comparator.naturalOrder())
                .orElse(null);
    }

    /** Formats a round-trip time as "0.2 ms" or "21 ms". */
    public static String format(Duration roundTrip) {
        double millis = roundTrip.toNanos() / 1e6;
        return String.format(Locale.ROOT, millis < 10 ? "%.1f ms" : "%.0f ms", millis);
    }

    static String names(List<Peer> peers) {
        return peers.stream().map(Peer::name).collect(Collectors.joining(", "));
    }
}
