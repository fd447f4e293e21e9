package org.trestle.cluster.membership;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.disk.Durable;
import org.trestle.cluster.pki.ClusterCa;
import org.trestle.cluster.pki.NodeIdentity;

/**
 * The directories of a node's memberships: the current one, the one being prepared, and the one being discarded. A swap
 * consists of two renames. After a crash between them, the set of existing directories shows how far the swap got.
 */
public final class Places {
    private static final String FOUNDER = "founder.pem";

    /** The current membership: identity, log and member list. */
    public final Path present;

    /** The membership that is being prepared. */
    public final Path next;

    /** The membership before a join, kept until the join is finished. */
    public final Path former;

    /** The membership in a cluster that this node left. */
    public final Path left;

    /** A copy of the current membership's log, for reading it without a quorum. */
    public final Path copy;

    public Places(Path data) {
        present = data.resolve("cluster");
        next = data.resolve("cluster.new");
        former = data.resolve("cluster.old");
        left = data.resolve("cluster.left");
        copy = data.resolve("cluster.copy");
    }

    /** Creates the identity of a stand-alone node with its own CA. An existing complete identity is kept. */
    public static void found(Path directory, Instant now, SecureRandom random) throws IOException {
        if (NodeIdentity.present(directory)) {
            return;
        }
        ClusterCa ca = ClusterCa.create(now);
        Files.createDirectories(directory);
        Durable.write(directory.resolve(FOUNDER), ca.encode());
        NodeIdentity.create(NodeId.random(random), ca, now).save(directory);
    }

    /**
     * Returns whether the current membership was bootstrapped here and its CA is not yet known to be in the log. Only
     * then may a missing log be treated as a new log.
     */
    public boolean founding() {
        return Files.exists(present.resolve(FOUNDER));
    }

    /** Returns the CA that {@link #found} created. */
    public byte[] founder() throws IOException {
        return Files.readAllBytes(present.resolve(FOUNDER));
    }

    /** Deletes the local copy of the CA once the CA is in the log. */
    public void founded() throws IOException {
        if (founding()) {
            Durable.delete(present.resolve(FOUNDER));
        }
    }

    /**
     * Renames {@link #present} to {@code aside} and {@link #next} to {@link #present}. Resumes where an interrupted
     * call stopped.
     */
    void swap(Path aside, CrashPoint crashes) throws IOException {
        if (Files.exists(present) && Files.exists(next)) {
            Durable.rename(present, aside);
        }
        crashes.before("second rename");
        if (!Files.exists(present)) {
            Durable.rename(next, present);
        }
    }

    /** Reverts a complete or partial {@link #swap} and restores {@link #next}. */
    void unswap(Path aside, CrashPoint crashes) throws IOException {
        if (!Files.exists(aside)) {
            return;
        }
        if (Files.exists(present)) {
            Durable.deleteTree(next);
            Durable.rename(present, next);
        }
        crashes.before("second rename back");
        Durable.rename(aside, present);
    }
}
