package org.trestle.cluster.membership;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.io.DurableFiles;
import org.trestle.base.time.Timers;
import org.trestle.cluster.log.ReplicatedLogFactory;
import org.trestle.cluster.pki.NodeIdentity;

/** Repairs the membership directories at startup, before anything is opened, if a procedure was interrupted. */
public final class MembershipRecovery {
    private static final Logger LOG = LoggerFactory.getLogger(MembershipRecovery.class);

    private MembershipRecovery() {}

    /** Ensures that {@code data/cluster} contains a node identity, and returns the mode in which to open the log. */
    public static ReplicatedLogFactory.Start prepare(Path data, Timers timers, SecureRandom random) throws IOException {
        MembershipJournal journal = new MembershipJournal(data);
        ClusterDataDirectorySwitcher directories = new ClusterDataDirectorySwitcher(data);
        MembershipJournal.Entry unfinished = journal.read();
        DurableFiles.deleteTree(directories.copy);
        if (unfinished == null) {
            deleteLeftovers(directories);
            new TableExportFile(data).clear();
            bootstrapIfNew(directories, timers, random);
            return directories.isBootstrapping()
                    ? ReplicatedLogFactory.Start.BOOTSTRAP
                    : ReplicatedLogFactory.Start.RESUME;
        }
        if (unfinished.kind() == MembershipJournal.Kind.JOIN) {
            return afterJoin(directories, journal, unfinished);
        }
        return afterLeave(directories, journal, unfinished, timers, random);
    }

    /** Returns whether this node has left its cluster, but has not imported all tables into its new log yet. */
    public static boolean isImportingTables(Path data) throws IOException {
        MembershipJournal.Entry unfinished = new MembershipJournal(data).read();
        return unfinished != null
                && LeaveProcedure.isLeaving(unfinished)
                && !unfinished.done().equals(LeaveProcedure.BEGUN);
    }

    /** Returns whether an operator has made this node leave a cluster, and it has not joined one since. */
    public static boolean hasLeft(Path data) throws IOException {
        return new ClusterDataDirectorySwitcher(data).isMarkedAsLeft()
                || LeaveProcedure.isLeaving(new MembershipJournal(data).read());
    }

    private static ReplicatedLogFactory.Start afterJoin(
            ClusterDataDirectorySwitcher directories, MembershipJournal journal, MembershipJournal.Entry unfinished)
            throws IOException {
        if (unfinished.done().equals(JoinProcedure.SWAPPED)) {
            return ReplicatedLogFactory.Start.JOIN;
        }
        directories.unswap(directories.former, CrashPoint.NONE);
        if (unfinished.done().equals(ClusterJoinFinalizer.UNDOING)) {
            DurableFiles.deleteTree(directories.next);
            journal.clear();
            LOG.info("an attempt to join a cluster was rolled back");
        } else {
            LOG.info("joining a cluster was interrupted before this node was changed; to continue, run "
                    + "the same \"xmpp cluster join\" again");
        }
        return directories.isBootstrapping() ? ReplicatedLogFactory.Start.BOOTSTRAP : ReplicatedLogFactory.Start.RESUME;
    }

    private static ReplicatedLogFactory.Start afterLeave(
            ClusterDataDirectorySwitcher directories,
            MembershipJournal journal,
            MembershipJournal.Entry unfinished,
            Timers timers,
            SecureRandom random)
            throws IOException {
        if (unfinished.done().equals(LeaveProcedure.CONFIRMED)) {
            LeaveProcedure.exchange(directories, timers.now(), random, CrashPoint.NONE);
            journal.write(unfinished.after(LeaveProcedure.SWAPPED));
        }
        return directories.isBootstrapping() ? ReplicatedLogFactory.Start.BOOTSTRAP : ReplicatedLogFactory.Start.RESUME;
    }

    private static void deleteLeftovers(ClusterDataDirectorySwitcher directories) throws IOException {
        if (!Files.exists(directories.current) && Files.exists(directories.former)) {
            DurableFiles.rename(directories.former, directories.current);
        }
        DurableFiles.deleteTree(directories.next);
        DurableFiles.deleteTree(directories.former);
        DurableFiles.deleteTree(directories.left);
    }

    private static void bootstrapIfNew(ClusterDataDirectorySwitcher directories, Timers timers, SecureRandom random)
            throws IOException {
        if (NodeIdentity.exists(directories.current)) {
            return;
        }
        String orphanedLogError = orphanedLogError(directories.current.resolve("log"));
        if (orphanedLogError != null) {
            throw new IOException(orphanedLogError);
        }
        ClusterDataDirectorySwitcher.bootstrap(directories.current, timers.now(), random);
        LOG.info("first start: this node is in no cluster yet");
    }

    private static @Nullable String orphanedLogError(Path log) {
        return Files.exists(log)
                ? log + " exists, but the node's identity files next to it do not. Restore node.id, "
                        + "node.key, node.crt and ca.crt from a backup; or move the directory away to start "
                        + "with an empty node, and join again."
                : null;
    }
}
