package org.trestle.feature.offline;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.store.ArchiveRecord;
import org.trestle.xmpp.feature.ArchivedOfflineMessageSink;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.policy.CommitFailureStanzaErrors;

/**
 * Stores the offline copies of archived messages in the {@link OfflineStore}, under the same limits as other offline
 * messages, and beyond those limits in the {@link OfflineOverflowStore}.
 */
final class OfflineArchivedMessageStore implements ArchivedOfflineMessageSink {
    /**
     * The largest message whose offline copy is stored by the same log command that archives it. That command can
     * contain the message three times: for the sender's archive, for the recipient's archive, and as the offline copy.
     */
    private static final int MAX_ATOMIC_PAYLOAD_BYTES = 128 * 1024;

    private static final int MAX_ATTEMPTS = 3;

    private static final StanzaError ONLY_ARCHIVED = StanzaError.of(
                    StanzaError.Condition.RESOURCE_CONSTRAINT,
                    "the message is in the recipient's archive, but the cluster could not store it for the next login")
            .withUnknownOutcome();

    private final FeatureContext context;
    private final OfflineStore store;
    private final LateCopyStandby standby;
    private final OfflineOverflowStore overflow;
    private final OfflineDelivery delivery;

    OfflineArchivedMessageStore(
            FeatureContext context, OfflineStore store, OfflineOverflowStore overflow, OfflineDelivery delivery) {
        this.overflow = overflow;
        this.context = context;
        this.store = store;
        this.delivery = delivery;
        Cluster cluster = context.services().cluster();
        this.standby = new LateCopyStandby(cluster, context.services().timers(), this::add);
        context.untilClosed(cluster.directory().listen(standby));
        context.untilClosed(cluster.tables().watch(OfflineStore.TABLE, (before, after) -> {
            if (after != null) {
                standby.forget(after.key());
            }
        }));
    }

    @Override
    public @Nullable Runnable addTo(Change.Builder change, BareJid account, Message message) {
        String id = OfflineFeature.stanzaId(message, account);
        // Once a copy has overflowed, the later ones follow it, so that they stay in order.
        return id == null || message.payload().length > MAX_ATOMIC_PAYLOAD_BYTES || hasOverflow(account)
                ? null
                : store.addTo(change, account, id, copyOf(message));
    }

    @Override
    public boolean canOverflow(Message message) {
        return message.payload().length <= MAX_ATOMIC_PAYLOAD_BYTES;
    }

    @Override
    public void addOverflow(Change.Builder change, BareJid account, Message message) {
        String id = Objects.requireNonNull(OfflineFeature.stanzaId(message, account));
        overflow.addTo(change, account.toString(), id, copyOf(message));
    }

    @Override
    public boolean hasOverflow(BareJid account) {
        return !overflow.isEmpty(account.toString());
    }

    @Override
    public CompletionStage<Void> discardOverflow(BareJid account, List<ArchiveRecord> read) {
        return overflow.discard(account.toString(), read).handle((done, kept) -> null);
    }

    @Override
    public CompletionStage<Void> discardOverflow(BareJid account, Instant since) {
        return overflow.discardAll(account.toString(), since).handle((done, kept) -> null);
    }

    @Override
    public CompletionStage<?> add(BareJid account, Message message) {
        String id = OfflineFeature.stanzaId(message, account);
        if (id == null) {
            return CompletableFuture.completedFuture(null);
        }
        return add(account, id, copyOf(message), MAX_ATTEMPTS).whenComplete((outcome, failed) -> {
            if (failed != null && context.services().accounts().exists(account.toString())) {
                context.router().refuse(message, ONLY_ARCHIVED, "", 0);
            }
        });
    }

    @Override
    public void expect(NodeId submitter, BareJid account, Message message) {
        String id = OfflineFeature.stanzaId(message, account);
        if (id != null) {
            standby.expect(submitter, account, id, message);
        }
    }

    /** Retries a commit that has had no effect. */
    private CompletionStage<Tables.Outcome> add(BareJid account, String id, OfflineMessage copy, int attempts) {
        return commit(account, id, copy)
                .exceptionallyCompose(failed -> attempts == 1
                                || CommitFailureStanzaErrors.isStateFull(failed)
                                || !context.services().accounts().exists(account.toString())
                        ? CompletableFuture.failedFuture(failed)
                        : add(account, id, copy, attempts - 1));
    }

    private CompletionStage<Tables.Outcome> commit(BareJid account, String id, OfflineMessage copy) {
        CompletionStage<Tables.Outcome> added =
                hasOverflow(account) || copy.message().payload().length > OfflineLimits.MAX_PAYLOAD_BYTES
                        ? null
                        : store.add(account, id, copy, null);
        return added == null
                ? commitOverflow(account.toString(), id, copy)
                : added.exceptionallyCompose(failed -> CommitFailureStanzaErrors.isStateFull(failed)
                        ? commitOverflow(account.toString(), id, copy)
                        : CompletableFuture.failedFuture(failed));
    }

    private CompletionStage<Tables.Outcome> commitOverflow(String account, String id, OfflineMessage copy) {
        return overflow.add(account, id, copy)
                .thenCompose(outcome -> context.services().accounts().exists(account)
                        ? CompletableFuture.completedFuture(outcome)
                        : overflow.clear(account));
    }

    private OfflineMessage copyOf(Message message) {
        return new OfflineMessage(
                message,
                context.services().timers().now(),
                false,
                OfflineFeature.isRestricted(context, message),
                true,
                null);
    }

    @Override
    public void discard(BareJid account, BiPredicate<String, Instant> filter) {
        List<String> keys = matchingIds(account, filter).stream()
                .map(id -> account + "/" + id)
                .toList();
        if (!keys.isEmpty()) {
            // A failed deletion is harmless: the client then also receives the offline copies, and recognizes them as
            // duplicates by their stanza IDs.
            CompletionStage<?> removed = store.remove(keys);
            Runnable resume = pauseDelivery(account);
            removed.whenComplete((outcome, failed) -> resume.run());
        }
    }

    @Override
    public List<String> ids(BareJid account, Instant since) {
        return matchingIds(account, (id, time) -> !time.isBefore(since));
    }

    private List<String> matchingIds(BareJid account, BiPredicate<String, Instant> filter) {
        String name = account.toString();
        if (store.isEmpty(name)) {
            return List.of();
        }
        List<String> ids = new ArrayList<>();
        for (Row row : store.of(name)) {
            OfflineMessage copy = OfflineMessage.decode(row.value());
            String id = row.key().substring(name.length() + 1);
            if (copy != null && copy.archived() && filter.test(id, copy.since())) {
                ids.add(id);
            }
        }
        return ids;
    }

    @Override
    public Runnable pauseDelivery(BareJid account) {
        return delivery.pauseAccount(account.toString());
    }
}
