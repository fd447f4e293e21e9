package org.trestle.operations.diagnostics.journal;

import com.google.common.base.Ascii;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.NodeId;
import org.trestle.protocol.jid.Jid;

/** Combines the removals of this node's participants into one journal entry for each bridge, cause and few seconds. Thread-safe. */
final class EndedCallsRecorder {
    /** Users choose the names of calls, and the whole journal must fit into one RPC. */
    private static final int MAX_NAME_CHARS = 64;

    private static final class Batch {
        final Instant at;
        final Set<Jid> calls = new LinkedHashSet<>();
        int participants;

        Batch(Instant at) {
            this.at = at;
        }
    }

    private final Supplier<NodeId> self;
    private final Timers timers;
    private final Consumer<JournalEntry> journal;
    private final Object lock = new Object();
    private final Map<List<String>, Batch> open = new HashMap<>();

    EndedCallsRecorder(Supplier<NodeId> self, Timers timers, Consumer<JournalEntry> journal) {
        this.self = self;
        this.timers = timers;
        this.journal = journal;
    }

    void onRemoved(Jid call, String cause) {
        synchronized (lock) {
            Batch batch = open.computeIfAbsent(List.of(call.domain(), cause), key -> {
                timers.after(Timeline.SAME_EVENT_WINDOW, () -> close(key));
                return new Batch(timers.now());
            });
            batch.calls.add(call.bare());
            batch.participants++;
            List<String> names = batch.calls.stream()
                    .limit(EndedCalls.MAX_NAMES)
                    .map(each -> Ascii.truncate(Objects.toString(each.local(), ""), MAX_NAME_CHARS, "…") + "@"
                            + each.domain())
                    .toList();
            journal.accept(new EndedCallsJournalEntry(
                    self.get().value(),
                    new EndedCalls(
                            call.domain(), batch.at, cause, names, batch.calls.size(), true, batch.participants)));
        }
    }

    private void close(List<String> key) {
        synchronized (lock) {
            open.remove(key);
        }
    }
}
