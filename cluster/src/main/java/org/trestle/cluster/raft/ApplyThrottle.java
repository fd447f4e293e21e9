package org.trestle.cluster.raft;

import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.impl.RaftServiceManager;
import io.atomix.protocols.raft.storage.log.RaftLogReader;
import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;
import io.atomix.protocols.raft.storage.snapshot.Snapshot;
import io.atomix.storage.journal.Indexed;
import io.atomix.utils.concurrent.ThreadContext;
import io.atomix.utils.concurrent.ThreadContextFactory;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/**
 * Feeds committed entries to the state machine a few at a time. Without this class, Atomix reads all committed entries
 * at once and queues them in memory. After a restart, it would queue the whole log after the snapshot while the
 * snapshot is still loading. On a new member, it would queue one task for every entry that was ever written. Runs on
 * the Raft thread.
 */
final class ApplyThrottle extends RaftServiceManager {
    /**
     * Further entries are read from the log only while fewer than this many are waiting to be applied. Each entry has
     * at most half a mebibyte.
     */
    static final int MAX_READ_AHEAD_ENTRIES = 16;

    private final RaftContext raft;
    private final Consumer<Indexed<? extends RaftLogEntry>> onEntry;
    private final Field enqueued;
    private final Method install;
    private final Map<Long, CompletableFuture<Object>> awaited = new HashMap<>();
    private final AtomicInteger inFlight = new AtomicInteger();
    private volatile boolean behind;
    private boolean stepping;
    private long targetIndex;
    private long enqueuedIndex;

    private ApplyThrottle(
            RaftContext raft,
            ThreadContext applyThread,
            ThreadContextFactory sessions,
            Consumer<Indexed<? extends RaftLogEntry>> onEntry)
            throws ReflectiveOperationException {
        super(raft, applyThread, sessions);
        this.raft = raft;
        this.onEntry = onEntry;
        enqueued = CachingRaftLog.field(RaftServiceManager.class, "lastEnqueued");
        enqueuedIndex = enqueued.getLong(this);
        install = RaftServiceManager.class.getDeclaredMethod("install", Snapshot.class);
        install.setAccessible(true);
    }

    /**
     * Installs an {@code ApplyThrottle} in place of the service manager that Atomix created. The original manager has
     * not applied anything at this point, and stays idle afterwards.
     *
     * @param onEntry receives each committed entry before it is applied
     */
    static void set(RaftContext raft, ThreadContextFactory sessions, Consumer<Indexed<? extends RaftLogEntry>> onEntry)
            throws ReflectiveOperationException {
        Field managerField = CachingRaftLog.field(RaftContext.class, "stateMachine");
        Object idle = managerField.get(raft);
        Field reader = CachingRaftLog.field(RaftServiceManager.class, "reader");
        ((RaftLogReader) reader.get(idle)).close();
        reader.set(idle, null); // Dropping the reader releases its buffer.
        // The replaced service manager still checks every ten seconds whether to take a snapshot. Give it a future that
        // never completes, so that it assumes a snapshot is in progress and starts none.
        CachingRaftLog.field(RaftServiceManager.class, "compactFuture").set(idle, new CompletableFuture<Void>());
        ThreadContext applyThread = (ThreadContext)
                CachingRaftLog.field(RaftContext.class, "stateContext").get(raft);
        // Linux shows only 15 characters of a name, in which Atomix's names for its two threads do not differ.
        applyThread.execute(() -> Thread.currentThread().setName("raft-apply"));
        managerField.set(raft, new ApplyThrottle(raft, applyThread, sessions, onEntry));
    }

    @Override
    public void applyAll(long index) {
        targetIndex = Math.max(targetIndex, index);
        enqueueMore();
    }

    @Override
    @SuppressWarnings("unchecked") // as in Atomix, the caller knows the entry's result type
    public <T> CompletableFuture<T> apply(long index) {
        if (index <= enqueuedIndex) {
            return super.apply(index);
        }
        CompletableFuture<Object> answer = awaited.computeIfAbsent(index, each -> new CompletableFuture<>());
        applyAll(index);
        return (CompletableFuture<T>) answer;
    }

    /** Applies the committed entries up to {@code index}, and completes afterwards, whatever their results are. */
    CompletableFuture<Void> applyThrough(long index) {
        if (index > enqueuedIndex) {
            return apply(index).handle((result, rejected) -> null);
        }
        // An enqueued entry passes the Raft thread and then the apply thread, each in order.
        return CompletableFuture.runAsync(() -> {}, raft.getThreadContext()).thenRunAsync(() -> {}, executor());
    }

    /** Replaces the state with the current snapshot. No later entry may have been committed. */
    CompletableFuture<Void> installSnapshot() {
        return CompletableFuture.runAsync(
                () -> {
                    try {
                        install.invoke(this, raft.getSnapshotStore().getCurrentSnapshot());
                    } catch (ReflectiveOperationException failure) {
                        throw new IllegalStateException("cannot install the snapshot", failure);
                    }
                },
                executor());
    }

    /** Returns whether committed entries are waiting for the state machine. */
    boolean isApplying() {
        return behind || inFlight.get() > 0;
    }

    private void enqueueMore() {
        // Set the "behind" flag before reading inFlight. A thread that decrements inFlight concurrently then sees the
        // flag and calls this method again.
        behind = enqueuedIndex < targetIndex;
        if (!behind || stepping || inFlight.get() >= MAX_READ_AHEAD_ENTRIES) {
            return;
        }
        skip();
        for (int i = 0; i < MAX_READ_AHEAD_ENTRIES && enqueuedIndex < targetIndex; i++) {
            enqueue(++enqueuedIndex);
        }
        behind = enqueuedIndex < targetIndex;
        if (behind) {
            stepping = true;
            // More entries remain. Enqueue them in a later run of this method, so that the Raft thread first reads the
            // entries that were just enqueued.
            raft.getThreadContext().execute(() -> {
                stepping = false;
                enqueueMore();
            });
        }
    }

    /** Skips the entries that a snapshot has replaced. */
    private void skip() {
        long before = Math.min(targetIndex, raft.getLogReader().getFirstIndex() - 1);
        if (enqueuedIndex < before) {
            enqueuedIndex = before;
            awaited.entrySet()
                    .removeIf(waiting -> waiting.getKey() <= before
                            && waiting.getValue()
                                    .completeExceptionally(
                                            new IndexOutOfBoundsException("entry " + waiting.getKey() + " is gone")));
            try {
                enqueued.setLong(this, enqueuedIndex);
            } catch (IllegalAccessException impossible) {
                throw new IllegalStateException(impossible);
            }
        }
    }

    private void enqueue(long index) {
        CompletableFuture<Object> answer = awaited.remove(index);
        if (answer == null) {
            super.applyAll(index);
            return;
        }
        super.apply(index).whenComplete((result, failure) -> {
            if (failure == null) {
                answer.complete(result);
            } else {
                answer.completeExceptionally(failure);
            }
        });
    }

    @Override
    public <T> CompletableFuture<T> apply(Indexed<? extends RaftLogEntry> entry) {
        onEntry.accept(entry);
        inFlight.incrementAndGet();
        CompletableFuture<T> applied = super.apply(entry);
        applied.whenComplete((result, failure) -> {
            if (inFlight.decrementAndGet() == MAX_READ_AHEAD_ENTRIES / 2 && behind) {
                raft.getThreadContext().execute(this::enqueueMore);
            }
        });
        return applied;
    }
}
