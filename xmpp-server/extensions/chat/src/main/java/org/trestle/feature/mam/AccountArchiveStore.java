package org.trestle.feature.mam;

import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.task.OptimisticUpdate;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.stanza.Message;
import org.trestle.store.ArchiveEntry;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.StoreException;
import org.trestle.store.StoreWrite;
import org.trestle.xmpp.archive.ArchiveDeduplicationTable;
import org.trestle.xmpp.archive.ArchiveIds;
import org.trestle.xmpp.archive.ArchivePayload;
import org.trestle.xmpp.endpoint.ConnectedPeer;
import org.trestle.xmpp.endpoint.ForwardedSource;
import org.trestle.xmpp.endpoint.batch.CommitBatcher;
import org.trestle.xmpp.feature.ArchivedOfflineMessageSink;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.feature.MessageStorageHooks;
import org.trestle.xmpp.policy.CommitFailureStanzaErrors;
import org.trestle.xmpp.route.RouteHooks;
import org.trestle.xmpp.session.UserSession;

/**
 * Commits messages to the archives of accounts. One log command contains the records for the sender's and the
 * recipient's archive, the sender's sequence number and, if no session of the recipient can receive the message, an
 * offline copy. The state machine rejects a command whose sequence number it has already seen. A message that a client
 * resends after a failover is therefore archived and delivered only once. Thread-safe.
 */
final class AccountArchiveStore implements AutoCloseable {
    private static final int MAX_RETRIES = 3;

    private final FeatureServices services;
    private final MessageStorageHooks storedMessages;
    private final Tables tables;
    private final BackgroundTaskHealth cleanup;
    private final EndedSenderCleaner endedSenders;
    private final DeviceCopyIds copyIds;
    private final long submitter = new SecureRandom().nextLong();

    /**
     * The commits in flight that store an offline copy of an already archived message, keyed by the log index of that
     * message.
     */
    private final Map<Long, CompletionStage<?>> lateCopies = new ConcurrentHashMap<>();

    AccountArchiveStore(FeatureServices services, MessageStorageHooks storedMessages) {
        this.services = services;
        this.storedMessages = storedMessages;
        this.tables = services.cluster().tables();
        this.cleanup = new BackgroundTaskHealth("archive-senders", services.registry());
        this.copyIds = new DeviceCopyIds(services.timers());
        this.endedSenders = new EndedSenderCleaner(services.cluster(), services.timers(), cleanup);
    }

    /** Returns whether this server process submitted the archived message that has this routing information. */
    boolean isOwn(ArchivedMessageRoutingInfo notice) {
        return notice.submitter() == submitter;
    }

    /**
     * Adds a message to the next batch of commits of the sender's event loop. Must be called on that loop.
     *
     * @param author the sender's account, or null if the sender does not archive the message
     * @param recipient the recipient's account, or null if the recipient does not archive the message
     * @param forwarded describes the original stanza if a room has forwarded the message, and is null otherwise
     * @param onFailure runs on that loop if the commit fails, before the returned future completes, unless another
     *     node continues the sender's session
     * @return a future that completes normally on that loop when the commit has succeeded or failed
     * @throws StoreException if the store refuses the message
     */
    CompletableFuture<Void> submit(
            Message message,
            ConnectedPeer sender,
            @Nullable BareJid author,
            @Nullable BareJid recipient,
            @Nullable ForwardedSource forwarded,
            Consumer<Throwable> onFailure) {
        if (forwarded == null && isKnownDuplicate(sender)) {
            // If the commit of this copy failed, the sender would be told that the message has had no effect.
            return CompletableFuture.completedFuture(null);
        }
        Change.Builder change = Change.of();
        boolean fromClient = sender instanceof UserSession && forwarded == null;
        String recipientId = recipient == null || fromClient ? null : idOfCopy(message);
        Runnable release = null;
        Message overflowing = null;
        ArchivedOfflineMessageSink copies = storedMessages.offlineCopies();
        if (recipient != null && copies != null && !hasSessionFor(message, recipient)) {
            String id = recipientId != null
                    ? recipientId
                    : ArchiveIds.generate(services.timers().now().toEpochMilli());
            Message copy = ArchiveIds.stamped(message, recipient, id);
            release = copies.addTo(change, recipient, copy);
            overflowing = release == null && copies.canOverflow(copy) ? copy : null;
            recipientId = release == null && overflowing == null ? recipientId : id;
        }
        ArchivedMessageRoutingInfo notice = new ArchivedMessageRoutingInfo(
                submitter,
                services.cluster().self(),
                sender.priority(),
                recipient != null,
                author != null,
                fromClient || author != null,
                release != null || overflowing != null);
        try {
            write(message, notice, author, recipient, recipientId)
                    .sentBy(sender.principal())
                    .addTo(change);
            if (overflowing != null && recipient != null && copies != null) {
                copies.addOverflow(change, recipient, overflowing);
            }
        } catch (StoreException refused) {
            if (release != null) {
                release.run();
            }
            throw refused;
        }
        if (forwarded != null) {
            ArchiveDeduplicationTable.requireNewCopy(change, forwarded);
        } else if (sender instanceof UserSession session && session.isResumable()) {
            ArchiveDeduplicationTable.requireNew(
                    change,
                    session.address(),
                    session.id(),
                    ArchiveDeduplicationTable.ACCOUNTS,
                    session.sequenceNumber());
        } else if (sender.resendsUnacknowledged()) {
            ArchiveDeduplicationTable.requireNewOnStream(change, sender.sequenceId(), sender.sequenceNumber());
        }
        Change built = change.build();
        Runnable afterCommit = release;
        int number = forwarded == null ? sender.sequenceNumber() : forwarded.sequenceNumber();
        boolean isRetried = recipient == null && !hasArchived(sender, number);
        // A later message that is committed meanwhile would make the retry look like a duplicate.
        Supplier<Change> unnumbered = () -> {
            Change.Builder unconditional = Change.of();
            write(message, notice, author, null, null)
                    .sentBy(sender.principal())
                    .addTo(unconditional);
            return unconditional.build();
        };
        Supplier<Change> retried = () -> hasArchived(sender, number) && !sender.willResend() ? unnumbered.get() : built;
        return services.delivery()
                .commits()
                .add(sender.loop(), CommitBatcher.Kind.ARCHIVED, () -> commit(built, sender, afterCommit))
                .thenAccept(outcome -> {})
                .exceptionallyCompose(failure -> retry(retried, sender, failure, isRetried ? MAX_RETRIES : 0))
                .exceptionally(failure -> {
                    if (!sender.willResend()) {
                        onFailure.accept(failure);
                    }
                    return null;
                });
    }

    /** Returns whether the message being handled is resent, and this node has applied the commit of its first copy. */
    private boolean isKnownDuplicate(ConnectedPeer sender) {
        int number = sender.sequenceNumber();
        if (number == 0) {
            return false;
        }
        return sender instanceof UserSession session
                ? session.hasMigrated() && hasArchived(sender, number)
                : sender.mayBeResending()
                        && ArchiveDeduplicationTable.containsOnStream(tables, sender.sequenceId(), number);
    }

    private boolean hasArchived(ConnectedPeer sender, int number) {
        return ArchiveDeduplicationTable.contains(
                tables, sender.address(), sender.id(), ArchiveDeduplicationTable.ACCOUNTS, number);
    }

    /**
     * Commits a message again that only its sender archives. It has been delivered, so it can no longer be refused. Runs on
     * the sender's event loop, where the result completes too.
     */
    private CompletionStage<Void> retry(Supplier<Change> change, ConnectedPeer sender, Throwable failure, int retries) {
        if (retries == 0 || sender.willResend() || CommitFailureStanzaErrors.isStateFull(failure)) {
            return CompletableFuture.failedFuture(failure);
        }
        return OptimisticUpdate.commit(
                        next -> sender.commit(tables, next).thenApplyAsync(outcome -> outcome, sender::onLoop),
                        () -> new OptimisticUpdate.Plan<>(change.get(), true),
                        () -> new IllegalStateException("the sender's sequence number keeps changing"))
                .thenAccept(done -> {})
                .exceptionallyComposeAsync(again -> retry(change, sender, again, retries - 1), sender::onLoop);
    }

    /** Returns the archive ID of a message that may be one of several copies for an account's devices, and otherwise null. */
    private @Nullable String idOfCopy(Message message) {
        return message.to() instanceof FullJid to
                        && services.cluster()
                                        .directory()
                                        .bindings(to.bareJid().toString())
                                        .size()
                                > 1
                ? copyIds.idOf(message, to)
                : null;
    }

    private boolean hasSessionFor(Message message, BareJid account) {
        return RouteHooks.hasRecipient(message, services.cluster().directory().bindings(account.toString()));
    }

    /**
     * Builds the store operations that archive a message for its sender and its recipient.
     *
     * @param recipientId the ID under which the recipient's archive must store the message, because an offline copy or a
     *     copy for another device carries it too. If null, the store chooses the ID.
     */
    private StoreWrite write(
            Message message,
            ArchivedMessageRoutingInfo notice,
            @Nullable BareJid author,
            @Nullable BareJid recipient,
            @Nullable String recipientId) {
        StoreWrite write = services.store().write().notice(ArchivedMessageRoutingInfo.TOPIC, notice.encode());
        byte[] payload = ArchivePayload.encode(message);
        List<ArchiveEntry> entries = new ArrayList<>(2);
        if (recipient != null) {
            ArchiveEntry entry = new ArchiveEntry(
                    ArchiveIdentifier.messagesOf(recipient.toString()), String.valueOf(message.from()));
            if (recipientId == null) {
                entries.add(entry);
            } else {
                write.importRecord(entry, recipientId, Long.MAX_VALUE, payload);
            }
        }
        if (author != null && !author.equals(recipient)) {
            entries.add(
                    new ArchiveEntry(ArchiveIdentifier.messagesOf(author.toString()), String.valueOf(message.to())));
        }
        return entries.isEmpty() ? write : write.append(entries, payload);
    }

    private CompletionStage<Tables.Outcome> commit(
            Change change, ConnectedPeer sender, @Nullable Runnable afterCommit) {
        CompletionStage<Tables.Outcome> written;
        try {
            written = sender.commit(tables, change);
        } catch (IllegalArgumentException tooLarge) {
            written = CompletableFuture.failedFuture(tooLarge);
        }
        if (afterCommit != null) {
            written = written.whenComplete((outcome, failed) -> afterCommit.run());
        }
        return written.thenCompose(outcome -> {
            CompletionStage<?> copy = lateCopies.isEmpty() ? null : lateCopies.get(outcome.index());
            return copy == null ? CompletableFuture.completedFuture(outcome) : copy.handle((done, failed) -> outcome);
        });
    }

    /**
     * Stores an offline copy of an archived message, in a separate commit. This is needed if no session of the
     * recipient could receive the message when its log entry was applied. The sender's stanza is not acknowledged until
     * the copy's commit has finished. Runs on the thread that applies the log.
     */
    void addOfflineCopy(long index, BareJid account, Message message) {
        ArchivedOfflineMessageSink copies = storedMessages.offlineCopies();
        if (copies != null) {
            CompletionStage<?> added = copies.add(account, message);
            lateCopies.put(index, added);
            added.whenComplete((done, failed) -> lateCopies.remove(index));
        }
    }

    /**
     * Deletes the archived and offline messages of an account that no longer exists. Messages that were in flight
     * during the account's deletion are stored after it, and a new account with the same name must not see them.
     */
    void deleteOrphans(BareJid account) {
        cleanup.watch(services.store().write().deleteOwner(account.toString()).commit());
        ArchivedOfflineMessageSink copies = storedMessages.offlineCopies();
        if (copies != null) {
            copies.discard(account, (id, time) -> true);
        }
    }

    @Override
    public void close() {
        endedSenders.close();
    }
}
