package org.trestle.feature.mam;

import io.micrometer.core.instrument.Counter;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.NodeId;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.store.ArchiveEntry;
import org.trestle.store.CommittedStoreOperation;
import org.trestle.store.StoreListener;
import org.trestle.store.StoreOperation;
import org.trestle.xmpp.archive.ArchiveIds;
import org.trestle.xmpp.archive.ArchivePayload;
import org.trestle.xmpp.endpoint.ConnectedPeer;
import org.trestle.xmpp.feature.ArchivedOfflineMessageSink;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.route.CommittedMessage;
import org.trestle.xmpp.route.RouteHooks;
import org.trestle.xmpp.session.UserSession;
import org.trestle.xmpp.stream.StreamError;

/** Passes each archived message from the log to the router. It runs on the apply thread of every node. */
final class ArchivedMessageListener implements StoreListener {
    private static final StreamError SKIPPED = StreamError.of(
            StreamError.Condition.RESET,
            "this node fell behind and skipped messages; log in again and read the archive");

    private final FeatureContext context;
    private final AccountArchiveStore store;
    private final Counter archived;

    ArchivedMessageListener(FeatureContext context, AccountArchiveStore store) {
        this.context = context;
        this.store = store;
        this.archived = context.services().registry().counter("xmpp.archive.messages");
    }

    @Override
    public void applied(long index, List<CommittedStoreOperation> operations) {
        if (operations.size() < 2
                || !(operations.get(0).operation() instanceof StoreOperation.Notice first)
                || !first.topic().equals(ArchivedMessageRoutingInfo.TOPIC)) {
            return;
        }
        ArchivedMessageRoutingInfo notice = ArchivedMessageRoutingInfo.decode(first.payload());
        StoreOperation record = operations.get(1).operation();
        Message message = ArchivePayload.decodeNew(
                record instanceof StoreOperation.Import imported
                        ? imported.payload()
                        : ((StoreOperation.Append) record).payload());
        AppliedMessage applied =
                new AppliedMessage(index, message, notice, store.isOwn(notice), operations, context.route());
        boolean received = context.route().routeFromLog(applied);
        if (applied.isSubmittedHere()) {
            complete(applied, received);
        } else if (!received) {
            expectOfflineCopy(applied);
        }
    }

    /**
     * Ends the sessions that may have missed archived messages because this node installed a snapshot instead of
     * applying the messages' log entries. The clients then log in again and read the archive. Without this, a client
     * would receive newer messages, continue its archive sync from their IDs, and never fetch the missed ones.
     */
    @Override
    public void skipped() {
        for (ConnectedPeer endpoint : context.services().endpoints().all()) {
            if (endpoint instanceof UserSession session) {
                session.runLater(() -> {
                    if (isServedHere(session)
                            && context.storedMessages()
                                    .hasArchive(session.address().bareJid())) {
                        session.close(SKIPPED);
                    }
                });
            }
        }
    }

    /**
     * Returns whether this node still hosts the session. A session that has failed over received the skipped messages
     * on another node, and must not be ended.
     */
    private boolean isServedHere(UserSession session) {
        Cluster cluster = context.services().cluster();
        FullJid jid = session.address();
        Binding binding = cluster.directory().binding(jid.bareJid().toString(), jid.resource());
        return binding != null
                && binding.session().equals(session.id())
                && binding.node().equals(cluster.self())
                && !binding.waiting()
                && !session.isSuperseded();
    }

    /**
     * Performs the follow-up work for an archived message: removes the data of accounts that were deleted in the
     * meantime, stores an offline copy if no session received the message, and notifies the listeners. Only the node
     * that submitted the message calls this, so the work is done once.
     */
    private void complete(AppliedMessage applied, boolean received) {
        archived.increment();
        if (applied.notice.sender()) {
            deleteIfOrphaned(accountOf(applied.message.from()));
        }
        BareJid recipient = applied.recipient();
        if (recipient == null || deleteIfOrphaned(recipient)) {
            return;
        }
        if (!received) {
            store.addOfflineCopy(applied.index, recipient, applied.withArchiveId(recipient));
        }
        context.storedMessages().stored(recipient, applied.message, !received || applied.isStoredOffline());
    }

    private void expectOfflineCopy(AppliedMessage applied) {
        ArchivedOfflineMessageSink copies = context.storedMessages().offlineCopies();
        BareJid recipient = applied.recipient();
        NodeId submitter = applied.submitter();
        if (copies != null && recipient != null && submitter != null) {
            copies.expect(submitter, recipient, applied.withArchiveId(recipient));
        }
    }

    private boolean deleteIfOrphaned(@Nullable BareJid account) {
        if (account == null || context.services().accounts().exists(account.toString())) {
            return false;
        }
        store.deleteOrphans(account);
        return true;
    }

    private static @Nullable BareJid accountOf(@Nullable Jid address) {
        return address != null && address.bare() instanceof BareJid account ? account : null;
    }

    private record AppliedMessage(
            long index,
            Message message,
            ArchivedMessageRoutingInfo notice,
            boolean isSubmittedHere,
            List<CommittedStoreOperation> operations,
            RouteHooks hooks)
            implements CommittedMessage {

        @Override
        public Priority senderPriority() {
            return notice.priority();
        }

        @Override
        public @Nullable BareJid recipient() {
            return notice.recipient() ? accountOf(message.to()) : null;
        }

        @Override
        public @Nullable NodeId submitter() {
            return notice.node();
        }

        @Override
        public boolean hasSentCarbons() {
            return notice.sentCarbons();
        }

        @Override
        public boolean isStoredOffline() {
            return notice.storedOffline();
        }

        @Override
        public Message withArchiveId(BareJid account) {
            // Sanitize the message again for any account other than the recipient, because the router has sanitized it
            // only for the recipient.
            Message clean = account.equals(recipient()) ? message : hooks.sanitized(message, account);
            String id = idIn(account.toString());
            return id == null ? clean : ArchiveIds.stamped(clean, account, id);
        }

        private @Nullable String idIn(String owner) {
            for (CommittedStoreOperation applied : operations) {
                if (applied.operation() instanceof StoreOperation.Import imported
                        && imported.entry().archive().owner().equals(owner)) {
                    return imported.id();
                }
                if (applied.operation() instanceof StoreOperation.Append append) {
                    for (ArchiveEntry entry : append.entries()) {
                        if (entry.archive().owner().equals(owner)) {
                            return applied.id(entry.archive());
                        }
                    }
                }
            }
            return null;
        }
    }
}
