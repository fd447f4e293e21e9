package org.trestle.feature.pubsub.protocol;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.error.FailureCauses;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.feature.pubsub.bookmarks.LegacyBookmarks;
import org.trestle.feature.pubsub.notify.EventNotifier;
import org.trestle.feature.pubsub.store.AccountPubSubTransaction;
import org.trestle.feature.pubsub.store.PubSubScheduler;
import org.trestle.feature.pubsub.store.PubSubStore;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.stanza.StanzaErrorException;
import org.trestle.protocol.xml.Element;
import org.trestle.store.StoreException;
import org.trestle.store.StoreRequester;
import org.trestle.xmpp.feature.AccountTaskQueue;
import org.trestle.xmpp.feature.IqRequest;
import org.trestle.xmpp.policy.CommitFailureStanzaErrors;
import org.trestle.xmpp.session.UserSession;

/**
 * Answers IQ requests by running a transaction on an account's stored pubsub data, and sends the event notifications
 * for any changes. Runs on the sender's event loop.
 */
public final class PubSubIqTransactionRunner {
    private static final Logger LOG = LoggerFactory.getLogger(PubSubIqTransactionRunner.class);

    private final PubSubStore store;
    private final PubSubScheduler scheduler;
    private final EventNotifier notifier;
    private final Counter answered;
    private final Counter refused;

    /**
     * Serializes this cluster node's writes to each account, so that they do not conflict with each other and their
     * events stay in order.
     */
    private final AccountTaskQueue writes = new AccountTaskQueue();

    public PubSubIqTransactionRunner(
            PubSubStore store, PubSubScheduler scheduler, EventNotifier notifier, MeterRegistry registry) {
        this.store = store;
        this.scheduler = scheduler;
        this.notifier = notifier;
        this.answered = registry.counter("xmpp.pubsub.requests", "outcome", "answered");
        this.refused = registry.counter("xmpp.pubsub.requests", "outcome", "refused");
    }

    /** Returns the sender of a routed request. */
    public static Jid sender(IqRequest request) {
        return Objects.requireNonNull(request.iq().from());
    }

    private StoreRequester requester(IqRequest request) {
        return scheduler.requester(sender(request), request.iq().type() == Iq.Type.GET);
    }

    /** Returns the account to which a request is addressed. */
    public static BareJid addressee(IqRequest request) {
        return (BareJid) Objects.requireNonNull(request.iq().to()).bare();
    }

    /**
     * Runs {@code work} as a transaction on the account to which the request is addressed, and answers the request. The
     * work returns the child element of the IQ result, if there is one.
     */
    public void run(IqRequest request, AccountPubSubTransaction.Work<Optional<Element>> work) {
        submit(request, loop -> transact(request, addressee(request), loop, work));
    }

    /** Runs a task after the sender's earlier requests, and answers the request with its result or failure. */
    void submit(IqRequest request, Function<Executor, CompletionStage<Optional<Element>>> task) {
        UserSession session = scheduler.localSession(sender(request));
        CompletionStage<Optional<Element>> done = scheduler
                .submit(requester(request), request.iq().footprint(), task)
                .whenComplete((result, failure) -> {
                    (failure == null ? answered : refused).increment();
                    if (failure == null) {
                        request.answer(result.stream().toArray(Element[]::new));
                    } else if (session == null || request.iq().type() == Iq.Type.SET || !session.willResend()) {
                        request.refuse(error(FailureCauses.cause(failure)));
                    }
                });
        if (session != null && session.loop().inEventLoop()) {
            session.pending(request.iq(), done);
            session.deferAckUntil(done);
        }
    }

    /**
     * Runs a transaction on an account and sends the resulting events. Must be called from a task that was passed to
     * {@link #submit}.
     */
    <T> CompletionStage<T> transact(
            IqRequest request, BareJid account, Executor loop, AccountPubSubTransaction.Work<T> work) {
        Supplier<CompletionStage<T>> run = () -> {
            UserSession session = scheduler.localSession(sender(request));
            return store.run(requester(request), account, session, loop, transaction -> {
                        T result = work.run(transaction);
                        LegacyBookmarks.notifyIfChanged(transaction);
                        return result;
                    })
                    .thenApply(committed -> {
                        notifier.send(account, sender(request), committed.events());
                        return committed.result();
                    });
        };
        return request.iq().type() == Iq.Type.SET ? writes.submit(account, loop, run) : run.get();
    }

    /** Changes an account's data on behalf of the server, and notifies the account's clients. Thread-safe. */
    public <T> CompletionStage<T> write(BareJid account, Executor loop, AccountPubSubTransaction.Work<T> work) {
        return writes.submit(
                account,
                loop,
                () -> store.run(account, null, loop, transaction -> {
                            T result = work.run(transaction);
                            LegacyBookmarks.notifyIfChanged(transaction);
                            return result;
                        })
                        .thenApply(committed -> {
                            notifier.send(account, account, committed.events());
                            return committed.result();
                        }));
    }

    /**
     * Returns an ID for an item or node that the sender has not named. A request that is sent again after a failover gets
     * the same ID, so it does not create a duplicate. Must be called while the request is being dispatched.
     */
    String generatedId(IqRequest request) {
        UserSession session = scheduler.localSession(sender(request));
        int number = session != null && session.loop().inEventLoop() ? session.sequenceNumber() : 0;
        return session == null || number == 0
                ? UUID.randomUUID().toString()
                : UUID.nameUUIDFromBytes((session.sequenceId() + "/" + number).getBytes(StandardCharsets.UTF_8))
                        .toString();
    }

    private static StanzaError error(Throwable failure) {
        if (failure instanceof StanzaErrorException refusal) {
            return refusal.error();
        }
        if (failure instanceof StoreException refusal) {
            return StanzaError.of(
                    refusal.reason() == StoreException.Reason.QUOTA
                            ? Condition.POLICY_VIOLATION
                            : Condition.RESOURCE_CONSTRAINT,
                    String.valueOf(refusal.getMessage()));
        }
        if (failure instanceof ClusterUnavailableException
                || failure instanceof RejectedExecutionException
                || CommitFailureStanzaErrors.isStateFull(failure)) {
            return CommitFailureStanzaErrors.error(failure, "the cluster did not commit this change; try again");
        }
        LOG.warn("a publish-subscribe request failed because of an internal error", failure);
        return StanzaError.of(Condition.INTERNAL_SERVER_ERROR);
    }
}
