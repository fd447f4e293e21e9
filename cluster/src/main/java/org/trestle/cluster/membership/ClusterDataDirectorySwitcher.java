package org.trestle.cluster.membership;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import org.trestle.base.io.DurableFiles;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.pki.ClusterCa;
import org.trestle.cluster.pki.NodeIdentity;
import org.trestle.cluster.takeover.TakeoverNotice;

/**
 * The directories of a node's memberships: the current one, the one being prepared, and the one being discarded. A
 * membership is the node's ID, key, log and member list in one cluster. Switching to another takes two renames. After a
 * crash between them, the set of existing directories shows how far the switch got.
 */
public final class ClusterDataDirectorySwitcher {
    private static final String BOOTSTRAP_CA_FILE = "founder.pem";
    private static final String LEFT_MARKER_FILE = "left";

    /** The directory of this node's current cluster membership, with its identity, log and member list. */
    public final Path current;

    /** The directory in which the node prepares its identity for the next cluster. */
    public final Path next;

    /** The directory that keeps the node's previous identity and log during a join, until the join is finished. */
    public final Path former;

    /** The directory with the identity and log that this node had in the cluster that it has just left. */
    public final Path left;

    /**
     * The directory for a temporary copy of the Raft log, from which the node recovers its data when it has no quorum.
     */
    public final Path copy;

    /** The directory that keeps the identity and log that this node had in a cluster that a takeover has superseded. */
    public final Path superseded;

    public ClusterDataDirectorySwitcher(Path data) {
        superseded = data.resolve("cluster.superseded");
        current = data.resolve("cluster");
        next = data.resolve("cluster.new");
        former = data.resolve("cluster.old");
        left = data.resolve("cluster.left");
        copy = data.resolve("cluster.copy");
    }

    /** Creates the identity of a stand-alone node with its own CA. An existing complete identity is kept. */
    public static void bootstrap(Path directory, Instant now, SecureRandom random) throws IOException {
        if (NodeIdentity.exists(directory)) {
            return;
        }
        ClusterCa ca = ClusterCa.create(now);
        DurableFiles.createDirectories(directory);
        DurableFiles.write(directory.resolve(BOOTSTRAP_CA_FILE), ca.encode());
        NodeIdentity.create(NodeId.random(random), ca, now).save(directory);
    }

    /**
     * Returns whether this node created the current cluster and has not yet confirmed that the cluster's CA is stored
     * in the Raft log. Only in this phase may a node that finds no log at startup create an empty one.
     */
    public boolean isBootstrapping() {
        return Files.exists(current.resolve(BOOTSTRAP_CA_FILE));
    }

    /** Records that the identity in {@link #next} is the result of leaving a cluster. */
    void markNextAsLeft() throws IOException {
        DurableFiles.write(next.resolve(LEFT_MARKER_FILE), new byte[0]);
    }

    boolean isMarkedAsLeft() {
        return Files.exists(current.resolve(LEFT_MARKER_FILE));
    }

    /** Returns the encoded certificate authority (CA) that {@link #bootstrap} created and saved in a local file. */
    public byte[] bootstrapCa() throws IOException {
        return Files.readAllBytes(current.resolve(BOOTSTRAP_CA_FILE));
    }

    /** Deletes the local copy of the CA once the CA is in the log. */
    public void finishBootstrap() throws IOException {
        if (isBootstrapping()) {
            DurableFiles.delete(current.resolve(BOOTSTRAP_CA_FILE));
        }
    }

    /**
     * Renames {@link #current} to {@code previous} and {@link #next} to {@link #current}. Resumes where an interrupted
     * call stopped.
     */
    void swap(Path previous, CrashPoint crashes) throws IOException {
        if (Files.exists(current) && Files.exists(next)) {
            DurableFiles.rename(current, previous);
        }
        crashes.before("second rename");
        if (!Files.exists(current)) {
            DurableFiles.rename(next, current);
        }
    }

    /** Deletes {@link #former} after a join. A superseded log is kept, because it may have entries that no other has. */
    void discardFormer() throws IOException {
        if (TakeoverNotice.existsIn(former)) {
            DurableFiles.deleteTree(superseded);
            DurableFiles.rename(former, superseded);
        } else {
            DurableFiles.deleteTree(former);
        }
    }

    /** Reverts a complete or partial {@link #swap} and restores {@link #next}. */
    void unswap(Path previous, CrashPoint crashes) throws IOException {
        if (!Files.exists(previous)) {
            return;
        }
        if (Files.exists(current)) {
            DurableFiles.deleteTree(next);
            DurableFiles.rename(current, next);
        }
        crashes.before("second rename back");
        DurableFiles.rename(previous, current);
    }
}
