package org.trestle.cluster.raft;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.RaftServer;
import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.protocol.RaftServerProtocol;
import io.atomix.protocols.raft.storage.RaftStorage;
import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;
import io.atomix.protocols.raft.storage.snapshot.SnapshotStore;
import io.atomix.protocols.raft.storage.system.MetaStore;
import io.atomix.storage.StorageLevel;
import io.atomix.storage.journal.Indexed;
import io.atomix.utils.concurrent.SingleThreadContext;
import io.atomix.utils.concurrent.ThreadContext;
import io.atomix.utils.concurrent.ThreadContextFactory;
import io.atomix.utils.concurrent.ThreadModel;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.log.LogException;
import org.trestle.cluster.transport.PeerTransport;

/**
 * Opens Atomix on a verified directory. The log uses plain files, which a quorum flushes before an entry counts as
 * committed.
 */
final class RaftContextFactory {
    private static final Logger LOG = LoggerFactory.getLogger(RaftContextFactory.class);

    private RaftContextFactory() {}

    /**
     * Removes cancelled timers from the executor. Each heartbeat replaces a timer, and the cancelled ones would
     * otherwise still wake the thread.
     */
    private static void forgetCancelled(ThreadContext thread) throws ReflectiveOperationException {
        if (thread instanceof SingleThreadContext) {
            Field executor = CachingRaftLog.field(SingleThreadContext.class, "executor");
            ((ScheduledThreadPoolExecutor) executor.get(thread)).setRemoveOnCancelPolicy(true);
        }
    }

    /**
     * A leader counts its own log towards the quorum. {@link AppendSender} has normally waited for that flush, but a leader without
     * other voters has not. A follower need not wait, except that it must not store a configuration without its entry.
     */
    private static boolean needsFlushToCommit(RaftContext raft, long index) {
        return index > CachingRaftLog.flusherOf(raft).flushedIndex()
                && (raft.getRole() != RaftServer.Role.FOLLOWER
                        || raft.getCluster().getConfiguration().index() > raft.getCommitIndex());
    }

    static RaftContext context(
            AtomixLog.Settings settings,
            MemberId self,
            RaftServerProtocol net,
            AtomixStateMachineType type,
            TopologyView topology,
            LongConsumer beforeCommit,
            Runnable committed,
            Consumer<Indexed<? extends RaftLogEntry>> onEntry)
            throws LogException {
        Path path = settings.directory().path();
        AtomixLogFactory.Options options = settings.options();
        try {
            RaftStorage storage = RaftStorage.builder()
                    .withPrefix(LogDirectory.PREFIX)
                    .withDirectory(path.toFile())
                    .withStorageLevel(StorageLevel.DISK)
                    .withNamespace(AtomixSerialization.STORAGE)
                    .withMaxSegmentSize(options.segmentBytes())
                    .withMaxEntrySize(options.entryBytes())
                    .withDynamicCompaction(false)
                    .withFreeDiskBuffer(0.001)
                    .build();
            LogWriteGuard writes = settings.writes();
            SnapshotFiles snapshots = new SnapshotFiles(storage, type.machine(), topology, writes);
            MetaStore members = new ConfigurationFile(storage, writes);
            ThreadContextFactory sessions =
                    ThreadModel.SHARED_THREAD_POOL.factory("raft-sessions-" + self.id() + "-%d", 1, LOG);
            RaftContext context =
                    new RaftContext(self.id(), self, new NoGossipMembership(self), net, storage, type, sessions, true) {
                        @Override
                        public SnapshotStore getSnapshotStore() {
                            return snapshots;
                        }

                        @Override
                        public MetaStore getMetaStore() {
                            return members;
                        }

                        @Override
                        public long setCommitIndex(long index) {
                            beforeCommit.accept(index);
                            if (index > getCommitIndex() && needsFlushToCommit(this, index)) {
                                getLogWriter().flush();
                            }
                            long before = super.setCommitIndex(index);
                            if (index > before) {
                                committed.run();
                            }
                            return before;
                        }
                    };
            PeerTransport links = settings.transport().logPlane();
            if (links == null) {
                forgetCancelled(context.getThreadContext());
            } else {
                context.getThreadContext().close();
                CachingRaftLog.field(RaftContext.class, "threadContext")
                        .set(context, new EventLoopThreadContext(links.loop()));
            }
            CachingRaftLog.set(
                    context,
                    settings,
                    new SnapshotPolicy(path.toFile(), options.segmentBytes(), type.machine()::allowsSnapshot));
            TermFile.set(context, writes);
            context.getLogWriter().flush(); // New files must be on disk before a term is stored in them.
            ApplyThrottle.set(context, sessions, onEntry);
            context.setElectionTimeout(settings.tuning().election());
            context.setHeartbeatInterval(settings.tuning().heartbeat());
            context.setSessionTimeout(options.session());
            return context;
        } catch (ReflectiveOperationException otherVersion) {
            throw new LogException("unsupported version of the Atomix Raft library", otherVersion);
        } catch (IOException | RuntimeException failure) {
            throw new LogException("the log in " + path + " cannot be opened: " + failure, failure);
        }
    }
}
