package org.trestle.feature.offline;

import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaErrorException;

/** Reads and writes offline messages, for an import or export. Thread-safe. */
public final class OfflineMessageImportExport {
    private static final OfflineLimits LIMITS = OfflineLimits.DEFAULT;

    private final Tables tables;

    public OfflineMessageImportExport(Tables tables) {
        this.tables = tables;
    }

    /** Returns the messages with their delay stamps, oldest first. */
    public List<Message> messages(BareJid account) {
        return rows(account).stream()
                .sorted(Comparator.comparingLong(Row::version))
                .map(row -> OfflineMessage.decode(row.value()))
                .filter(Objects::nonNull)
                .map(OfflineMessage::delivered)
                .toList();
    }

    /**
     * Stores an offline message, unless it is already stored. The stage fails with a {@link StanzaErrorException} if
     * the account has reached its limit of offline messages.
     */
    public CompletionStage<?> add(BareJid account, Message message, Instant time) {
        byte[] value = new OfflineMessage(message, time, message.child("delay", "urn:xmpp:delay") != null).encode();
        List<Row> rows = rows(account);
        long bytes = value.length
                + rows.stream().mapToLong(row -> row.value().length).sum();
        if (rows.size() >= LIMITS.messages()
                || bytes > LIMITS.bytes()
                || value.length > OfflineLimits.MAX_PAYLOAD_BYTES) {
            return CompletableFuture.failedFuture(new StanzaErrorException(
                    StanzaError.Condition.POLICY_VIOLATION,
                    "an account has at most " + LIMITS.messages() + " offline messages, of " + LIMITS.bytes() / 1024
                            + " KiB together"));
        }
        return tables.commit(Change.of()
                .put(OfflineStore.TABLE, account + "/" + UUID.nameUUIDFromBytes(value), value, Change.ABSENT)
                .build());
    }

    private List<Row> rows(BareJid account) {
        return tables.rows(OfflineStore.TABLE, account + "/");
    }
}
