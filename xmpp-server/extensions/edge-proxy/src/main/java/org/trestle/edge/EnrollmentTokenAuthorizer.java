package org.trestle.edge;

import java.io.IOException;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.edge.EdgeDataDirectory.Enrollment;
import org.trestle.edge.forward.ClusterEnrollmentAuthorizer;
import org.trestle.edge.forward.ServedCluster;

/**
 * Grants access to the edge only to the cluster that enrolled with the edge's enrollment token. It reads the enrollment
 * from the data directory for each decision, so {@code trestle edge init} takes effect without a restart. Thread-safe.
 */
final class EnrollmentTokenAuthorizer implements ClusterEnrollmentAuthorizer {
    private static final Logger log = LoggerFactory.getLogger(EnrollmentTokenAuthorizer.class);
    private static final String NEW_TOKEN = "print a new token on the edge's host with: trestle edge init";

    private final EdgeDataDirectory directory;
    private final Executor worker;
    private final Supplier<Instant> clock;
    private final @Nullable ServedCluster servedBeforeStart;
    private final AtomicReference<@Nullable ServedCluster> unsaved = new AtomicReference<>();
    private volatile String pinned = "";
    private boolean failing;

    /**
     * Decides whether to accept a node's request, and may update the stored enrollment. It returns the reason for a
     * refusal, or null to accept.
     */
    private interface Decision {
        @Nullable
        String decide(Enrollment enrollment) throws IOException;
    }

    /**
     * Creates an authorizer for the enrollment that is stored in {@code directory}.
     *
     * @param worker runs the blocking file operations; it must run only one task at a time
     */
    EnrollmentTokenAuthorizer(EdgeDataDirectory directory, Executor worker, Supplier<Instant> clock) {
        this.directory = directory;
        this.worker = worker;
        this.clock = clock;
        this.servedBeforeStart = readServed(directory);
    }

    private static @Nullable ServedCluster readServed(EdgeDataDirectory directory) {
        try {
            return directory.isEnrolled() ? directory.served() : ServedCluster.NONE;
        } catch (IOException unusable) {
            log.warn("cannot read which cluster this edge has served, so it chooses again: {}", unusable.getMessage());
            return null;
        }
    }

    @Override
    public @Nullable ServedCluster servedBeforeStart() {
        return servedBeforeStart;
    }

    @Override
    public void remember(ServedCluster served) {
        unsaved.set(served);
        refresh();
    }

    @Override
    public CompletionStage<Optional<String>> enroll(String secret, String fingerprint) {
        return decide(enrollment -> {
            if (enrollment.secretHash().isEmpty()) {
                return "the token has already been used; " + NEW_TOKEN + " --reset";
            }
            if (!enrollment.secretHash().equals(EdgeDataDirectory.hash(secret))) {
                return "the token is not the latest one that this edge has printed; use the latest, or " + NEW_TOKEN;
            }
            if (clock.get().isAfter(enrollment.expires())) {
                return "the token has expired; " + NEW_TOKEN;
            }
            directory.save(new Enrollment(enrollment.secretHash(), enrollment.expires(), fingerprint));
            return null;
        });
    }

    @Override
    public CompletionStage<Optional<String>> admit(String fingerprint) {
        return decide(enrollment -> {
            if (enrollment.cluster().isEmpty()) {
                return "the edge is not enrolled; " + NEW_TOKEN;
            }
            if (!enrollment.cluster().equals(fingerprint)) {
                return "wrong key: the edge is enrolled with another cluster; " + NEW_TOKEN + " --reset";
            }
            if (!enrollment.isComplete()) {
                directory.save(new Enrollment("", Instant.EPOCH, fingerprint));
                log.info("this edge is enrolled");
            }
            pinned = fingerprint;
            return null;
        });
    }

    @Override
    public boolean isPinned(String fingerprint) {
        return pinned.equals(fingerprint);
    }

    /**
     * Reloads the enrollment from the data directory asynchronously. If the operator has reset the enrollment,
     * {@link #isPinned} then returns false for the old cluster. It also saves the latest {@link ServedCluster}, unless that has succeeded before.
     */
    void refresh() {
        decide(enrollment -> {
            ServedCluster served = unsaved.get();
            if (served != null) {
                directory.save(served);
                unsaved.compareAndSet(served, null);
            }
            return null;
        });
    }

    private CompletionStage<Optional<String>> decide(Decision decision) {
        CompletableFuture<Optional<String>> refusal = new CompletableFuture<>();
        try {
            worker.execute(() -> {
                try {
                    Enrollment enrollment = directory.enrollment();
                    pinned = enrollment.cluster();
                    refusal.complete(Optional.ofNullable(decision.decide(enrollment)));
                    failing = false;
                } catch (IOException unusable) {
                    if (!failing) {
                        log.error("cannot read or write the enrollment: {}", unusable.getMessage());
                    }
                    failing = true;
                    refusal.completeExceptionally(unusable);
                }
            });
        } catch (RejectedExecutionException busy) {
            refusal.complete(Optional.of("the edge is busy"));
        }
        return refusal;
    }
}
