package org.trestle.feature.offline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.StateFullException;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.sim.LocalTables;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.xml.Element;

/** The sender learns whether the recipient's quota is full, the server is full, or a retry may succeed. */
final class OfflineStoreTest {
    private static final int SIZE = 1_000;

    private final SimpleMeterRegistry meters = new SimpleMeterRegistry();

    private OfflineStore store(int ofAccount, int ofAll, int inFlight) {
        OfflineLimits limits = new OfflineLimits(100, ofAccount, ofAll, inFlight);
        OfflineStore store = new OfflineStore(
                new LocalTables(), limits, account -> false, "logging-in@trestle.test"::equals, meters);
        store.watch(account -> {});
        return store;
    }

    private static @Nullable CompletionStage<Tables.Outcome> add(OfflineStore store, String name, int number) {
        BareJid account = (BareJid) Jid.of(name + "@trestle.test");
        Element body =
                Element.of("body", "jabber:client").text("y".repeat(SIZE)).build();
        Message message = Message.of(Message.Type.CHAT, Jid.of("alice@trestle.test/a"), account, body);
        return store.add(account, Integer.toString(number), new OfflineMessage(message, Instant.EPOCH, false), null);
    }

    private static void kept(@Nullable CompletionStage<Tables.Outcome> answer) {
        assertNotNull(answer);
        assertTrue(answer.toCompletableFuture().join().applied());
    }

    private static Throwable refusal(@Nullable CompletionStage<Tables.Outcome> answer) {
        assertNotNull(answer);
        return assertThrows(
                        CompletionException.class,
                        () -> answer.toCompletableFuture().join())
                .getCause();
    }

    @Test
    void anAccountThatHasItsShareGetsNoMoreAndOthersDo() {
        OfflineStore store = store(2 * SIZE, 100 * SIZE, 100 * SIZE);
        kept(add(store, "bob", 1));
        assertNull(add(store, "bob", 2));
        kept(add(store, "carol", 1));
        assertEquals(1, meters.counter("xmpp.offline.refused").count());
    }

    @Test
    void fullStorageIsNotAttributedToTheRecipient() {
        OfflineStore store = store(100 * SIZE, 2 * SIZE, 100 * SIZE);
        kept(add(store, "bob", 1));
        assertInstanceOf(StateFullException.class, refusal(add(store, "carol", 1)));
        store.remove(store.of("bob@trestle.test").stream().map(row -> row.key()).toList());
        kept(add(store, "carol", 1));
    }

    @Test
    void tooManyPendingWritesIsATemporaryError() {
        Throwable busy = refusal(add(store(100 * SIZE, 100 * SIZE, SIZE / 2), "bob", 1));
        assertEquals(ClusterUnavailableException.class, busy.getClass());
    }

    @Test
    void aRecipientThatIsLoggingInGetsABurstFromAStranger() {
        OfflineStore store = store(1 << 20, 1 << 24, 1 << 20);
        for (String name : List.of("absent", "logging-in")) {
            BareJid account = BareJid.of(name + "@trestle.test");
            Message message = Message.of(Message.Type.CHAT, BareJid.of("stranger@remote.test"), account);
            for (int i = 0; i < 100; i++) {
                store.add(account, "id" + i, new OfflineMessage(message, Instant.EPOCH, false, true, true, null), null);
            }
        }
        assertEquals(
                OfflineLimits.RESTRICTED_MESSAGES,
                store.of("absent@trestle.test").size());
        assertEquals(100, store.of("logging-in@trestle.test").size());
    }
}
