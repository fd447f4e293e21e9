package org.trestle.feature.pubsub.store;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.trestle.auth.accounts.PubSubNodeHolders;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.Precondition;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.pubsub.model.PubSubAffiliation;
import org.trestle.feature.pubsub.model.PubSubNode;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.store.KeyValueQuery;
import org.trestle.store.KeyValueQueryResult;
import org.trestle.store.Store;
import org.trestle.store.StoreOperation;
import org.trestle.store.StoreWrite;

/**
 * Saves the shared nodes of a pubsub service from the deletion of their creator, in whose records they are stored. A node is
 * shared if somebody else may write to it by an affiliation, or has an item in it. It moves to a {@linkplain PubSubNodeHolders
 * holder} of its own, so that nobody gains a right or loses quota.
 *
 * <p>A node may not fit into one commit, and stays in use while it is copied. The last commit therefore requires that the
 * original has not changed since it was found equal to the copy. Several cluster nodes may move a node at once, because they choose
 * the same holder, and each commit requires that the move has not ended.
 */
record SharedNodeKeeper(Tables tables, Store store, PubSubIndexStore index, Executor executor) {
    private static final int MAX_PASSES = 10;
    private static final int MAX_WRITE_BYTES = StoreWrite.MAX_BYTES * 3 / 4;
    private static final int RECORD_OVERHEAD_BYTES = 2 << 10;
    private static final Set<PubSubAffiliation> WRITERS =
            Set.of(PubSubAffiliation.OWNER, PubSubAffiliation.PUBLISHER, PubSubAffiliation.PUBLISH_ONLY);

    /** Moves the shared nodes of the deleted accounts, one after the other. */
    CompletionStage<Void> keepShared(Predicate<String> deleted) {
        CompletionStage<Void> steps = CompletableFuture.completedFuture(null);
        for (Row name : tables.rows(PubSubIndexStore.NAMES)) {
            if (deleted.test(PubSubIndexStore.text(name))) {
                steps = steps.thenComposeAsync(done -> new Move(name, deleted).pass(1), executor);
            }
        }
        return steps;
    }

    /** The move of the node with one row of the name index. */
    private final class Move {
        private final Row row;
        private final Predicate<String> deleted;
        private final String creator;
        private final String holder;
        private final String name;
        private final String nodeKey;
        private final String itemPrefix;

        Move(Row row, Predicate<String> deleted) {
            String[] parts = row.key().split("/", 2);
            this.row = row;
            this.deleted = deleted;
            this.creator = PubSubIndexStore.text(row);
            this.holder = PubSubNodeHolders.of(parts[0], row.key() + "/" + row.version());
            this.name = parts[1];
            this.nodeKey = NodeRepository.nodeKey(Jid.of(parts[0]), name);
            this.itemPrefix = NodeRepository.itemPrefix(Jid.of(parts[0]), name);
        }

        CompletionStage<Void> pass(int number) {
            Row now = tables.get(PubSubIndexStore.NAMES, row.key());
            if (now == null || now.version() != row.version()) {
                return now != null && PubSubIndexStore.text(now).equals(holder)
                        ? CompletableFuture.completedFuture(null)
                        : deleteCopy(Change.of());
            }
            if (number > MAX_PASSES) {
                return CompletableFuture.failedFuture(new ClusterUnavailableException(
                        "the node " + row.key() + " of a deleted account changes too often to be moved; try again"));
            }
            Map<String, byte[]> original = new TreeMap<>();
            Map<String, byte[]> copy = new TreeMap<>();
            return read(KeyValueQuery.key(creator, nodeKey), original)
                    .thenCompose(first -> read(KeyValueQuery.prefix(creator, itemPrefix), original)
                            .thenCompose(items -> read(KeyValueQuery.prefix(holder, ""), copy))
                            .thenCompose(copied -> step(number, first, original, copy)));
        }

        /** Reads all pages of a query into {@code records}, and returns the first one. */
        private CompletionStage<KeyValueQueryResult> read(KeyValueQuery query, Map<String, byte[]> records) {
            return store.read(query)
                    .thenComposeAsync(
                            page -> {
                                page.records().forEach(record -> records.put(record.key(), record.value()));
                                return page.complete()
                                        ? CompletableFuture.completedFuture(page)
                                        : read(
                                                        query.after(page.records()
                                                                .get(page.records()
                                                                                .size()
                                                                        - 1)
                                                                .key()),
                                                        records)
                                                .thenApply(next -> page);
                            },
                            executor);
        }

        private CompletionStage<Void> step(
                int pass, KeyValueQueryResult first, Map<String, byte[]> original, Map<String, byte[]> copy) {
            byte[] value = original.get(nodeKey);
            PubSubNode node =
                    value == null ? null : PubSubCodec.decodeNode(name, BareJid.of(holder), value, jid -> false);
            if (node == null || !isShared(node, original)) {
                return copy.isEmpty() ? CompletableFuture.completedFuture(null) : deleteCopy(unmoved());
            }
            List<StoreWrite> corrections = corrections(original, copy);
            CompletionStage<?> steps = CompletableFuture.completedFuture(null);
            for (StoreWrite write : corrections) {
                steps = steps.thenCompose(done -> commit(unmoved(), write));
            }
            if (corrections.isEmpty()) {
                Change.Builder change = Change.of();
                index.move(change, row, node);
                steps = commit(
                        change,
                        store.write()
                                .ifUnchanged(first)
                                .delete(creator, nodeKey)
                                .deletePrefix(creator, itemPrefix));
            }
            return steps.thenComposeAsync(done -> pass(pass + 1), executor);
        }

        private boolean isShared(PubSubNode node, Map<String, byte[]> records) {
            Stream<Jid> writers = node.affiliations().entrySet().stream()
                    .filter(each -> WRITERS.contains(each.getValue()))
                    .map(Map.Entry::getKey);
            Stream<Jid> publishers = records.entrySet().stream()
                    .filter(each -> each.getKey().startsWith(itemPrefix))
                    .map(each -> PubSubCodec.decodePublisher(each.getValue()));
            return Stream.concat(writers, publishers).anyMatch(jid -> !deleted.test(jid.toString()));
        }

        /** Returns the writes that make the copy equal to the original. */
        private List<StoreWrite> corrections(Map<String, byte[]> original, Map<String, byte[]> copy) {
            Set<String> keys = new TreeSet<>(original.keySet());
            keys.addAll(copy.keySet());
            keys.removeIf(key -> Arrays.equals(original.get(key), copy.get(key)));
            List<StoreWrite> writes = new ArrayList<>();
            int free = 0;
            for (String key : keys) {
                byte[] value = original.get(key);
                int bytes = RECORD_OVERHEAD_BYTES + (value == null ? 0 : value.length);
                if (bytes > free) {
                    writes.add(store.write());
                    free = MAX_WRITE_BYTES;
                }
                free -= bytes;
                writes.getLast()
                        .add(
                                value == null
                                        ? new StoreOperation.Delete(holder, key, false)
                                        : new StoreOperation.Put(holder, key, value));
            }
            return writes;
        }

        private Change.Builder unmoved() {
            return Change.of().require(Precondition.Version.of(PubSubIndexStore.NAMES, row.key(), row));
        }

        private CompletionStage<Void> deleteCopy(Change.Builder change) {
            return commit(change, store.write().deleteOwner(holder));
        }

        private CompletionStage<Void> commit(Change.Builder change, StoreWrite write) {
            write.addTo(change);
            return tables.commit(change.build()).thenAccept(outcome -> {});
        }
    }
}
