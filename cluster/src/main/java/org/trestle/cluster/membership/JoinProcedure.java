package org.trestle.cluster.membership;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.io.DurableFiles;
import org.trestle.base.time.Retry;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.NodeRole;
import org.trestle.cluster.pki.CertificateFingerprint;
import org.trestle.cluster.pki.ClusterCa;
import org.trestle.cluster.pki.NodeIdentity;
import org.trestle.cluster.pki.NodeKey;
import org.trestle.cluster.takeover.StaleStateGuard;
import org.trestle.cluster.transport.PeerException;

/**
 * Runs the join procedure on the joining node.
 *
 * <p>The decisive step is {@value #SWAPPED}, which replaces the node's cluster directory. If the node crashes before
 * that step is recorded in its journal, it restarts as if it had never begun to join. After that step, the cluster may
 * already count the node as a member. The node therefore keeps trying until it has joined or the cluster has confirmed
 * that it is not a member.
 */
final class JoinProcedure {
    static final String BEGUN = "begun";
    static final String PREPARED = "prepared";
    static final String SWAPPED = "swapped";

    private static final String CA_FINGERPRINT_KEY = "authority";
    private static final String MEMBER = "member";
    private static final Duration RETRY_DELAY = Duration.ofMillis(300);
    private static final Duration ADMISSION_TIMEOUT = Duration.ofSeconds(10);

    /**
     * How long a rejected connection is retried. This exceeds one minute, because a member limits the number of
     * connections from non-members per minute.
     */
    private static final Duration RATE_LIMIT_TIMEOUT = Duration.ofSeconds(75);

    private static final Duration RATE_LIMIT_RETRY_DELAY = Duration.ofSeconds(2);

    private final JoinLeaveNodeOperations host;
    private final NonMemberClient client;
    private final CrashPoint crashes;
    private final JoinInterlock interlock;
    private final ClusterJoinFinalizer completion;
    private final MembershipStatusQuery statusQuery;
    private final MembershipJournal journal;
    private final ClusterDataDirectorySwitcher directories;

    /**
     * The arguments of the operator's join command.
     *
     * @param answered whether {@code member}, the node through which this node joins, has answered at least one request
     */
    private record JoinArguments(
            NodeAddress member,
            JoinCredential credential,
            boolean dropData,
            boolean expelled,
            Consumer<String> progress,
            AtomicBoolean answered) {
        boolean leadsTo(@Nullable String caFingerprint) {
            return caFingerprint != null && caFingerprint.equals(credential.caFingerprint());
        }
    }

    JoinProcedure(
            JoinLeaveNodeOperations host,
            NonMemberClient client,
            ClusterJoinFinalizer completion,
            JoinInterlock interlock,
            CrashPoint crashes) {
        this.interlock = interlock;
        this.host = host;
        this.client = client;
        this.completion = completion;
        this.crashes = crashes;
        this.statusQuery = new MembershipStatusQuery(host, client);
        this.journal = new MembershipJournal(host.data());
        this.directories = new ClusterDataDirectorySwitcher(host.data());
    }

    CompletionStage<Void> join(
            NodeAddress member,
            JoinCredential credential,
            boolean dropData,
            boolean expelled,
            Consumer<String> progress) {
        JoinArguments arguments =
                new JoinArguments(member, credential, dropData, expelled, progress, new AtomicBoolean());
        MembershipJournal.Entry unfinished;
        try {
            unfinished = journal.read();
        } catch (IOException unreadable) {
            return MembershipStepRunner.refuse(FailureCauses.describe(unreadable));
        }
        if (unfinished != null && unfinished.kind() == MembershipJournal.Kind.LEAVE) {
            return MembershipStepRunner.refuse(
                    "this node is in the middle of leaving its cluster. Complete that first with \"xmpp "
                            + "cluster remove\".");
        }
        boolean same = unfinished != null && facts(arguments).equals(unfinished.facts());
        if (unfinished != null && unfinished.done().equals(SWAPPED)) {
            return same || arguments.leadsTo(unfinished.facts().get(CA_FINGERPRINT_KEY))
                    ? refreshAddresses(arguments).thenCompose(refreshed -> completion.finish(progress))
                    : MembershipStepRunner.refuse("this node is in the middle of joining another cluster, through "
                            + unfinished.facts().get(MEMBER)
                            + ". Finish that with its token, or cancel it with \"xmpp cluster remove\".");
        }
        String refusal = expelled ? null : refusal(arguments);
        if (refusal != null) {
            return MembershipStepRunner.refuse(refusal);
        }
        if (isMember(arguments) && !expelled) {
            progress.accept("this node is a member of that cluster already");
            return CompletableFuture.completedFuture(null);
        }
        return begin(
                arguments,
                same
                        || (unfinished != null
                                && arguments.leadsTo(unfinished.facts().get(CA_FINGERPRINT_KEY))));
    }

    /**
     * Handles a repeated join command. If an earlier join through {@code member} is in progress, this method finishes
     * it. If that join has already finished, the returned stage is complete. Returns null if there is no such earlier
     * join.
     */
    @Nullable
    CompletionStage<Void> joinedThrough(NodeAddress member, Consumer<String> progress) throws IOException {
        MembershipJournal.Entry unfinished = journal.read();
        if (unfinished != null
                && unfinished.kind() == MembershipJournal.Kind.JOIN
                && unfinished.done().equals(SWAPPED)) {
            return member.toString().equals(unfinished.facts().get(MEMBER)) ? completion.finish(progress) : null;
        }
        if (unfinished != null || !listed(member)) {
            return null;
        }
        progress.accept("this node is a member of that cluster already");
        return CompletableFuture.completedFuture(null);
    }

    /** Returns whether the journal entry belongs to a join that has passed its decisive step. */
    static boolean hasSwapped(MembershipJournal.@Nullable Entry entry) {
        return entry != null
                && entry.kind() == MembershipJournal.Kind.JOIN
                && entry.done().equals(SWAPPED);
    }

    private boolean listed(NodeAddress member) {
        return host.status().peers().stream()
                .anyMatch(peer -> peer.cluster().equals(member) && !peer.id().equals(host.self()));
    }

    private static Map<String, String> facts(JoinArguments arguments) {
        Map<String, String> facts = new TreeMap<>();
        String caFingerprint = arguments.credential().caFingerprint();
        facts.put(CA_FINGERPRINT_KEY, caFingerprint == null ? "bundle" : caFingerprint);
        facts.put(MEMBER, arguments.member().toString());
        return facts;
    }

    private boolean isMember(JoinArguments arguments) {
        if (arguments.credential() instanceof JoinCredential.Shared
                && host.status().awaitsCluster()) {
            return false; // Machines that were made from one image have the same CA before they are a cluster.
        }
        return arguments.leadsTo(host.caFingerprint())
                || (arguments.credential().caFingerprint() == null && listed(arguments.member()));
    }

    private @Nullable String refusal(JoinArguments arguments) {
        ClusterStatus status = host.status();
        boolean own = isMember(arguments) || arguments.member().equals(host.cluster());
        if (own && status.peers().size() <= 1) {
            return "that address belongs to this node's own cluster. Run the command on the node that "
                    + "is to join, with the address of this one. If both machines have this address, as behind a NAT, "
                    + "set trestle.node.address on each to an address that the other can reach, and restart them.";
        }
        if (!own && status.clustered() && status.peers().size() > 1) {
            return "this node is a member of another cluster, with "
                    + (status.peers().size() - 1) + " other nodes. Leave it first: \"xmpp cluster remove\".";
        }
        return null;
    }

    private CompletionStage<Void> begin(JoinArguments arguments, boolean same) {
        // A node that its cluster has removed or superseded takes no cluster away from a newcomer.
        String newcomer = interlock.beginJoin(
                host.caFingerprint(),
                node -> arguments.expelled() || MembershipMetadataTable.removed(host.tables(), node) != null);
        if (newcomer != null) {
            return MembershipStepRunner.refuse(
                    "node " + newcomer + " is joining this node's cluster, which would end if "
                            + "this node joined another. This node is unchanged; \"xmpp cluster status\" shows whether that node "
                            + "arrives. If it does not, try again in a minute.");
        }
        MembershipJournal.Entry entry =
                new MembershipJournal.Entry(MembershipJournal.Kind.JOIN, BEGUN, facts(arguments));
        MembershipStepRunner steps = new MembershipStepRunner(host.files(), crashes, arguments.progress());
        steps.work("join: key", "", () -> {
            if (journal.read() != null) {
                // A disk error may have ended the last attempt after it had moved this node's own data away.
                directories.unswap(directories.former, CrashPoint.NONE);
            }
            if (!same) {
                DurableFiles.deleteTree(directories.next);
            }
            DurableFiles.deleteTree(directories.former);
            journal.write(entry);
            if (!NodeIdentity.exists(directories.next)) {
                ClusterCa none = ClusterCa.create(host.timers().now());
                NodeIdentity.create(
                                NodeId.random(host.random()),
                                none,
                                host.timers().now())
                        .save(directories.next);
            }
        });
        steps.then(
                "join: compare",
                "comparing this node's data with the cluster's",
                () -> arguments.expelled()
                        // Skip the comparison for a node that was removed from its cluster. Its data is only an
                        // outdated copy of that cluster's data, so joining loses nothing.
                        ? CompletableFuture.completedFuture(null)
                        : compare(arguments));
        steps.then(
                "join: hello",
                "asking " + arguments.member() + " to be admitted",
                () -> admitted(arguments, directories.next)
                        .thenCompose(answer -> requireReachable(arguments, answer))
                        .thenAcceptAsync(answer -> prepare(arguments, answer, entry), host.files()));
        steps.then(
                "join: stop",
                arguments.expelled() ? "closing the log of the former cluster" : "stopping the stand-alone node",
                host::stop);
        if (arguments.expelled() && mayShareRecordSequence()) {
            steps.work("join: records", "", host::supersedeRecords);
        }
        steps.work("join: rename", "", () -> directories.swap(directories.former, crashes));
        steps.work("join: commit", "", () -> journal.write(entry.after(SWAPPED)));
        return steps.end()
                .whenComplete((swapped, failure) -> interlock.endJoin())
                .thenCompose(swapped -> completion.finish(arguments.progress()));
    }

    /** A site that takes over starts a new sequence of records. Any other former cluster continues this node's. */
    private boolean mayShareRecordSequence() {
        StaleStateGuard guard = host.staleStateGuard();
        StaleStateGuard.Supersession supersession = guard == null ? null : guard.supersession();
        return supersession == null || supersession.takeover().isChoice();
    }

    private CompletionStage<Void> compare(JoinArguments arguments) {
        JoinDataLossCheck comparison = new JoinDataLossCheck(
                arguments.credential().invitation(), body -> callMember(arguments, TableDiffProtocol.SUBJECT, body));
        return comparison.run(host.tables(), host.tableNames()).thenCompose(losses -> {
            if (!comparison.replaced().isEmpty()) {
                arguments
                        .progress()
                        .accept("the cluster has accounts with the same names; their passwords in the cluster apply "
                                + "from now on: " + String.join(", ", comparison.replaced()));
            }
            if (arguments.credential() instanceof JoinCredential.Shared
                    && (!losses.none() || JoinDataLossCheck.storePosition(host.tables()) != null)) {
                return MembershipStepRunner.refuse(
                        "this node has served alone, and joining would drop its data: "
                                + (losses.none() ? "archives or profiles" : losses)
                                + ". To discard it, run \"xmpp cluster invite\" on a member, and the printed command here with --drop-data.");
            }
            if (losses.none()) {
                return CompletableFuture.completedFuture(null);
            }
            if (arguments.dropData()) {
                arguments.progress().accept("dropping data that only this node has: " + losses);
                return CompletableFuture.completedFuture(null);
            }
            return MembershipStepRunner.refuse(
                    "this node has data that is missing or different in the cluster: " + losses
                            + ". Joining would drop it. Add it to the cluster first, or repeat the command with "
                            + "--drop-data to discard it.");
        });
    }

    /**
     * Fails if no member answers at the address that it advertises, while this node can still stay as it is. A join by
     * trust bundle is not checked, because the members then accept no status query.
     */
    private CompletionStage<AdmissionProtocol.Response> requireReachable(
            JoinArguments arguments, AdmissionProtocol.Response answer) {
        List<NodeAddress> advertised =
                answer.members().stream().map(AdmissionProtocol.Member::cluster).toList();
        String ca = arguments.credential().caFingerprint();
        if (ca == null || advertised.contains(arguments.member())) {
            return CompletableFuture.completedFuture(answer);
        }
        CompletionStage<MembershipStatus> reached = MembershipStepRunner.refuse("no member is known");
        for (NodeAddress address : advertised) {
            reached = reached.exceptionallyCompose(failure -> statusQuery.query(address, ca));
        }
        return reached.thenApply(status -> answer)
                .exceptionallyCompose(
                        failure -> MembershipStepRunner.refuse(
                                "the cluster answers at " + arguments.member()
                                        + ", but not at the addresses that its members advertise, " + advertised
                                        + ". Set trestle.node.address on each member to an address that this node can reach, restart it, and try again. This node is unchanged."));
    }

    /**
     * Repeats the admission of a node that has not become a voter, so that both sides learn the addresses that an operator
     * has corrected since. If that fails, as with an expired token, the join continues with the known addresses.
     */
    private CompletionStage<Void> refreshAddresses(JoinArguments arguments) {
        String ca = arguments.credential().caFingerprint();
        if (ca == null || host.status().role() != NodeRole.JOINING) {
            return CompletableFuture.completedFuture(null);
        }
        List<AdmissionProtocol.Member> members = new ArrayList<>();
        return new MembershipStepRunner(host.files(), crashes, arguments.progress())
                .then(
                        "join: status",
                        "asking " + arguments.member() + " for the current addresses",
                        () -> statusQuery
                                .query(arguments.member(), ca)
                                .thenCompose(status -> status.removed() == null
                                        ? CompletableFuture.completedFuture(status)
                                        : MembershipStepRunner.refuse("the cluster has removed this node")))
                .then(
                        "join: hello again",
                        "",
                        () -> admitted(arguments, directories.current)
                                .thenAccept(answer -> members.addAll(answer.members())))
                .then("join: close", "", host::stop)
                .work("join: addresses", "", () -> MemberListFile.write(directories.current, members))
                .end()
                .exceptionally(failure -> {
                    arguments
                            .progress()
                            .accept("continuing with the known addresses: " + FailureCauses.describe(failure));
                    return null;
                });
    }

    private CompletionStage<AdmissionProtocol.Response> admitted(JoinArguments arguments, Path identityDirectory)
            throws IOException {
        NodeIdentity identity = NodeIdentity.load(identityDirectory);
        AdmissionProtocol.Request request = new AdmissionProtocol.Request(
                arguments.credential().invitation(),
                identity.node(),
                host.name(),
                host.cluster(),
                host.client(),
                NodeKey.of(identity).request(),
                Cluster.CURRENT_LEVEL);
        AtomicBoolean waiting = new AtomicBoolean();
        return Retry.within(
                host.timers(),
                RETRY_DELAY,
                ADMISSION_TIMEOUT,
                () -> callMember(arguments, AdmissionProtocol.SUBJECT, request.encode())
                        .thenCompose(bytes -> {
                            AdmissionProtocol.Response answer = AdmissionProtocol.Response.decode(bytes);
                            return switch (answer.verdict()) {
                                case ADMITTED -> CompletableFuture.completedFuture(answer);
                                case LATER -> {
                                    if (waiting.compareAndSet(false, true)) {
                                        arguments.progress().accept("waiting: " + answer.reason());
                                    }
                                    yield CompletableFuture.failedFuture(new RetryLaterException(answer.reason()));
                                }
                                case REFUSED -> MembershipStepRunner.refuse(answer.reason());
                            };
                        }),
                RetryLaterException.class::isInstance);
    }

    private void prepare(JoinArguments arguments, AdmissionProtocol.Response answer, MembershipJournal.Entry entry) {
        try {
            NodeIdentity identity =
                    NodeKey.of(NodeIdentity.load(directories.next)).certified(answer.certificate(), answer.ca());
            boolean expected = arguments.credential().caFingerprint() == null
                    || identity.authorities().stream().anyMatch(ca -> arguments.leadsTo(CertificateFingerprint.of(ca)));
            if (!expected) {
                throw new IOException("the member answered with the certificate of another cluster");
            }
            identity.save(directories.next);
            MemberListFile.write(directories.next, answer.members());
            journal.write(entry.after(PREPARED));
        } catch (IOException failure) {
            throw new java.io.UncheckedIOException(failure);
        }
    }

    /**
     * Sends a request to the member through which this node joins. If the member rejects the connection after it has
     * answered an earlier request, the request is retried. The earlier answer shows that this node's credential is
     * accepted, so the rejection must come from the member's per-minute rate limit.
     */
    private CompletionStage<byte[]> callMember(JoinArguments arguments, String subject, byte[] body) {
        AtomicBoolean waiting = new AtomicBoolean();
        return Retry.within(
                        host.timers(),
                        RATE_LIMIT_RETRY_DELAY,
                        RATE_LIMIT_TIMEOUT,
                        () -> arguments.credential().call(client, arguments.member(), subject, body),
                        failure -> {
                            boolean retry = arguments.answered().get()
                                    && failure instanceof PeerException peer
                                    && peer.kind() == PeerException.Kind.UNREACHABLE;
                            if (retry && waiting.compareAndSet(false, true)) {
                                arguments
                                        .progress()
                                        .accept("waiting until " + arguments.member() + " accepts more requests");
                            }
                            return retry;
                        })
                .thenApply(answer -> {
                    arguments.answered().set(true);
                    return answer;
                })
                .exceptionallyCompose(failure -> MembershipStepRunner.refuse(FailureCauses.describe(failure)));
    }
}
