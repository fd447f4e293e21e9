package org.trestle.feature.pubsub.store;

import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.budget.LimitedResource;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.protocol.jid.Jid;
import org.trestle.store.StoreRequester;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.feature.PrincipalTaskQueue;
import org.trestle.xmpp.session.UserSession;

/** Runs the pubsub work that clients and remote entities cause, in the {@link PrincipalTaskQueue} of pubsub. Thread-safe. */
public final class PubSubScheduler {
    public static final LimitedResource PUBSUB_REQUESTS = LimitedResource.bytes(
                    "pubsub-requests",
                    "PEP, vCard and publish-subscribe requests that await the store",
                    "check the disks of the nodes, or " + LimitedResource.MORE_HEAP)
            .withHeap(4, 3);

    private static final Logger LOG = LoggerFactory.getLogger(PubSubScheduler.class);

    private final FeatureServices services;
    private final PrincipalTaskQueue queue;

    public PubSubScheduler(FeatureServices services) {
        this.services = services;
        this.queue = new PrincipalTaskQueue(
                new ResourceBudget(PUBSUB_REQUESTS, PUBSUB_REQUESTS.heapBytes(), services.registry()),
                services.timers()::nanos);
    }

    /** Returns the session with this address if it is on this node. */
    public @Nullable UserSession localSession(Jid address) {
        return services.localSession(address) instanceof UserSession session ? session : null;
    }

    /** Returns the requester of a peer's request. A request that only reads is abandoned when its session closes. */
    public StoreRequester requester(Jid peer, boolean onlyReads) {
        UserSession session = onlyReads ? localSession(peer) : null;
        return session == null
                ? StoreRequester.of(services.principalOf(peer))
                : new StoreRequester(session.principal(), session::isClosed);
    }

    /**
     * Runs a task in the requester's turn. The task starts on the caller's event loop, and receives that loop as its
     * argument.
     *
     * @param requestBytes the size of the stanza that the task holds
     */
    public <T> CompletionStage<T> submit(
            StoreRequester requester, int requestBytes, Function<Executor, CompletionStage<T>> task) {
        Executor loop = services.cluster().bus().loop();
        return queue.submit(requester, requestBytes, loop, () -> task.apply(loop));
    }

    /**
     * Submits a task whose failure is only logged, because there is no requester to report it to. A failed task is not
     * retried here; the peer's next presence triggers it again.
     */
    public void background(Jid peer, Function<Executor, CompletionStage<?>> task) {
        submit(requester(peer, false), 0, loop -> task.apply(loop).thenAccept(result -> {}))
                .whenComplete((done, failure) -> {
                    if (failure != null) {
                        LOG.debug("could not update the PEP notifications of {}: {}", peer, failure.toString());
                    }
                });
    }
}
