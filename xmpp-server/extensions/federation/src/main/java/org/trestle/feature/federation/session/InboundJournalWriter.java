package org.trestle.feature.federation.session;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.endpoint.duplicate.InboundJournal;

/**
 * Keeps the {@link InboundJournal} and the handled count of one resumable connection, and replicates them to the
 * {@link InboundStreamReplicas}. Confined to the federation event loop.
 */
final class InboundJournalWriter {
    /** The entries that one task of the event loop has added. */
    private record Batch(ByteBuf entries, CompletableFuture<Void> replicated) {}

    private final S2sSessionDependencies services;
    private final String key;
    private final String sequenceId;
    private final InboundJournal journal;
    private long epoch;
    private int handled;
    private int received;
    private boolean hasOwnEpoch;
    private boolean needsSnapshot = true;
    private @Nullable Batch batch;

    /** Takes ownership of the state's journal. */
    InboundJournalWriter(S2sSessionDependencies services, String key, InboundStreamState state) {
        this.services = services;
        this.key = key;
        this.sequenceId = state.sequenceId();
        this.journal = state.journal();
        this.epoch = state.epoch();
        this.handled = state.handled();
        this.received = state.received();
        journal.onResumed(services.nanos());
    }

    String key() {
        return key;
    }

    String sequenceId() {
        return sequenceId;
    }

    int handled() {
        return handled;
    }

    boolean isFull() {
        return journal.isFull();
    }

    /** Returns whether other nodes get the journal, and not only the handled count. */
    boolean isReplicated() {
        return epoch != 0;
    }

    int newNumberAt(int position) {
        return journal.newNumberAt(position);
    }

    /** See {@link InboundJournal#add}. */
    int add(Stanza stanza, int position) {
        // The epoch starts only now, so that an attempt which the peer has abandoned cannot displace its next one.
        if (!hasOwnEpoch) {
            if (isReplicated()) {
                journal.continueAfter(handled, received);
            }
            epoch++;
            hasOwnEpoch = true;
            needsSnapshot = true;
        }
        received = position;
        int original = journal.add(stanza, position, services.nanos());
        if (isReplicated()) {
            journal.writeAdded(currentBatch().entries());
        }
        return original;
    }

    /** Completes when the standbys have the entry that was just added. Returns null if they do not get it. */
    @Nullable
    CompletionStage<?> awaitAdded() {
        return batch == null ? null : batch.replicated();
    }

    /** Raises the handled count, and runs {@code task} when the standbys have it. */
    void replicateCount(int count, Runnable task) {
        if (count - handled > 0) {
            handled = count;
            journal.acknowledge(count);
        }
        if (isReplicated()) {
            currentBatch().replicated().thenRun(task);
            flush();
        } else {
            services.counts().replicate(key, handled, task);
        }
    }

    void replicateSnapshot() {
        needsSnapshot = true;
        replicateCount(handled, () -> {});
    }

    private Batch currentBatch() {
        if (batch == null) {
            services.execute(this::flush);
            batch = new Batch(Unpooled.buffer(), new CompletableFuture<>());
        }
        return batch;
    }

    private void flush() {
        Batch full = batch;
        if (full == null) {
            return;
        }
        ByteBuf update = new InboundStreamState(
                        epoch, sequenceId, handled, received, needsSnapshot ? journal : journal.withoutEntries())
                .encode()
                .writeBoolean(needsSnapshot);
        if (!needsSnapshot) {
            update.writeBytes(full.entries());
        }
        batch = null;
        needsSnapshot = false;
        services.counts()
                .replicateJournal(
                        key,
                        ByteBufUtil.getBytes(update),
                        () -> full.replicated().complete(null));
    }
}
