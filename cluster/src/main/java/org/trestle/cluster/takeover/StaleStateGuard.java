package org.trestle.cluster.takeover;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.io.DurableFiles;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.MembershipException;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Placement;
import org.trestle.cluster.log.LastEntry;
import org.trestle.cluster.log.LogStatus;
import org.trestle.cluster.log.ReplicatedLog;
import org.trestle.cluster.pki.SignedStatement;
import org.trestle.cluster.transport.PeerTransport;
import org.trestle.cluster.transport.TransportIdentity;

/**
 * Keeps a member out of Raft while its state may be superseded. The member then has no quorum and gives none to
 * others, even if the old majority is together again. This is the case in three situations:
 *
 * <ul>
 * <li>The member has received a {@link TakeoverNotice}. This lasts until it joins the new cluster, or an operator
 *     {@linkplain #lift lifts} the fence of a recovery.
 * <li>A takeover is in progress in its site.
 * <li>It has just started or has been out of service for long, and the {@link TakeoverEvidence} does not yet allow it to
 *     go on. Without several sites, it waits only as long as a notice needs to arrive.
 * </ul>
 *
 * <p>The guard only ever withholds messages, which Raft tolerates. It does no periodic work while the member serves.
 * Thread-safe.
 */
public final class StaleStateGuard implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(StaleStateGuard.class);

    /** The time within which the notice of a new cluster arrives, if that cluster can reach this node. */
    public static final Duration NOTICE_DELAY = Duration.ofSeconds(6);

    /** An outage up to this long does not count as the loss of a site, so that a node can restart while a site is down. */
    private static final Duration SHORT_OUTAGE = Duration.ofSeconds(30);

    /** How long a node waits for the notice of a survivor that began a takeover and has not answered since. */
    private static final Duration TAKEOVER_TIMEOUT = Duration.ofMinutes(5);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(2);
    private static final String PREPARE = "takeover.prepare";

    /** This file exists from the discovery of a second history until all members have the same one again. */
    private static final String DIVERGED_FILE = "diverged";

    /** This file holds {@link #dismissedProof}. */
    private static final String DISMISSED_FILE = "dismissed-recovery";

    /** The time of a recovery is rounded down to a second, and comes from another clock than that of a log entry. */
    private static final Duration CLOCK_TOLERANCE = Duration.ofSeconds(2);

    private static final byte[] EMPTY = new byte[0];

    /** A verified notice. */
    public record Supersession(Takeover takeover, TakeoverNotice notice) {}

    private record PendingTakeover(NodeId by, long deadlineNanos) {}

    private final TransportIdentity identity;
    private final Placement placement;
    private final Path directory;
    private final Timers timers;
    private final Executor files;
    private final long openedNanos;
    private final AtomicBoolean polling = new AtomicBoolean();
    private final AtomicReference<@Nullable PendingTakeover> pending = new AtomicReference<>();

    private volatile @Nullable PeerTransport transport;
    private volatile @Nullable ReplicatedLog log;
    private volatile @Nullable Supersession supersession;
    private volatile Map<NodeId, Placement> placements;

    /** The proof of the last recovery that this member has refused or an operator has lifted. Only a forced notice overrides that. */
    private final AtomicReference<byte[]> dismissedProof = new AtomicReference<>(EMPTY);

    private volatile boolean severalSites;

    /** Whether the node has been a member together with others, one of which may have been recovered by force. */
    private volatile boolean hasPeers;

    private volatile boolean diverged;
    private volatile boolean serving;
    private volatile boolean closed;
    private volatile long allowedUntilNanos;
    private volatile long vouchesUntilNanos;

    /** Since when the evidence has been {@link TakeoverEvidence#UNLIKELY}, or null if it is not. */
    private volatile @Nullable Long unlikelySinceNanos;

    /** Whether the members that answer are a majority, and only the silence of the other sites keeps them waiting. */
    private volatile boolean needsConfirmation;

    /**
     * Reads what the member has stored in {@code directory}. Blocks.
     *
     * @param hasPeers whether the node resumes its membership in a cluster with other members
     * @param files the serial executor for file I/O
     */
    public StaleStateGuard(
            TransportIdentity identity,
            Placement placement,
            Path directory,
            boolean hasPeers,
            Timers timers,
            Executor files)
            throws IOException {
        this.hasPeers = hasPeers;
        this.identity = identity;
        this.placement = placement;
        this.directory = directory;
        this.timers = timers;
        this.files = files;
        openedNanos = timers.nanos();
        allowedUntilNanos = openedNanos;
        vouchesUntilNanos = openedNanos;
        placements = Map.copyOf(PlacementFile.read(directory));
        severalSites = hasSeveralSites(placements);
        diverged = Files.exists(directory.resolve(DIVERGED_FILE));
        if (Files.exists(directory.resolve(DISMISSED_FILE))) {
            dismissedProof.set(Files.readAllBytes(directory.resolve(DISMISSED_FILE)));
        }
        TakeoverNotice stored = TakeoverNotice.read(directory);
        if (stored != null) {
            supersession = new Supersession(Takeover.ofStored(stored.proof()), stored);
            LOG.warn("{}", notice());
        }
    }

    private static boolean hasSeveralSites(Map<NodeId, Placement> placements) {
        return placements.values().stream()
                        .filter(member -> !member.witness() && !member.site().isEmpty())
                        .map(Placement::site)
                        .distinct()
                        .count()
                > 1;
    }

    /** Answers the other members from now on. Call this before the transport accepts them. */
    public void listen(PeerTransport members) {
        transport = members;
        members.handle(MemberReport.SUBJECT, (from, body) -> report().thenApply(MemberReport::encode));
        members.handle(PREPARE, (from, body) -> awaitTakeoverBy(from).thenApply(agreed -> EMPTY));
    }

    /** Starts to gather evidence, which needs the member list of the open log. */
    public void start(ReplicatedLog opened) {
        log = opened;
        startPolling();
    }

    /** Returns whether the member must neither send nor receive Raft messages now. */
    public boolean blocksRaft() {
        return supersession != null
                || pending.get() != null
                || ((severalSites || hasPeers) && !serving && timers.nanos() - allowedUntilNanos >= 0);
    }

    /**
     * Records whether the member serves.
     *
     * @param sinceQuorum how long ago its last quorum contact was, which is long after a pause of the process
     */
    public void serving(boolean now, Duration sinceQuorum) {
        if (serving && !now) {
            vouchesUntilNanos = timers.nanos() + SHORT_OUTAGE.minus(sinceQuorum).toNanos();
            allowedUntilNanos = vouchesUntilNanos;
        }
        hasPeers = hasPeers || (serving && members().size() > 1);
        serving = now;
        needsConfirmation = false;
        unlikelySinceNanos = null;
        startPolling();
    }

    /** Stores the members' placements for the next start, if the member serves and its tables are therefore current. */
    public void recordPlacements(Function<NodeId, Placement> lookup) {
        Map<NodeId, Placement> current = new HashMap<>();
        members().forEach(member -> current.put(member.id(), lookup.apply(member.id())));
        current.values().removeIf(Placement.NONE::equals);
        if (!serving || closed || current.equals(placements)) {
            return;
        }
        placements = Map.copyOf(current);
        severalSites = hasSeveralSites(current);
        files.execute(() -> {
            try {
                if (!closed) {
                    PlacementFile.write(directory, placements);
                }
            } catch (IOException failure) {
                LOG.warn("cannot store the members' sites; the previous list remains in use: {}", failure.getMessage());
            }
        });
    }

    /** Returns the placements at the time when this node last served. A change replaces the map. */
    public Map<NodeId, Placement> lastKnownPlacements() {
        return placements;
    }

    /** Returns whether a member has had another history, and the members have not all been together since. */
    public boolean hasDiverged() {
        return diverged;
    }

    /** Stores {@link #hasDiverged}, because the other history may be kept while this node restarts. */
    public void recordDivergence(boolean now) {
        if (diverged == now) {
            return;
        }
        diverged = now;
        files.execute(() -> {
            try {
                if (!closed && diverged) {
                    DurableFiles.write(directory.resolve(DIVERGED_FILE), EMPTY);
                } else if (!closed) {
                    DurableFiles.delete(directory.resolve(DIVERGED_FILE));
                }
            } catch (IOException failure) {
                LOG.warn("cannot record whether the cluster has two histories: {}", failure.getMessage());
            }
        });
    }

    /** Returns whether other nodes could supersede this one, so that it must accept connections that bring a notice. */
    public boolean expectsNotices() {
        return members().size() > 1 || severalSites || diverged || supersession != null;
    }

    public boolean hasSeveralSites() {
        return severalSites;
    }

    public @Nullable Supersession supersession() {
        return supersession;
    }

    /** Returns the survivor whose takeover is in progress, or null. */
    public @Nullable NodeId takeoverBy() {
        PendingTakeover now = pending.get();
        return now == null ? null : now.by();
    }

    /** Returns how long this node must still run before the silence of a member means anything. */
    public Duration untilSettled() {
        return Duration.ofNanos(Math.max(0, openedNanos + NOTICE_DELAY.toNanos() - timers.nanos()));
    }

    /** Lets this node, and the members that ask it, go on without evidence. */
    public void confirmNoTakeover() {
        vouchesUntilNanos = timers.nanos() + SHORT_OUTAGE.toNanos();
        allowedUntilNanos = vouchesUntilNanos;
        needsConfirmation = false;
    }

    /** Returns the message for the operator if the guard is the reason why this node does not serve. */
    public @Nullable String notice() {
        Supersession superseded = supersession;
        if (superseded != null && superseded.takeover().isChoice()) {
            return "an operator kept the history of node "
                    + superseded.takeover().site() + " at "
                    + superseded.takeover().at() + ", so this node's state is superseded and it refuses connections. "
                    + "It rejoins as soon as that node can reach it.";
        }
        if (superseded != null && superseded.takeover().isRecovery()) {
            String survivor = superseded.takeover().recoveredNode();
            return "the cluster was recovered from node " + survivor + " at "
                    + superseded.takeover().at()
                    + ", so this node is fenced and refuses connections. Its data is unchanged. If that was a mistake, run "
                    + "\"xmpp cluster unfence\" on each fenced node. To give this node's data up instead, run \"xmpp cluster invite\" on "
                    + survivor + ", and the printed command here.";
        }
        if (superseded != null) {
            return "site " + superseded.takeover().site() + " took over at "
                    + superseded.takeover().at() + ", so this node's state is superseded and it refuses connections. "
                    + nextStep(superseded.notice());
        }
        if (pending.get() != null) {
            return "a takeover is in progress in this site; this node refuses connections until it has finished.";
        }
        return needsConfirmation && blocksRaft()
                ? "only the nodes of this site answer, and another site may have taken over, so this node refuses "
                        + "connections. Restore the link between the sites. If you are sure that no other site has "
                        + "taken over, run \"trestle site resume\"."
                : null;
    }

    private String nextStep(TakeoverNotice notice) {
        if (notice.joinNow()) {
            return "It is joining the new cluster.";
        }
        return placement.witness()
                ? "It joins the new cluster when that has two sites again."
                : "To join the new cluster, run \"trestle site rejoin\" on one node of this site.";
    }

    /** Handles {@link TakeoverNotice#SUBJECT}. Completes when the notice is on disk. */
    public CompletionStage<Supersession> accept(byte[] request) {
        return accept(request, notice -> null, member -> false);
    }

    /**
     * Like {@link #accept(byte[])}, but also accepts a notice from outside this node's cluster.
     *
     * @param rival returns the verified takeover of such a notice, and null for any other
     * @param isUp whether this node hears a member; see {@link NoticeRefusedException.Reason#SIGNER_IS_ACTIVE}
     */
    public CompletionStage<Supersession> accept(
            byte[] request, Function<TakeoverNotice, @Nullable Takeover> rival, Predicate<NodeId> isUp) {
        return lastEntryTime()
                .thenApplyAsync(
                        lastWrite -> {
                            try {
                                TakeoverNotice notice = TakeoverNotice.decode(request);
                                Takeover ofRival = rival.apply(notice);
                                return store(notice, ofRival == null ? verify(notice, isUp, lastWrite) : ofRival);
                            } catch (IOException refused) {
                                throw new CompletionException(refused);
                            }
                        },
                        files);
    }

    /** A stalled disk blocks the thread that knows the last entry, and must not keep this member from being fenced. */
    private CompletionStage<Optional<Instant>> lastEntryTime() {
        ReplicatedLog open = log;
        if (open == null || serving || supersession != null) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        CompletableFuture<Optional<Instant>> time = new CompletableFuture<>();
        Timers.Timer timeout = timers.after(REQUEST_TIMEOUT, () -> time.complete(Optional.empty()));
        open.lastEntryTime().whenComplete((found, failure) -> {
            timeout.cancel();
            time.complete(failure == null ? found : Optional.empty());
        });
        return time;
    }

    private Takeover verify(TakeoverNotice notice, Predicate<NodeId> isUp, Optional<Instant> lastWrite)
            throws IOException {
        SignedStatement statement = SignedStatement.verify(notice.proof(), identity.authorities());
        if (members().stream().noneMatch(member -> member.id().equals(statement.signer()))) {
            throw new IOException("node " + statement.signer() + " is not a member of this node's cluster");
        }
        Takeover takeover = Takeover.of(statement);
        if (takeover.isChoice() && !takeover.discarded().contains(identity.node())) {
            throw new IOException("the notice is meant for another node");
        }
        if (takeover.isRecovery() && serving && isUp.test(statement.signer())) {
            throw new NoticeRefusedException(NoticeRefusedException.Reason.SIGNER_IS_ACTIVE);
        }
        // Only a leader creates entries, so a later one shows that a majority has worked since the recovery.
        boolean hasLaterWrites =
                lastWrite.filter(takeover.at().plus(CLOCK_TOLERANCE)::isBefore).isPresent();
        if (takeover.isRecovery()
                && supersession == null
                && !notice.isForced()
                && (serving || hasLaterWrites || isDismissed(notice.proof()))) {
            if (!isDismissed(notice.proof())) {
                LOG.warn(
                        "node {} has recovered this cluster by force although it continues; refusing to be fenced",
                        takeover.recoveredNode());
                dismiss(notice.proof());
            }
            throw new NoticeRefusedException(NoticeRefusedException.Reason.CLUSTER_CONTINUES);
        }
        return takeover;
    }

    private boolean isDismissed(byte[] proof) {
        return Arrays.equals(dismissedProof.get(), proof);
    }

    private void dismiss(byte[] proof) throws IOException {
        requireOpen();
        dismissedProof.set(proof);
        DurableFiles.write(directory.resolve(DISMISSED_FILE), proof);
    }

    private void requireOpen() throws IOException {
        if (closed) {
            throw new IOException("this node is joining or leaving a cluster");
        }
    }

    /** Ends the fence of a recovery, so that the member takes part in its cluster again. Completes with whether it was fenced. */
    public CompletionStage<Boolean> lift() {
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return liftNow();
                    } catch (IOException | MembershipException refused) {
                        throw new CompletionException(refused);
                    }
                },
                files);
    }

    private boolean liftNow() throws IOException, MembershipException {
        Supersession fence = supersession;
        if (fence == null) {
            return false;
        }
        if (!fence.takeover().isRecovery() || fence.notice().joinNow()) {
            throw new MembershipException("only the fence of a forced recovery can be lifted, but " + notice());
        }
        dismiss(fence.notice().proof()); // After a crash between these steps, the node is still fenced.
        TakeoverNotice.delete(directory);
        supersession = null;
        LOG.warn(
                "an operator has lifted the fence of the recovery from node {}",
                fence.takeover().recoveredNode());
        startPolling();
        return true;
    }

    private Supersession store(TakeoverNotice notice, Takeover takeover) throws IOException {
        requireOpen();
        Supersession before = supersession;
        if (before != null && notice.token().isEmpty() && TakeoverNotice.existsIn(directory)) {
            return before;
        }
        Supersession now = new Supersession(takeover, notice);
        supersession = now; // Fence first, because the write may fail.
        if (before == null) {
            LOG.warn("{}", notice());
        }
        notice.write(directory);
        return now;
    }

    /**
     * Asks the survivors to stay out of Raft while this node takes over, and does so itself. Otherwise they could form a
     * quorum with a returning site, or start a takeover of their own.
     */
    public CompletionStage<Void> prepareTakeover(Collection<NodeId> survivors) {
        CompletionStage<Void> prepared = awaitTakeoverBy(identity.node());
        for (NodeId survivor : survivors) {
            if (!survivor.equals(identity.node())) {
                prepared = prepared.thenCompose(agreed -> request(survivor, PREPARE))
                        .thenAccept(agreed -> {});
            }
        }
        return prepared.whenComplete((agreed, failure) -> {
            if (failure != null && identity.node().equals(takeoverBy())) {
                pending.set(null);
            }
        });
    }

    private CompletionStage<Void> awaitTakeoverBy(NodeId survivor) {
        PendingTakeover requested = new PendingTakeover(survivor, timers.nanos() + TAKEOVER_TIMEOUT.toNanos());
        if (serving || !(pending.compareAndSet(null, requested) || survivor.equals(takeoverBy()))) {
            return CompletableFuture.failedFuture(new MembershipException(
                    serving ? "the cluster has a quorum again" : "another takeover is in progress in this site"));
        }
        startPolling();
        return CompletableFuture.completedFuture(null);
    }

    /** Returns this member's own report. */
    public CompletionStage<MemberReport> report() {
        ReplicatedLog open = log;
        CompletableFuture<@Nullable LastEntry> end = new CompletableFuture<>();
        if (open == null) {
            end.complete(null);
        } else {
            // A stalled disk blocks the thread that knows the last entry, and must not keep this member from answering.
            Timers.Timer timeout = timers.after(REQUEST_TIMEOUT.dividedBy(2), () -> end.complete(null));
            open.lastEntry().whenComplete((entry, failure) -> {
                timeout.cancel();
                end.complete(entry);
            });
        }
        return end.thenApply(entry -> {
            Supersession superseded = supersession;
            return new MemberReport(
                    placement,
                    entry,
                    serving,
                    serving || timers.nanos() - vouchesUntilNanos < 0,
                    takeoverBy(),
                    superseded == null ? EMPTY : superseded.notice().proof());
        });
    }

    /** Returns the reports of the other members that answer. */
    public CompletionStage<Map<NodeId, MemberReport>> survey() {
        return survey(report -> {});
    }

    private CompletionStage<Map<NodeId, MemberReport>> survey(Consumer<MemberReport> onReport) {
        Map<NodeId, MemberReport> reports = new ConcurrentHashMap<>();
        CompletionStage<Void> all = CompletableFuture.completedFuture(null);
        for (LogStatus.Member member : members()) {
            if (!member.id().equals(identity.node())) {
                CompletionStage<Void> answered = request(member.id(), MemberReport.SUBJECT)
                        .thenApply(MemberReport::decode)
                        .thenAccept(report -> {
                            reports.put(member.id(), report);
                            onReport.accept(report);
                        })
                        .exceptionally(silent -> null);
                all = all.thenCompose(done -> answered);
            }
        }
        return all.thenApply(done -> reports);
    }

    private CompletionStage<byte[]> request(NodeId member, String subject) {
        return Objects.requireNonNull(transport).request(member, subject, EMPTY, REQUEST_TIMEOUT);
    }

    private List<LogStatus.Member> members() {
        ReplicatedLog open = log;
        return open == null ? List.of() : open.status().members();
    }

    private boolean needsPolling() {
        return !closed
                && log != null
                && !serving
                && supersession == null
                && (severalSites || hasPeers || pending.get() != null);
    }

    private void startPolling() {
        if (needsPolling() && polling.compareAndSet(false, true)) {
            poll().whenComplete((done, failure) -> timers.after(POLL_INTERVAL, () -> {
                polling.set(false);
                startPolling();
            }));
        }
    }

    private CompletionStage<Void> poll() {
        PendingTakeover awaited = pending.get();
        if (awaited == null && allowedUntilNanos - timers.nanos() > SHORT_OUTAGE.toNanos() / 2) {
            return CompletableFuture.completedFuture(null);
        }
        long startedNanos = timers.nanos();
        // A member that serves settles the question, so do not wait until the requests to silent members time out.
        return survey(report -> {
                    if (report.serving() && !report.superseded()) {
                        allow();
                    }
                })
                .thenAccept(reports -> {
                    if (awaited != null && isAbandoned(awaited, reports.get(awaited.by()))) {
                        pending.compareAndSet(awaited, null);
                    }
                    evaluate(reports, startedNanos);
                });
    }

    private boolean isAbandoned(PendingTakeover takeover, @Nullable MemberReport ofSurvivor) {
        return !takeover.by().equals(identity.node())
                && (ofSurvivor == null
                        ? timers.nanos() - takeover.deadlineNanos() >= 0
                        : !takeover.by().equals(ofSurvivor.takeoverBy()));
    }

    private void evaluate(Map<NodeId, MemberReport> all, long askedNanos) {
        // A member that a dismissed recovery still fences must not keep the others from serving.
        Map<NodeId, MemberReport> reports = new HashMap<>(all);
        reports.values().removeIf(report -> report.superseded() && isDismissed(report.proof()));
        List<LogStatus.Member> members = members();
        TakeoverEvidence evidence = TakeoverEvidence.of(placement, members.size() - 1, reports.values());
        if (evidence == TakeoverEvidence.UNKNOWN && !severalSites) {
            evidence =
                    TakeoverEvidence.UNLIKELY; // A silent member is usually down, and the others must serve without it.
        }
        Long since = unlikelySinceNanos;
        long unlikelySince = since != null ? since : severalSites ? timers.nanos() : askedNanos;
        unlikelySinceNanos = evidence == TakeoverEvidence.UNLIKELY ? Long.valueOf(unlikelySince) : null;
        if (evidence == TakeoverEvidence.RULED_OUT
                || (evidence == TakeoverEvidence.UNLIKELY
                        && timers.nanos() - unlikelySince >= NOTICE_DELAY.toNanos())) {
            allow();
        }
        reports.values().stream()
                .filter(MemberReport::superseded)
                .findAny()
                .ifPresent(report -> accept(
                        TakeoverNotice.withoutInvitation(report.proof(), false).encode()));
        boolean before = needsConfirmation;
        needsConfirmation = evidence == TakeoverEvidence.UNKNOWN
                && reports.size() + 1 > members.size() / 2
                && untilSettled().isZero()
                && blocksRaft();
        if (needsConfirmation && !before) {
            LOG.warn("{}", notice());
        }
    }

    private void allow() {
        allowedUntilNanos = timers.nanos() + SHORT_OUTAGE.toNanos();
    }

    @Override
    public void close() {
        closed = true;
    }
}
