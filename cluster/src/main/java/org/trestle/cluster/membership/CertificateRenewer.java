package org.trestle.cluster.membership;

import static org.trestle.cluster.membership.MembershipMetadataTable.CA;
import static org.trestle.cluster.membership.MembershipMetadataTable.TABLE;

import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.time.Retry;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterCertificates;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.NodeRole;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.pki.CertificateList;
import org.trestle.cluster.pki.ClusterCa;
import org.trestle.cluster.pki.NodeIdentity;

/**
 * Renews this member's key and certificate, and rotates the cluster's CA. Each member records its certificate in the log,
 * and the others accept a recorded certificate whatever its issuer. A rotation is therefore a single change of the CA's
 * row: from then on, the former CA can certify nobody, and each member issues itself a new certificate when it sees the row.
 *
 * <p>A renewal records both certificates, replaces the files, and then records only the new one, so the certificate on
 * disk is always a recorded one. All work runs on the executor for file I/O, and only while the node serves, because the
 * tables are outdated while the log is being replayed.
 */
public final class CertificateRenewer implements ClusterCertificates {
    private static final Logger LOG = LoggerFactory.getLogger(CertificateRenewer.class);
    private static final String PREFIX = "certificate/";
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(30);
    private static final Duration ROTATION_POLL_INTERVAL = Duration.ofMillis(100);
    private static final Duration ROTATION_TIMEOUT = Duration.ofMinutes(1);

    /** The identity of the node in its current cluster. */
    public interface IdentityHolder {
        /** Returns null while the node switches clusters. */
        @Nullable
        NodeIdentity identity();

        /** Presents and trusts the certificates of this identity from now on, if it belongs to the current membership. */
        void use(NodeIdentity renewed);
    }

    private final Cluster cluster;
    private final JoinLeaveNodeOperations host;
    private final IdentityHolder holder;
    private final BackgroundTaskHealth health;
    private volatile @Nullable Status status;
    private volatile boolean closed;

    // These fields are confined to the executor for file I/O.
    private boolean running;
    private boolean requested;
    private @Nullable Row decodedRow;
    private @Nullable ClusterCa decoded;

    public CertificateRenewer(
            Cluster cluster, JoinLeaveNodeOperations host, IdentityHolder holder, BackgroundTaskHealth health) {
        this.cluster = cluster;
        this.host = host;
        this.holder = holder;
        this.health = health;
    }

    /** Returns this member's present identity, or null while the node switches clusters. Thread-safe. */
    public @Nullable NodeIdentity identity() {
        return holder.identity();
    }

    public void start() {
        host.tables().watch(TABLE, (before, after) -> {
            Row row = after == null ? before : after;
            if (row != null && (row.key().equals(CA) || row.key().startsWith(PREFIX))) {
                request();
            }
        });
        cluster.onServing(serving -> request());
        repeat();
    }

    private void repeat() {
        host.timers().after(CHECK_INTERVAL, () -> {
            if (!closed) {
                request();
                repeat();
            }
        });
    }

    private void request() {
        if (!closed && cluster.serving()) {
            host.files().execute(this::run);
        }
    }

    private void run() {
        requested = running;
        if (running) {
            return;
        }
        running = true;
        CompletableFuture.completedFuture(null)
                .thenCompose(start -> attempt(() -> step().thenAccept(result -> {})))
                .whenCompleteAsync(
                        (done, failure) -> {
                            if (failure == null) {
                                health.succeeded();
                            } else if (cluster.serving()) {
                                health.failed(failure);
                            }
                            running = false;
                            // After a failure, the step's own commit must not cause a repetition without a pause.
                            if (requested && failure == null) {
                                run();
                            }
                        },
                        host.files());
    }

    private interface FileStep<T> {
        CompletionStage<T> run() throws IOException;
    }

    private static <T> CompletionStage<T> attempt(FileStep<T> step) {
        try {
            return step.run();
        } catch (IOException failure) {
            return MembershipStepRunner.refuse(
                    "cannot read or write the cluster's certificates: " + failure.getMessage());
        }
    }

    /** Does the next thing that is due. Each commit causes another step. */
    private CompletionStage<?> step() throws IOException {
        NodeIdentity identity = holder.identity();
        Row caRow = host.tables().get(TABLE, CA);
        if (closed || identity == null || caRow == null || !host.hasValidLease()) {
            return CompletableFuture.completedFuture(null);
        }
        ClusterCa ca = decode(caRow);
        Map<NodeId, List<X509Certificate>> recorded = recorded();
        status = statusOf(ca, recorded);
        NodeIdentity trusting = identity.withTrust(
                ca, recorded.values().stream().flatMap(List::stream).toList());
        if (!trusting.equals(identity)) {
            install(trusting);
        }
        Instant now = host.timers().now();
        if (trusting.needsRenewal(ca, now)) {
            return renew(trusting, trusting.renewed(ca, now));
        }
        if (!List.of(identity.certificate()).equals(recorded.get(identity.node()))) {
            return record(identity.node(), List.of(identity.certificate()));
        }
        if (cluster.status().role() != NodeRole.LEADER) {
            return CompletableFuture.completedFuture(null);
        }
        // A rotation revokes invitations and cannot be undone, so it does not follow an unconfirmed jump of the time.
        boolean isDue = ca.needsSuccessor(host.timers().confirmedNow())
                || ca.certificate().getNotBefore().toInstant().isAfter(now);
        return isDue && obstacle(recorded) == null ? replaceCa(caRow, ca) : deleteRowsOfFormerMembers(recorded);
    }

    private ClusterCa decode(Row row) throws IOException {
        if (decoded == null || decodedRow == null || !Arrays.equals(row.value(), decodedRow.value())) {
            decoded = ClusterCa.decode(row.value());
            decodedRow = row;
        }
        return decoded;
    }

    private Map<NodeId, List<X509Certificate>> recorded() throws IOException {
        Map<NodeId, List<X509Certificate>> recorded = new TreeMap<>();
        for (Row row : host.tables().rows(TABLE, PREFIX)) {
            recorded.put(new NodeId(row.key().substring(PREFIX.length())), CertificateList.decode(row.value()));
        }
        return recorded;
    }

    private static Status statusOf(ClusterCa ca, Map<NodeId, List<X509Certificate>> recorded) {
        Map<NodeId, MemberCertificate> members = new TreeMap<>();
        recorded.forEach((id, certificates) -> members.put(
                id,
                new MemberCertificate(
                        certificates.get(0).getNotAfter().toInstant(),
                        certificates.stream().allMatch(ca::hasIssued))));
        return new Status(ca.fingerprint(), ca.certificate().getNotAfter().toInstant(), members);
    }

    private CompletionStage<?> renew(NodeIdentity old, NodeIdentity renewed) {
        return record(old.node(), List.of(old.certificate(), renewed.certificate()))
                .thenComposeAsync(
                        recorded -> attempt(() -> {
                            if (old.equals(holder.identity()) && !closed) {
                                install(renewed);
                                LOG.info(
                                        "this node has a new key for the cluster port, valid until {}",
                                        renewed.certificate().getNotAfter().toInstant());
                            }
                            return CompletableFuture.completedFuture(null);
                        }),
                        host.files());
    }

    private void install(NodeIdentity next) throws IOException {
        Path directory = new ClusterDataDirectorySwitcher(host.data()).current;
        next.replace(directory);
        holder.use(next);
    }

    private CompletionStage<?> record(NodeId node, List<X509Certificate> certificates) {
        return host.tables()
                .commit(Change.of()
                        .put(TABLE, PREFIX + node, CertificateList.encode(certificates))
                        .build());
    }

    private CompletionStage<?> deleteRowsOfFormerMembers(Map<NodeId, List<X509Certificate>> recorded) {
        List<NodeId> former = new ArrayList<>(recorded.keySet());
        former.removeIf(id -> id.equals(host.self()) || host.others().contains(id));
        Change.Builder change = Change.of();
        former.forEach(id -> change.delete(TABLE, PREFIX + id));
        return former.isEmpty()
                ? CompletableFuture.completedFuture(null)
                : host.tables().commit(change.build());
    }

    /** Returns why the CA cannot be replaced now, or null if it can. */
    private @Nullable String obstacle(Map<NodeId, List<X509Certificate>> recorded) {
        if (!FormerMemberRow.all(host.tables()).isEmpty()) {
            return "members from before a takeover have not rejoined, and would lose their invitations; \"trestle site status\" shows what to do";
        }
        return cluster.status().peers().stream()
                .filter(peer -> !recorded.containsKey(peer.id()))
                .map(peer ->
                        peer.name() + " has not recorded its certificate yet, and would be locked out. Wait until it"
                                + " is up, or run \"xmpp cluster remove " + peer.name() + "\"")
                .findFirst()
                .orElse(null);
    }

    /** Completes with the new CA, or fails if another node has replaced the CA in the meantime. */
    private CompletionStage<ClusterCa> replaceCa(Row row, ClusterCa ca) {
        ClusterCa next = ca.successor(host.timers().now());
        Change.Builder change = Change.of().put(TABLE, CA, next.encode(), row.version());
        MembershipMetadataTable.invitations(host.tables())
                .forEach(invitation -> change.delete(TABLE, MembershipMetadataTable.invitationKey(invitation.id())));
        return host.tables().commit(change.build()).thenCompose(outcome -> {
            if (!outcome.applied()) {
                return MembershipStepRunner.refuse(
                        "another node has just replaced the CA; \"xmpp cluster ca status\" shows the result");
            }
            LOG.info("the cluster's CA {} was replaced by {}", ca.fingerprint(), next.fingerprint());
            return CompletableFuture.completedFuture(next);
        });
    }

    @Override
    public @Nullable Status status() {
        return status;
    }

    @Override
    public CompletionStage<Status> rotate() {
        long deadline = host.timers().nanos() + ROTATION_TIMEOUT.toNanos();
        return host.tables()
                .barrier()
                .thenComposeAsync(
                        current -> attempt(() -> {
                            Row row = host.tables().get(TABLE, CA);
                            String obstacle = obstacle(recorded());
                            return row == null || obstacle != null
                                    ? MembershipStepRunner.<ClusterCa>refuse("the CA was not replaced: "
                                            + (row == null ? "this node is starting" : obstacle))
                                    : replaceCa(row, decode(row));
                        }),
                        host.files())
                .thenCompose(next -> awaitRenewals(next, deadline));
    }

    private CompletionStage<Status> awaitRenewals(ClusterCa ca, long deadline) {
        Status now = status;
        List<String> waiting = cluster.status().peers().stream()
                .filter(peer -> peer.up() && !isRenewed(now, ca, peer.id()))
                .map(ClusterStatus.Peer::name)
                .toList();
        if (now != null && waiting.isEmpty()) {
            return CompletableFuture.completedFuture(now);
        }
        if (host.timers().nanos() - deadline > 0) {
            return MembershipStepRunner.refuse("the CA was replaced, but the former key of "
                    + String.join(", ", waiting) + " is still in use; \"xmpp alarms\" shows why");
        }
        return Retry.pause(host.timers(), ROTATION_POLL_INTERVAL).thenCompose(paused -> awaitRenewals(ca, deadline));
    }

    private static boolean isRenewed(@Nullable Status status, ClusterCa ca, NodeId member) {
        MemberCertificate certificate = status == null || !status.authority().equals(ca.fingerprint())
                ? null
                : status.members().get(member);
        return certificate != null && certificate.isCurrent();
    }

    public void close() {
        closed = true;
    }
}
