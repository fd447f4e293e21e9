package org.trestle.feature.offline;

import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.FailureCauses;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaErrorException;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.ArchiveQuery;
import org.trestle.store.StoreException;
import org.trestle.store.StoreReader;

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

    /**
     * Marks those of the account's offline messages as archived whose stanza ID its archive has. Only such a message keeps
     * its ID when it is delivered, and is discarded when a client has read the archived copy. An import calls this last,
     * because its input may have the two copies in either order.
     */
    public CompletionStage<Void> linkToArchive(BareJid account, StoreReader archives) {
        // Messages are delivered in the order of their rows' versions, so all rows after a changed one are written
        // again.
        CompletionStage<Boolean> changed = CompletableFuture.completedFuture(false);
        for (Row row : rows(account).stream()
                .sorted(Comparator.comparingLong(Row::version))
                .toList()) {
            OfflineMessage message = OfflineMessage.decode(row.value());
            String id =
                    message == null || message.archived() ? null : OfflineFeature.stanzaId(message.message(), account);
            changed = changed.thenCompose(earlier -> isArchived(account, id, archives)
                    .thenCompose(archived -> {
                        Change.Builder change = Change.of();
                        if (archived && message != null) {
                            String key = account + "/" + id;
                            if (!key.equals(row.key())) {
                                change.delete(row.table(), row.key(), row.version());
                            }
                            change.put(
                                    row.table(),
                                    key,
                                    message.asArchived().encode(),
                                    key.equals(row.key()) ? row.version() : Change.ABSENT);
                        } else if (earlier) {
                            change.put(row.table(), row.key(), row.value(), row.version());
                        } else {
                            return CompletableFuture.completedFuture(false);
                        }
                        // The change is rejected if a client has received the message meanwhile, and is then
                        // unnecessary.
                        return tables.commit(change.build()).thenApply(outcome -> true);
                    }));
        }
        return changed.thenAccept(any -> {});
    }

    private static CompletionStage<Boolean> isArchived(BareJid account, @Nullable String id, StoreReader archives) {
        if (id == null) {
            return CompletableFuture.completedFuture(false);
        }
        return archives.query(ArchiveQuery.of(ArchiveIdentifier.messagesOf(account.toString()))
                        .ids(List.of(id))
                        .build())
                .thenApply(page -> true)
                .exceptionallyCompose(failure -> FailureCauses.cause(failure) instanceof StoreException refused
                                && refused.reason() == StoreException.Reason.NOT_FOUND
                        ? CompletableFuture.completedFuture(false)
                        : CompletableFuture.failedFuture(failure));
    }

    private List<Row> rows(BareJid account) {
        return tables.rows(OfflineStore.TABLE, account + "/");
    }
}
