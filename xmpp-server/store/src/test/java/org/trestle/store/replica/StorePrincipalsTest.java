package org.trestle.store.replica;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.store.StoreConformance.await;
import static org.trestle.store.StoreConformance.refusal;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.store.ArchiveEntry;
import org.trestle.store.ArchiveQuery;
import org.trestle.store.KeyValueQuery;
import org.trestle.store.StoreException;
import org.trestle.store.StoreRequester;
import org.trestle.store.StoreWrite;

/** How the store charges reads and writes to principals. */
final class StorePrincipalsTest extends StoreFixture {
    private static final Principal ACCOUNT = Principal.account("alice@x");
    private static final int MESSAGE_BYTES = 256 << 10;

    private StoreWrite message(Principal sender) {
        return store(0).write().sentBy(sender).append(List.of(new ArchiveEntry(ALICE, "")), new byte[MESSAGE_BYTES]);
    }

    private double loadedBytes() {
        return cluster.node(0)
                .registry
                .get(ResourceBudget.USED_METER)
                .tag(ResourceBudget.TAG, ReadAccounting.STORE_READS.id())
                .gauge()
                .value();
    }

    @Test
    void theAnonymousUsersOfANetworkShareOneDailyLimit() throws Exception {
        start(1);
        await(new StoreLimits(0, 1 << 20, 1 << 20, 0, 1).save(cluster.node(0).tables));
        for (int login = 0; login < (16 << 20) / MESSAGE_BYTES; login++) {
            message(Principal.anonymous(login + "@x", "home")).toChange();
        }

        assertEquals(
                StoreException.Reason.QUOTA,
                refusal(message(Principal.anonymous("new@x", "home")).commit()));
        await(message(Principal.anonymous("new@x", "office")).commit());
        await(message(ACCOUNT).commit());
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void theEndOfTheStoreIsReservedForAccounts() throws Exception {
        start(1);
        for (int i = 0; i < 16; i++) {
            await(message(ACCOUNT).commit());
        }
        cluster.node(0).feed.flush();
        long used = store(0).health().usedBytes();
        await(new StoreLimits(0, 1 << 30, 1 << 20, used * 21 / 20, 1).save(cluster.node(0).tables));

        assertEquals(
                StoreException.Reason.FULL,
                refusal(message(Principal.anonymous("a@x", "home")).commit()));
        assertEquals(
                StoreException.Reason.FULL,
                refusal(message(Principal.remote("a@y.org", "y.org")).commit()));
        await(message(ACCOUNT).commit());
    }

    @Test
    void loadedRecordsAreChargedUntilTheRequestEnds() throws Exception {
        start(1);
        await(store(0).write().put("a", "k", new byte[MESSAGE_BYTES]).commit());
        CompletableFuture<Boolean> loaded = new CompletableFuture<>();
        CompletableFuture<Boolean> answered = new CompletableFuture<>();
        CompletionStage<Boolean> request = store(0).readFor(
                        StoreRequester.of(ACCOUNT),
                        reader -> reader.read(KeyValueQuery.key("a", "k"))
                                .thenAccept(page -> loaded.complete(true))
                                .thenCompose(done -> answered));

        await(loaded);
        assertTrue(loadedBytes() >= MESSAGE_BYTES);
        answered.complete(true);
        await(request);
        assertEquals(0, loadedBytes());
    }

    @Test
    void largeReadsDelayTheirRemoteDomainButNobodyElse() throws Exception {
        start(1);
        await(store(0).write().put("a", "k", new byte[MESSAGE_BYTES]).commit());
        for (int user = 0; user < 5; user++) {
            await(readLargeRecord(Principal.remote("u@s" + user + ".y.org", "s" + user + ".y.org")));
        }
        CompletableFuture<?> delayed = readLargeRecord(Principal.remote("u@y.org", "y.org"));
        await(readLargeRecord(Principal.remote("u@z.org", "z.org")));
        for (int read = 0; read < 20; read++) {
            await(readLargeRecord(ACCOUNT));
        }
        assertFalse(delayed.isDone());
        cluster.runUntil(delayed::isDone);
        await(delayed);
    }

    private CompletableFuture<?> readLargeRecord(Principal principal) {
        return store(0).readFor(StoreRequester.of(principal), reader -> reader.read(KeyValueQuery.key("a", "k")))
                .toCompletableFuture();
    }

    @Test
    void theReadOfAClosedSessionIsDropped() throws Exception {
        start(1);
        chat("hello");
        assertEquals(
                StoreException.Reason.UNAVAILABLE,
                refusal(store(0).readFor(
                                new StoreRequester(ACCOUNT, () -> true),
                                reader -> reader.query(ArchiveQuery.of(ALICE).build()))));
    }
}
