package org.trestle.operations.store;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.LatestStoreWritePosition;
import org.trestle.cluster.api.StateOnDisk;
import org.trestle.store.StoreOperation;
import org.trestle.store.codec.OperationCodec;
import org.trestle.store.codec.RecordIds;
import org.trestle.store.codec.RecordPosition;

/**
 * The effect on a backup of the writes that are in a node's log, but not in its store. The store itself must not get them,
 * because a later leader may replace them. Expiry is ignored, because a restored cluster repeats it.
 */
final class UnappliedStoreWrites {
    private static final int BEFORE_ALL = -1;

    private record Numbered(int number, StoreOperation operation) {}

    /** The imports and puts. */
    private final List<Numbered> additions = new ArrayList<>();

    private final Map<String, List<Numbered>> changesByOwner = new HashMap<>();
    private int lastClear = BEFORE_ALL;

    /** @param storedThrough the sequence number of the last write that the store has */
    UnappliedStoreWrites(List<StateOnDisk.StoreWrite> writes, long storedThrough) {
        RecordIds ids =
                writes.isEmpty() ? null : new RecordIds(writes.get(0).position().seed());
        for (int number = 0; ids != null && number < writes.size(); number++) {
            StateOnDisk.StoreWrite write = writes.get(number);
            if (write.position().sequence() > storedThrough) {
                add(number, withIds(OperationCodec.decode(write.operation()), write.position(), ids));
            }
        }
    }

    private static StoreOperation withIds(StoreOperation operation, LatestStoreWritePosition at, RecordIds ids) {
        if (!(operation instanceof StoreOperation.Append append)) {
            return operation;
        }
        RecordPosition position = new RecordPosition(at.time(), at.sequence());
        return new StoreOperation.Import(
                append.entries().stream()
                        .map(entry -> new StoreOperation.Listing(entry, ids.id(entry.archive(), position)))
                        .toList(),
                at.time(),
                append.payload());
    }

    private void add(int number, StoreOperation operation) {
        Numbered numbered = new Numbered(number, operation);
        switch (operation) {
            case StoreOperation.Import _, StoreOperation.Put _ -> additions.add(numbered);
            case StoreOperation.Clear _ -> lastClear = number;
            case StoreOperation.Append _,
                    StoreOperation.Replace _,
                    StoreOperation.Remove _,
                    StoreOperation.Trim _,
                    StoreOperation.Expire _,
                    StoreOperation.Evict _,
                    StoreOperation.Delete _,
                    StoreOperation.DeleteOwner _,
                    StoreOperation.Notice _ -> {}
        }
        String owner = ownerChangedBy(operation);
        if (owner != null) {
            changesByOwner.computeIfAbsent(owner, fresh -> new ArrayList<>()).add(numbered);
        }
    }

    private static @Nullable String ownerChangedBy(StoreOperation operation) {
        return switch (operation) {
            case StoreOperation.Put put -> put.owner();
            case StoreOperation.Delete delete -> delete.owner();
            case StoreOperation.DeleteOwner delete -> delete.owner();
            case StoreOperation.Replace replace -> replace.archive().owner();
            case StoreOperation.Remove remove -> remove.archive().owner();
            case StoreOperation.Trim trim -> trim.archive().owner();
            case StoreOperation.Append _,
                    StoreOperation.Import _,
                    StoreOperation.Expire _,
                    StoreOperation.Evict _,
                    StoreOperation.Clear _,
                    StoreOperation.Notice _ -> null;
        };
    }

    /** Returns what these writes leave of a put or an import from the store, or null if they replace or delete it. */
    @Nullable
    StoreOperation applyTo(StoreOperation stored) {
        return remainder(new Numbered(BEFORE_ALL, stored));
    }

    /** Returns the puts and imports that these writes add, in order. */
    List<StoreOperation> additions() {
        List<StoreOperation> remaining = new ArrayList<>();
        for (Numbered addition : additions) {
            StoreOperation remainder = remainder(addition);
            if (remainder != null) {
                remaining.add(remainder);
            }
        }
        return remaining;
    }

    private @Nullable StoreOperation remainder(Numbered record) {
        if (record.number() < lastClear) {
            return null;
        }
        if (record.operation() instanceof StoreOperation.Put put) {
            return changesAfter(record, put.owner()).stream().anyMatch(change -> ends(change, put)) ? null : put;
        }
        StoreOperation.Import imported = (StoreOperation.Import) record.operation();
        List<StoreOperation.Listing> kept = new ArrayList<>();
        byte[] payload = imported.payload();
        for (StoreOperation.Listing listing : imported.listings()) {
            boolean isRemoved = false;
            for (StoreOperation change :
                    changesAfter(record, listing.entry().archive().owner())) {
                isRemoved |= ends(change, listing, imported.time());
                if (change instanceof StoreOperation.Replace replace
                        && replace.archive().equals(listing.entry().archive())
                        && replace.id().equals(listing.id())) {
                    payload = replace.payload();
                }
            }
            if (!isRemoved) {
                kept.add(listing);
            }
        }
        return kept.isEmpty() ? null : new StoreOperation.Import(kept, imported.time(), payload);
    }

    private List<StoreOperation> changesAfter(Numbered record, String owner) {
        List<Numbered> changes = changesByOwner.get(owner);
        return changes == null
                ? List.of()
                : changes.stream()
                        .filter(change -> change.number() > record.number())
                        .map(Numbered::operation)
                        .toList();
    }

    private static boolean ends(StoreOperation change, StoreOperation.Put put) {
        return switch (change) {
            case StoreOperation.DeleteOwner _ -> true;
            case StoreOperation.Put later -> later.key().equals(put.key());
            case StoreOperation.Delete delete ->
                delete.prefix() ? put.key().startsWith(delete.key()) : put.key().equals(delete.key());
            case StoreOperation.Append _,
                    StoreOperation.Import _,
                    StoreOperation.Replace _,
                    StoreOperation.Remove _,
                    StoreOperation.Trim _,
                    StoreOperation.Expire _,
                    StoreOperation.Evict _,
                    StoreOperation.Clear _,
                    StoreOperation.Notice _ -> false;
        };
    }

    /** A record of exactly the time of a trim is kept, because its sequence number is not known here. */
    private static boolean ends(StoreOperation change, StoreOperation.Listing listing, long time) {
        return switch (change) {
            case StoreOperation.DeleteOwner _ -> true;
            case StoreOperation.Remove remove ->
                remove.archive().equals(listing.entry().archive())
                        && remove.id().equals(listing.id());
            case StoreOperation.Trim trim ->
                trim.archive().equals(listing.entry().archive()) && time < trim.time();
            case StoreOperation.Append _,
                    StoreOperation.Import _,
                    StoreOperation.Replace _,
                    StoreOperation.Expire _,
                    StoreOperation.Evict _,
                    StoreOperation.Put _,
                    StoreOperation.Delete _,
                    StoreOperation.Clear _,
                    StoreOperation.Notice _ -> false;
        };
    }
}
