package org.trestle.feature.pubsub.store;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ReadSet;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.task.OptimisticUpdate;
import org.trestle.feature.pubsub.model.PubSubEvent;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.stanza.StanzaErrorException;
import org.trestle.store.KeyValueQuery;
import org.trestle.store.Store;
import org.trestle.store.StoreReader;
import org.trestle.store.StoreRequester;
import org.trestle.store.StoreWrite;
import org.trestle.xmpp.endpoint.ConnectedPeer;

/**
 * Runs {@linkplain AccountPubSubTransaction transactions} on the stored pubsub data of accounts. A transaction commits as one
 * conditional log command, and is retried if another cluster node has changed the same data first. It is also
 * retried if the data changes between two of its reads. Thread-safe.
 */
public final class PubSubStore {

    /** The result of a transaction that has been committed, and the events to send. */
    public record Committed<T>(T result, List<PubSubEvent> events) {}

    private final Store store;
    private final Tables tables;
    private final Timers timers;
    private final PubSubIndexStore index;

    public PubSubStore(Cluster cluster, Store store, Timers timers) {
        this.store = store;
        this.tables = cluster.tables();
        this.timers = timers;
        this.index = new PubSubIndexStore(cluster);
    }

    SharedNodeKeeper keeper(Executor executor) {
        return new SharedNodeKeeper(tables, store, index, executor);
    }

    public PubSubIndexStore index() {
        return index;
    }

    /**
     * Runs a transaction. If it writes, the result completes only when every reachable cluster node has applied the
     * change, so that a client that learns of the change can read it on any node.
     *
     * @param sender the session on whose behalf the change is committed, or null
     * @param executor runs the work and completes the result
     * @return a stage that fails with the work's {@link StanzaErrorException}, a {@link StoreException}, or the failure
     *     of the commit
     */
    public <T> CompletionStage<Committed<T>> run(
            StoreRequester requester,
            BareJid account,
            @Nullable ConnectedPeer sender,
            Executor executor,
            AccountPubSubTransaction.Work<T> work) {
        // Each attempt discards the records that the previous one has read, so it is charged separately.
        return OptimisticUpdate.retry(
                        number -> store.readFor(
                                requester, reader -> new Execution<>(reader, account, sender, executor, work).start()),
                        Optional::isEmpty,
                        () -> new StanzaErrorException(
                                Condition.RESOURCE_CONSTRAINT,
                                "the account's data is being changed by too many requests at once; try again"))
                .thenApply(Optional::orElseThrow);
    }

    /** Runs a transaction for the server itself or for an operator. */
    public <T> CompletionStage<Committed<T>> run(
            BareJid account, @Nullable ConnectedPeer sender, Executor executor, AccountPubSubTransaction.Work<T> work) {
        return run(StoreRequester.SERVER, account, sender, executor, work);
    }

    /** One attempt of a transaction, with its reads. Its steps run one after another. */
    private final class Execution<T> {
        private final BareJid account;
        private final @Nullable ConnectedPeer sender;
        private final Executor executor;
        private final AccountPubSubTransaction.Work<T> work;
        private final StoreReader reader;
        private final RecordCache cache;

        /** Empty if another transaction has changed the records that this attempt has read. */
        private final CompletableFuture<Optional<Committed<T>>> result = new CompletableFuture<>();

        Execution(
                StoreReader reader,
                BareJid account,
                @Nullable ConnectedPeer sender,
                Executor executor,
                AccountPubSubTransaction.Work<T> work) {
            this.reader = reader;
            this.account = account;
            this.sender = sender;
            this.executor = executor;
            this.work = work;
            this.cache = new RecordCache(account);
        }

        CompletionStage<Optional<Committed<T>>> start() {
            evaluate();
            return result;
        }

        private void evaluate() {
            try {
                AccountPubSubTransaction transaction = new AccountPubSubTransaction(
                        account,
                        cache,
                        new DelegatedAffiliations(tables),
                        timers.now().toEpochMilli());
                ReadSet reads = new ReadSet();
                Committed<T> committed =
                        reads.track(() -> new Committed<>(work.run(transaction), transaction.events()));
                if (transaction.hasWrites()) {
                    commit(transaction, reads, committed);
                } else {
                    result.complete(Optional.of(committed));
                }
            } catch (RecordCache.MissException miss) {
                read(miss.query());
            } catch (StanzaErrorException | RuntimeException failure) {
                result.completeExceptionally(failure);
            }
        }

        private void read(KeyValueQuery query) {
            then(reader.read(query), page -> {
                if (cache.isOutdatedBy(query, page)) {
                    result.complete(Optional.empty());
                    return;
                }
                KeyValueQuery next = cache.add(query, page);
                if (next == null) {
                    evaluate();
                } else {
                    read(next);
                }
            });
        }

        private void commit(AccountPubSubTransaction transaction, ReadSet reads, Committed<T> committed)
                throws StanzaErrorException {
            Change.Builder change = Change.of();
            reads.track(() -> {
                index.addTo(change, transaction);
                return change;
            });
            StoreWrite write = store.write();
            transaction.addTo(write);
            write.addTo(change);
            Change guarded = reads.guard(change.build());
            then(sender == null ? tables.commit(guarded) : sender.commit(tables, guarded), outcome -> {
                if (outcome.applied()) {
                    then(
                            tables.awaitAppliedEverywhere().handle((done, failure) -> Optional.of(committed)),
                            result::complete);
                } else {
                    result.complete(Optional.empty());
                }
            });
        }

        private <V> void then(CompletionStage<V> step, Consumer<V> next) {
            step.whenCompleteAsync(
                            (value, failure) -> {
                                if (failure == null) {
                                    next.accept(value);
                                }
                            },
                            executor)
                    .whenComplete((value, failure) -> {
                        if (failure != null) {
                            result.completeExceptionally(FailureCauses.cause(failure));
                        }
                    });
        }
    }
}
