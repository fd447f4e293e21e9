package org.trestle.deploy.simulation.cluster;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.clock.ClusterClock;
import org.trestle.deploy.simulation.runtime.World;
import org.trestle.store.ArchiveEntry;
import org.trestle.store.ArchivePage;
import org.trestle.store.ArchiveQuery;
import org.trestle.store.CommittedStoreOperation;
import org.trestle.store.KeyValueQuery;
import org.trestle.store.KeyValueQueryResult;
import org.trestle.store.Store;
import org.trestle.store.StoreListener;
import org.trestle.store.StoreOperation;
import org.trestle.store.StoreWrite;

/**
 * Stands in for the SQLite files of a cluster. Writes take the real path through the log to the real listeners. The model
 * records the archived messages, and requires that all nodes apply the same ones. Queries of the server find nothing.
 */
public final class ArchiveModel {
    /** One message in one archive. */
    public record Entry(String owner, String id, String payload) {}

    private final World world;
    private final Map<Long, List<Entry>> bySequence = new TreeMap<>();

    ArchiveModel(World world) {
        this.world = world;
    }

    /** Returns the entries of all archives, in the order in which they were written. */
    public List<Entry> entries() {
        return bySequence.values().stream().flatMap(List::stream).toList();
    }

    private void record(CommittedStoreOperation committed) {
        List<ArchiveEntry> archives;
        byte[] payload;
        if (committed.operation() instanceof StoreOperation.Append append) {
            archives = append.entries();
            payload = append.payload();
        } else if (committed.operation() instanceof StoreOperation.Import imported) {
            archives = imported.listings().stream()
                    .map(StoreOperation.Listing::entry)
                    .toList();
            payload = imported.payload();
        } else {
            return;
        }
        String text = new String(payload, StandardCharsets.ISO_8859_1);
        List<Entry> entries = new ArrayList<>();
        archives.forEach(each -> entries.add(new Entry(each.archive().owner(), committed.id(each.archive()), text)));
        List<Entry> earlier = bySequence.putIfAbsent(committed.sequence(), entries);
        if (earlier == null) {
            checkDate(Instant.ofEpochMilli(committed.time()));
        } else if (!earlier.equals(entries)) {
            world.fail("two nodes store different records: " + earlier + " and " + entries);
        }
    }

    /** Drift and small steps move the cluster time by less than a jump. */
    private void checkDate(Instant stored) {
        if (Duration.between(world.now(), stored).abs().compareTo(ClusterClock.MAX_STEP) > 0) {
            world.fail("StoredDateRule: a message of " + world.now() + " is archived with the date " + stored);
        }
    }

    /** Returns the store of one node. */
    Store open(Store real) {
        real.listen((index, operations) -> operations.forEach(this::record));
        return new Store() {

            @Override
            public StoreWrite write() {
                return real.write();
            }

            @Override
            public ListenerRegistration listen(StoreListener listener) {
                return real.listen(listener);
            }

            @Override
            public CompletionStage<ArchivePage> query(ArchiveQuery query) {
                return later(new ArchivePage(List.of(), true, 0));
            }

            @Override
            public CompletionStage<KeyValueQueryResult> read(KeyValueQuery query) {
                return later(new KeyValueQueryResult(query.owner(), 0, 0, List.of(), true));
            }
        };
    }

    private <T> CompletionStage<T> later(T result) {
        return CompletableFuture.supplyAsync(() -> result, world.loop().host().worker());
    }
}
