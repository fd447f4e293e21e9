package org.trestle.feature.mam;

import io.micrometer.core.instrument.Counter;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Principal;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaErrorException;
import org.trestle.protocol.xml.Element;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.ArchiveQuery;
import org.trestle.store.ArchiveRecord;
import org.trestle.store.StoreReader;
import org.trestle.store.StoreRequester;
import org.trestle.xmpp.archive.ArchivePayload;
import org.trestle.xmpp.archive.ArchiveRequest;
import org.trestle.xmpp.archive.ArchiveResults;
import org.trestle.xmpp.feature.AccountTaskQueue;
import org.trestle.xmpp.feature.AccountsOnlyIqHandler;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.feature.IqHandler;
import org.trestle.xmpp.feature.IqRequest;
import org.trestle.xmpp.feature.MessageStorageHooks;
import org.trestle.xmpp.policy.CommitFailureStanzaErrors;
import org.trestle.xmpp.session.UserSession;

/**
 * Answers an account's requests for its archive and its archiving preferences. Each node runs one archive query per
 * account at a time. If a client has many queries waiting, the node pauses reading from its connection.
 */
final class ArchiveRequestHandler implements MessageStorageHooks.Archives {
    /** Handles a request from a session whose account has an archive. */
    interface SessionHandler {
        void handle(IqRequest request, UserSession session) throws StanzaErrorException;
    }

    private final FeatureServices services;
    private final OfflineCopyCleaner offlineCopies;
    private final ArchivePolicy policy;
    private final ArchivePreferenceStore preferences;
    private final AccountTaskQueue reads = new AccountTaskQueue();
    private final Counter queries;

    ArchiveRequestHandler(FeatureContext context, ArchivePolicy policy, ArchivePreferenceStore preferences) {
        this.services = context.services();
        this.offlineCopies = new OfflineCopyCleaner(services.store(), context.storedMessages());
        this.policy = policy;
        this.preferences = preferences;
        this.queries = services.registry().counter("xmpp.archive.queries");
    }

    /** Wraps a handler, and refuses the requests of accounts that have no archive. */
    IqHandler forOwner(SessionHandler handler) {
        return request -> {
            UserSession session = sessionOf(request);
            if (!policy.isEnabled() || session == null) {
                request.refuse(StanzaError.of(StanzaError.Condition.SERVICE_UNAVAILABLE));
            } else if (!policy.hasArchive(session.address().bareJid())) {
                request.refuse(services.reported(request.iq(), AccountsOnlyIqHandler.REFUSAL));
            } else {
                try {
                    handler.handle(request, session);
                } catch (StanzaErrorException refused) {
                    request.refuse(refused.error());
                }
            }
        };
    }

    private @Nullable UserSession sessionOf(IqRequest request) {
        return request.iq().from() instanceof FullJid jid && services.localSession(jid) instanceof UserSession session
                ? session
                : null;
    }

    void query(IqRequest request, UserSession session) throws StanzaErrorException {
        BareJid account = session.address().bareJid();
        ArchiveRequest parsed =
                ArchiveRequest.parse(request.element(), ArchiveIdentifier.messagesOf(account.toString()));
        ArchiveQuery query = parsed.query();
        queries.increment();
        boolean catchUp = parsed.index() == 0 && isCatchUp(query);
        // A client that catches up from its archive sends its initial presence without waiting for the results. Pause
        // the offline delivery until the copies have been deleted, so that the client does not receive messages twice.
        Runnable resumeDelivery = catchUp ? offlineCopies.pauseDelivery(account) : () -> {};
        read(
                        request,
                        session,
                        store -> parsed.read(store).thenCompose(page -> {
                            CompletionStage<Void> discarded = catchUp
                                    ? offlineCopies.discardSince(account, Instant.ofEpochMilli(query.start()))
                                    : CompletableFuture.completedFuture(null);
                            return discarded
                                    .thenCompose(done -> offlineCopies.discardPage(account, page))
                                    .thenApply(done -> ArchiveResults.of(
                                            request.iq(), parsed, page, ArchiveRequestHandler::decode));
                        }))
                .whenComplete((answered, failed) -> resumeDelivery.run());
    }

    /** Returns whether the client is reading all conversations from some point up to the present. */
    private static boolean isCatchUp(ArchiveQuery query) {
        return query.max() > 0
                && !query.fromEnd()
                && query.peer() == null
                && query.end() == Long.MAX_VALUE
                && query.beforeId() == null
                && query.ids().isEmpty();
    }

    /**
     * Decodes an archived message. Returns null if this release cannot read the record, so that one such record does
     * not make the whole query fail.
     */
    private static @Nullable Message decode(ArchiveRecord record) {
        try {
            return ArchivePayload.decode(record.payload());
        } catch (IllegalArgumentException unreadable) {
            return null;
        }
    }

    void metadata(IqRequest request, UserSession session) {
        read(
                request,
                session,
                store -> ArchiveResults.metadata(
                                store,
                                ArchiveIdentifier.messagesOf(
                                        session.address().bareJid().toString()))
                        .thenApply(metadata -> List.of(request.iq().result(metadata))));
    }

    /**
     * Runs an archive read after the account's earlier reads have finished, and sends the resulting stanzas to the
     * session. The last of these stanzas is the IQ result.
     *
     * @return a stage that completes when the read has ended, successfully or not
     */
    private CompletionStage<Void> read(
            IqRequest request, UserSession session, Function<StoreReader, CompletionStage<List<Stanza>>> read) {
        CompletionStage<Void> answered = reads.submit(session.address().bareJid(), session.loop(), () -> {
            CompletableFuture<Void> sent = new CompletableFuture<>();
            if (session.isClosed()) {
                request.refuse(StanzaError.of(StanzaError.Condition.SERVICE_UNAVAILABLE));
                return CompletableFuture.completedFuture(null);
            }
            services.store()
                    .readFor(new StoreRequester(session.principal(), session::isClosed), read)
                    .whenComplete((stanzas, failed) -> session.runLater(() -> {
                        sent.complete(null);
                        if (failed == null) {
                            send(request, session, stanzas);
                        } else {
                            request.refuse(ArchiveResults.error(failed));
                        }
                    }));
            return sent;
        });
        session.deferAckUntil(answered);
        if (request.iq().type() == Iq.Type.GET) {
            session.pending(request.iq(), answered); // Count only a get as pending; IqDispatcher counts each set.
        }
        return answered;
    }

    private static void send(IqRequest request, UserSession session, List<Stanza> stanzas) {
        for (Stanza result : stanzas.subList(0, stanzas.size() - 1)) {
            // Mark each result as a copy, so that it is not rerouted to another resource if the session ends before
            // receiving it.
            session.deliverWithoutRerouting(result);
        }
        request.reply().accept(stanzas.getLast());
    }

    void getPreferences(IqRequest request, UserSession session) {
        request.answer(preferences.of(session.address().bareJid()).element());
    }

    void setPreferences(IqRequest request, UserSession session) throws StanzaErrorException {
        ArchivePreferences wanted = ArchivePreferences.parse(request.element());
        session.deferAckUntil(preferences
                .put(session.address().bareJid(), wanted, session)
                .whenComplete((done, failed) -> {
                    if (failed == null) {
                        request.answer(wanted.element());
                    } else {
                        request.refuse(CommitFailureStanzaErrors.error(
                                failed, "the cluster did not commit the preferences; try again"));
                    }
                }));
    }

    @Override
    public boolean hasArchive(BareJid account) {
        return policy.hasArchive(account);
    }

    @Override
    public CompletionStage<Element> metadata(BareJid account) {
        return services.store()
                .readFor(
                        StoreRequester.of(Principal.account(account.toString())),
                        store -> ArchiveResults.metadata(store, ArchiveIdentifier.messagesOf(account.toString())));
    }

    @Override
    public CompletionStage<Void> discardOfflineCopies(BareJid account) {
        return offlineCopies.discardSince(account, Instant.EPOCH);
    }
}
