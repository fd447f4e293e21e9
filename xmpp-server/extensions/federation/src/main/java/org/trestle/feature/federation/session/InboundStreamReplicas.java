package org.trestle.feature.federation.session;

import io.netty.buffer.ByteBuf;
import java.util.Comparator;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.BoundedMap;

/** The latest known state of each resumable inbound stream, of this node or another one. Not thread-safe. */
final class InboundStreamReplicas {
    static final long MAX_JOURNAL_BYTES = 8 << 20;
    private static final int MAX_STREAMS = 20_000;

    private final BoundedMap<String, InboundStreamState> states = BoundedMap.lru(MAX_STREAMS);
    private long journalBytes;

    @Nullable
    InboundStreamState get(String key) {
        return states.get(key);
    }

    void recordCount(String key, int count) {
        InboundStreamState state = InboundStreamState.ofCount(key, count);
        InboundStreamState known = states.get(key);
        if (known == null || state.isNewerThan(known)) {
            remove(key);
            add(key, state);
        }
    }

    /**
     * Applies an update of an {@link InboundJournalWriter}. Updates may be repeated or missing. Each one tells which
     * numbers are used, so a gap can cause a duplicate, but no loss.
     */
    void apply(String key, ByteBuf update) {
        InboundStreamState state = InboundStreamState.read(update);
        boolean isSnapshot = update.readBoolean();
        InboundStreamState known = states.get(key);
        if (known != null && !isSnapshot && !state.isNewerThan(known)) {
            return;
        }
        remove(key);
        if (known != null && isSnapshot) {
            state = state.merge(known);
        } else if (known != null && known.epoch() == state.epoch()) {
            state = state.with(known.journal());
        }
        while (update.isReadable()) {
            state.journal().applyAdded(update);
        }
        state.journal().acknowledge(state.handled());
        add(key, state);
    }

    private void remove(String key) {
        release(states.remove(key));
    }

    private void release(@Nullable InboundStreamState state) {
        journalBytes -= state == null ? 0 : state.journal().footprint();
    }

    private void add(String key, InboundStreamState state) {
        release(states.nextEviction());
        states.put(key, state);
        journalBytes += state.journal().footprint();
        while (journalBytes > MAX_JOURNAL_BYTES) {
            Map.Entry<String, InboundStreamState> largest = states.entrySet().stream()
                    .max(Comparator.comparingLong(
                            each -> each.getValue().journal().footprint()))
                    .orElseThrow();
            InboundStreamState full = largest.getValue();
            release(full);
            largest.setValue(full.with(full.journal().withoutEntries()));
        }
    }
}
