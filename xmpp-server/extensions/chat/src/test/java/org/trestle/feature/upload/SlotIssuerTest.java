package org.trestle.feature.upload;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;
import org.trestle.auth.accounts.LoginCredential;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.sim.LocalTables;
import org.trestle.feature.upload.catalog.SlotIssuer;
import org.trestle.feature.upload.catalog.UploadRecord;
import org.trestle.feature.upload.catalog.UploadSettingsStore;
import org.trestle.feature.upload.catalog.UploadStore;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaErrorException;
import org.trestle.xmpp.session.Sessions;

final class SlotIssuerTest {
    private static final Jid ALICE = Jid.of("alice@example.com");

    @Test
    void aRequestThatWaitsWhileItsAccountIsDeletedGetsNoSlot() {
        LocalTables tables = new LocalTables();
        tables.commit(Change.of()
                .put(Sessions.ACCOUNTS, ALICE.toString(), new byte[1])
                .build());
        UploadStore store = new UploadStore(tables);
        SlotIssuer issuer = new SlotIssuer(
                tables, store, new UploadSettingsStore(tables), () -> Instant.EPOCH, new SimpleMeterRegistry());
        List<CompletionStage<UploadRecord>> waiting = new ArrayList<>();
        tables.beforeNextCommit(() -> {
            waiting.add(issuer.issue(ALICE, LoginCredential.UNRECORDED, "second", 1, null));
            tables.commit(
                    Change.of().delete(Sessions.ACCOUNTS, ALICE.toString()).build());
        });
        issuer.issue(ALICE, LoginCredential.UNRECORDED, "first", 1, null)
                .toCompletableFuture()
                .join();
        CompletionException refused =
                assertThrows(CompletionException.class, waiting.get(0).toCompletableFuture()::join);
        assertInstanceOf(StanzaErrorException.class, refused.getCause());
        assertEquals(1, store.totals().files());
    }
}
