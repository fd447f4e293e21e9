package org.trestle.operations.cluster;

import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterIdentity;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.DialFailure;
import org.trestle.cluster.api.NewNodeAdvice;
import org.trestle.cluster.api.NodeDownReason;

/**
 * Why a member is missing, and what to do about it.
 *
 * @param reason the {@code failureReason} of the alarm
 * @param cause a phrase that follows the member's name
 */
public record MissingMemberAdvice(String reason, String cause, String remedy) {
    /** The reason for a member that is down or cut off. The web console has translated advice for it. */
    private static final String CONNECT_FAILURE = "connectFailure";

    private static final String AUTHENTICATION_FAILURE = "authenticationFailure";
    private static final String ERROR = "error";

    /** A member that has been down for less time is probably restarting, so its removal is not suggested. */
    private static final Duration SUGGEST_REMOVAL_AFTER = Duration.ofMinutes(15);

    /**
     * Diagnoses a member. What answers at its address now takes precedence over how it went down.
     *
     * @param ending why the member's latest epoch ended, or null if that is unknown
     * @param startCommand the shell command that starts the member
     */
    public static MissingMemberAdvice of(
            ClusterStatus status, ClusterStatus.Peer member, @Nullable NodeDownReason ending, String startCommand) {
        MissingMemberAdvice current = ofConnection(status, member);
        boolean isFull = ending == NodeDownReason.DISK_FULL;
        // A process that is restarted on a full disk ignores or closes connections while it starts and exits.
        boolean mayBeRestarting =
                member.dialFailure() == DialFailure.UNRESPONSIVE || member.dialFailure() == DialFailure.REJECTED;
        if (current != null && !(isFull && mayBeRestarting)) {
            return current;
        }
        String host = member.cluster().host();
        String exit = ending == null
                ? null
                : switch (ending) {
                    case DISK_FULL -> "its disk was full";
                    case STOPPED -> "it was shut down";
                    case KILLED -> "it was killed or crashed";
                    default -> null;
                };
        if (member.up()) {
            return new MissingMemberAdvice(
                    ERROR,
                    "is running, but does not serve yet" + (isFull ? ": " + exit : ""),
                    "if this lasts, " + (isFull ? "free some disk space" : "read its log, and run \"trestle doctor\"")
                            + " on " + host);
        }

        String remedy = (isFull ? "free some disk space on " + host + ", and start it" : "start it on " + host) + ": \""
                + startCommand + "\"";
        if (exit == null || (member.dialFailure() == DialFailure.UNREACHABLE && !isFull)) {
            remedy += "; if it is running, open TCP port " + member.cluster().port() + " between the nodes";
        }

        return new MissingMemberAdvice(
                isFull ? ERROR : CONNECT_FAILURE,
                "is unreachable" + (exit == null ? "" : ": " + exit),
                isFull ? remedy : remedy + removal(status, member));
    }

    /** Returns what the failed connections to a member show, or null if it may just be down or behind a firewall. */
    static @Nullable MissingMemberAdvice ofConnection(ClusterStatus status, ClusterStatus.Peer member) {
        DialFailure failure = member.dialFailure();
        if (failure == null) {
            return null;
        }
        String host = member.cluster().host();
        return switch (failure) {
            case REFUSED, UNREACHABLE -> null;
            case UNRESOLVED ->
                new MissingMemberAdvice(
                        "dnsFailure",
                        "is unreachable: its name does not resolve",
                        "check the DNS record of " + host
                                + " and this host's resolvers; in Kubernetes, check that its pod runs"
                                + removal(status, member));
            case UNRESPONSIVE ->
                new MissingMemberAdvice(
                        ERROR,
                        "is unreachable: its port accepts connections, but does not answer",
                        "check whether its process is paused or overloaded: run \"trestle doctor\" on " + host);
            case UNTRUSTED ->
                new MissingMemberAdvice(
                        AUTHENTICATION_FAILURE,
                        "answers with a certificate that is not trusted here",
                        rejoin(status, member));
            case OTHER_CLUSTER ->
                new MissingMemberAdvice(
                        AUTHENTICATION_FAILURE,
                        "is unreachable: a node of another cluster, or a new installation, answers at its address",
                        compareClusters(status, host));
            case REJECTED ->
                new MissingMemberAdvice(
                        AUTHENTICATION_FAILURE,
                        "is running, but does not accept this node as a member",
                        status.failureTolerance() >= 0
                                ? "run \"trestle doctor\" on " + host + ", and check its clock"
                                : rejoin(status, member));
            case CERTIFICATE_DATES ->
                new MissingMemberAdvice(
                        AUTHENTICATION_FAILURE,
                        "answers with a certificate that is expired or not yet valid",
                        "check the clocks of both hosts; if they are right, " + rejoin(status, member));
            case OTHER_NODE ->
                new MissingMemberAdvice(
                        ERROR,
                        "is unreachable: another node answers at its address",
                        "if it has moved, start it, or set its new address with \"xmpp cluster relocate\"; if it was replaced, run \"xmpp cluster remove "
                                + member.id() + "\"");
            case INCOMPATIBLE ->
                new MissingMemberAdvice(
                        ERROR,
                        "runs an incompatible release",
                        "install the newer of the two releases on all nodes, because the feature level never falls;"
                                + " to upgrade from a release before " + Cluster.PREVIOUS_RELEASE
                                + ", stop all nodes first");
        };
    }

    /** A quorum does not show which cluster has the real data, because machines without their volumes can form one too. */
    private static String compareClusters(ClusterStatus status, String host) {
        ClusterIdentity own = status.identity();
        return (own == null ? "" : "this is cluster " + ClusterReport.describe(own) + "; ")
                + "compare the age that \"xmpp cluster status\" shows on " + host
                + ". If the younger cluster was recovered or restored from this one, it has the current data, so stop this node. If its nodes have started without their data volumes, "
                + "stop them, and mount the volumes. If a disk is really lost, join its node to the cluster that has the data, with the command that \"xmpp cluster invite\" prints there";
    }

    /** A node without a majority cannot tell which side is outdated, so it must not advise giving up either one's data. */
    private static String rejoin(ClusterStatus status, ClusterStatus.Peer member) {
        return "run \"xmpp cluster status\" on " + member.cluster().host()
                + (status.failureTolerance() >= 0
                        ? "; if it shows this cluster's ID without a quorum, that"
                        : "; if it shows this cluster's ID with a quorum, this")
                + " node must join again: " + NewNodeAdvice.SET_ASIDE
                + "; then start it, and use the command that \"xmpp cluster invite\" prints";
    }

    private static String removal(ClusterStatus status, ClusterStatus.Peer member) {
        // A replacement at another address often has the name of the lost member.
        boolean hasNamesake = status.peers().stream()
                .anyMatch(
                        peer -> peer.name().equals(member.name()) && !peer.id().equals(member.id()));
        String argument = hasNamesake ? member.id().value() : member.name();
        Duration down = member.lastHeard();
        return down == null || down.compareTo(SUGGEST_REMOVAL_AFTER) > 0
                ? "; only if it is permanently lost, run \"xmpp cluster remove " + argument + "\""
                : "";
    }

    /** Returns whether it may be enough to start the member, or to open its port. */
    public boolean isConnectFailure() {
        return reason.equals(CONNECT_FAILURE);
    }

    /** Returns the cause and the remedy as one sentence. */
    public String describe(ClusterStatus.Peer member) {
        return member.name() + " " + cause + "; " + remedy;
    }
}
