package org.trestle.xmpp.feature.pubsub.store;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.budget.LimitedResource;
import org.trestle.cluster.budget.NodeMemory;
import org.trestle.cluster.budget.ResourceBudget;
import org.trestle.xmpp.feature.AccountTaskQueue;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.jid.FullJid;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.policy.JidPriorityClassifier;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.stanza.StanzaError.Condition;
import org.trestle.xmpp.stanza.StanzaErrorException;

/**
 * Queues the pubsub work that clients and remote entities cause. The tasks of one bare JID run one at a time. This
 * keeps its requests in order, and shares the store fairly among senders. The memory of waiting tasks is limited per
 * bare JID and in total. Thread-safe.
 */
public final class PerSenderPubSubTaskQueue {
    private static final Logger LOG = LoggerFactory.getLogger(PerSenderPubSubTaskQueue.class);

    private static final int HEAP_PERCENT = 4;

    /**
     * The waiting requests of one bare JID may use at most 1/N of the memory for all waiting requests, where N is this
     * value.
     */
    private static final int PEER_SHARE_DIVISOR = 3;

    private static final int TASK_BYTES = 1024;

    /** A waiting request holds its parsed elements, which occupy about this multiple of its serialized size. */
    private static final int PARSED_FACTOR = 3;

    private final FeatureServices services;
    private final JidPriorityClassifier priorities;
    private final ResourceBudget budget;
    private final Map<Jid, Long> bytesByPeer = new ConcurrentHashMap<>();
    private final AccountTaskQueue queue = new AccountTaskQueue();

    public PerSenderPubSubTaskQueue(FeatureServices services) {
        this.services = services;
        this.priorities = services.priorities();
        this.budget = new ResourceBudget(
                LimitedResource.PUBSUB_REQUESTS, NodeMemory.heapPercent(HEAP_PERCENT), services.registry());
    }

    /** Returns the session with this address if it is on this node. */
    public @Nullable ClientSession localSession(Jid address) {
        Binding binding = address instanceof FullJid full
                ? services.cluster().directory().binding(full.bareJid().toString(), full.resource())
                : null;
        return binding != null && services.endpoints().get(binding.session()) instanceof ClientSession session
                ? session
                : null;
    }

    /**
     * Runs a task after the earlier tasks of the same bare JID. The task starts on the caller's event loop, and
     * receives that loop as its argument.
     *
     * @param requestBytes the size of the stanza that the task holds
     * @return a stage that fails with a {@link StanzaErrorException} if too many tasks are waiting
     */
    public <T> CompletionStage<T> submit(Jid peer, int requestBytes, Function<Executor, CompletionStage<T>> task) {
        Jid key = peer.bare();
        long bytes = TASK_BYTES + (long) requestBytes * PARSED_FACTOR;
        long held = bytesByPeer.merge(key, bytes, Long::sum);
        if ((held > bytes && held > budget.limit() / PEER_SHARE_DIVISOR)
                || !budget.tryAcquire(bytes, priorities.of(peer))) {
            release(key, bytes);
            return CompletableFuture.failedFuture(new StanzaErrorException(
                    Condition.RESOURCE_CONSTRAINT,
                    "too many requests are waiting for the server's storage; try again later"));
        }
        Executor loop = services.cluster().bus().loop();
        return queue.submit(key, loop, () -> task.apply(loop)).whenComplete((result, failure) -> {
            budget.release(bytes);
            release(key, bytes);
        });
    }

    /**
     * Submits a task whose failure is only logged, because there is no requester to report it to. A failed task is not
     * retried here; the peer's next presence triggers it again.
     */
    public void background(Jid peer, Function<Executor, CompletionStage<?>> task) {
        submit(peer, 0, loop -> task.apply(loop).thenAccept(result -> {})).whenComplete((done, failure) -> {
            if (failure != null) {
                LOG.debug("could not update the PEP notifications of {}: {}", peer, failure.toString());
            }
        });
    }

    private void release(Jid key, long bytes) {
        bytesByPeer.computeIfPresent(key, (peer, held) -> held == bytes ? null : held - bytes);
    }
}
