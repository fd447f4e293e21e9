package org.trestle.node;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.capability.BackupSection;
import org.trestle.cluster.api.Change;
import org.trestle.runtime.console.DataLoss;
import org.trestle.store.replica.StoreLimits;

/** A backup section with one note for each owner, whose restore a test can interrupt. */
final class MemoryBackupSection implements BackupSection {
    final Map<String, String> notes = new ConcurrentSkipListMap<>();
    volatile List<String> unreadable = List.of();

    /** The owner at whose note the next restore loses its connection to the operator. */
    String interruptAt = "";

    @Override
    public String name() {
        return "notes";
    }

    @Override
    public boolean isEmpty() {
        return notes.isEmpty();
    }

    @Override
    public List<String> save(Selection selection, EntryWriter out) throws IOException {
        for (Map.Entry<String, String> note : notes.entrySet()) {
            out.write(new Entry(note.getKey(), 1, note.getValue().getBytes(StandardCharsets.UTF_8)));
        }
        return unreadable;
    }

    @Override
    public void clear() {
        notes.clear();
    }

    @Override
    public List<String> restore(EntryReader in, Predicate<String> owners) throws IOException {
        for (Entry entry = in.next(); entry != null; entry = in.next()) {
            if (entry.owner().equals(interruptAt)) {
                interruptAt = "";
                throw new IOException("the operator has disconnected");
            }
            notes.putIfAbsent(entry.owner(), new String(entry.content(), StandardCharsets.UTF_8));
        }
        return List.of();
    }

    /** Any change of the store's limits would delete all notes. */
    @Override
    public DataLoss lossFromSetting(Change.Op write) {
        return StoreLimits.after(write) == null ? DataLoss.NONE : dataOf(null);
    }

    @Override
    public DataLoss dataOf(@Nullable Set<String> owners) {
        return DataLoss.of(
                notes.keySet().stream()
                        .filter(owner -> owners == null || owners.contains(owner))
                        .count(),
                "note",
                "notes");
    }
}
