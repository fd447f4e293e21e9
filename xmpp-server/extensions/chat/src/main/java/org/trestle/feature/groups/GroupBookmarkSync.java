package org.trestle.feature.groups;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.auth.accounts.Accounts;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.model.RoomConfig;
import org.trestle.feature.muc.store.RoomStore;
import org.trestle.feature.pubsub.RoomBookmarks;
import org.trestle.feature.pubsub.RoomBookmarks.Bookmark;
import org.trestle.protocol.jid.BareJid;

/**
 * Gives each member of a group a bookmark for the group's rooms, and removes it when the member may no longer enter. A row per
 * account records the rooms that were offered, so that a bookmark which the user deletes does not return. Thread-safe.
 */
final class GroupBookmarkSync {
    static final String TABLE = Accounts.DATA_TABLE_PREFIX + "group-bookmarks";

    private static final int BATCH_ACCOUNTS = 200;
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);
    private static final Logger LOG = LoggerFactory.getLogger(GroupBookmarkSync.class);

    private final Tables tables;
    private final Accounts accounts;
    private final RoomBookmarks bookmarks;
    private final Executor executor;

    /** @param executor reads memberships and rooms, so it must not be an event loop */
    GroupBookmarkSync(Tables tables, Accounts accounts, RoomBookmarks bookmarks, Executor executor) {
        this.tables = tables;
        this.accounts = accounts;
        this.bookmarks = bookmarks;
        this.executor = executor;
    }

    boolean mayHaveWork() {
        return tables.size(RoomGroups.TABLE) > 0 || tables.size(TABLE) > 0;
    }

    /** Updates a bounded number of accounts, and completes with true if more remain. */
    CompletionStage<Boolean> run() {
        return BoundedExecutors.supply(executor, this::updateBatch).thenCompose(more -> more);
    }

    private CompletionStage<Boolean> updateBatch() {
        Map<String, Optional<Room>> decoded = new HashMap<>();
        Function<String, Optional<Room>> rooms = address -> decoded.computeIfAbsent(
                address,
                first -> Optional.ofNullable(tables.get(RoomStore.ROOMS, address))
                        .map(Room::decode));
        Map<String, Set<String>> wanted = roomsByMember();
        tables.rows(TABLE).forEach(row -> wanted.putIfAbsent(row.key(), Set.of()));
        CompletionStage<Void> steps = CompletableFuture.completedFuture(null);
        int count = 0;
        for (Map.Entry<String, Set<String>> member : wanted.entrySet()) {
            BareJid account = BareJid.of(member.getKey());
            Set<String> offered = decode(tables.get(TABLE, member.getKey()));
            Set<String> next = new TreeSet<>(offered);
            next.addAll(member.getValue());
            next.removeIf(address ->
                    rooms.apply(address).filter(room -> room.admits(account)).isEmpty());
            if (next.equals(offered) || !accounts.isRegistered(member.getKey())) {
                continue;
            }
            if (++count > BATCH_ACCOUNTS) {
                break;
            }
            List<Bookmark> added = next.stream()
                    .filter(address -> !offered.contains(address))
                    .map(address ->
                            bookmark(address, rooms.apply(address).orElseThrow().config()))
                    .toList();
            Set<String> removed =
                    offered.stream().filter(address -> !next.contains(address)).collect(Collectors.toSet());
            steps = steps.thenCompose(done -> bookmarks.update(account, added, removed))
                    .thenCompose(fits -> record(member.getKey(), next, fits));
        }
        boolean more = count > BATCH_ACCOUNTS;
        return steps.thenApply(done -> more);
    }

    private Map<String, Set<String>> roomsByMember() {
        GroupSnapshot snapshot = new GroupSnapshot(tables);
        Map<String, Set<String>> rooms = new TreeMap<>();
        for (Row row : tables.rows(RoomGroups.TABLE)) {
            for (String group : RoomGroups.decode(row).groups().keySet()) {
                snapshot.members(group)
                        .forEach(member -> rooms.computeIfAbsent(member, first -> new HashSet<>())
                                .add(row.key()));
            }
        }
        return rooms;
    }

    private static Bookmark bookmark(String address, RoomConfig config) {
        return new Bookmark(address, config.name(), config.password());
    }

    private CompletionStage<Void> record(String account, Set<String> rooms, boolean fits) {
        if (!fits) {
            LOG.info("the bookmarks of {} have no space for the rooms of its groups, and were not changed", account);
        }
        Change.Builder change = rooms.isEmpty() || !accounts.exists(account)
                ? Change.of().delete(TABLE, account)
                : Change.of().put(TABLE, account, FORMAT.write(out -> {
                    out.writeInt(rooms.size());
                    for (String room : rooms) {
                        out.writeUTF(room);
                    }
                }));
        return tables.commit(change.build()).thenAccept(outcome -> {});
    }

    private static Set<String> decode(@Nullable Row row) {
        return row == null
                ? Set.of()
                : FORMAT.read(row.value(), in -> {
                    Set<String> rooms = new HashSet<>();
                    for (int left = in.readInt(); left > 0; left--) {
                        rooms.add(in.readUTF());
                    }
                    return rooms;
                });
    }
}
