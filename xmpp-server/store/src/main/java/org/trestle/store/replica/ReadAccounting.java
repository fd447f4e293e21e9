package org.trestle.store.replica;

import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.trestle.base.budget.BudgetShares;
import org.trestle.base.budget.KeyedRateLimiter;
import org.trestle.base.budget.LimitedRate;
import org.trestle.base.budget.LimitedResource;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.RateLimit;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.base.time.Retry;
import org.trestle.base.time.Timers;
import org.trestle.store.ArchivePage;
import org.trestle.store.ArchiveQuery;
import org.trestle.store.KeyValueQuery;
import org.trestle.store.KeyValueQueryResult;
import org.trestle.store.Store;
import org.trestle.store.StoreException;
import org.trestle.store.StoreReader;
import org.trestle.store.StoreRequester;

/** Charges reads to their principals by the data that they load: as memory that they hold, and as a rate. Thread-safe. */
public final class ReadAccounting {
    public static final LimitedResource STORE_READS = LimitedResource.bytes(
                    "store-reads", "data that requests have loaded from the store", LimitedResource.MORE_HEAP)
            .withHeap(6, 3);
    public static final LimitedRate STORE_READ_BYTES = new LimitedRate(
            "store-read-bytes",
            new RateLimit(16L << 20, Duration.ofSeconds(2)),
            "Data that the requests of a principal load from the store; a read counts as at least 4 KiB. For free identities, the rest of a read counts 16 times, and each class may load four times as much.",
            "The principal's next read waits. A request of a free identity that has waited for 10 s gets `resource-constraint`.");

    private static final int MIN_READ_BYTES = 4 << 10;
    private static final int RECORD_OVERHEAD_BYTES = 128;

    /**
     * How often the data beyond {@link #MIN_READ_BYTES} counts for a principal with free identities. Every node grants
     * the rate, and a reply is parsed, serialized, replicated and encrypted. At an account's rate, one remote domain or
     * one join link could keep the processors of a small cluster busy.
     */
    private static final int FREE_IDENTITY_WEIGHT = 16;

    private static final int CLASS_TOTAL_FACTOR = 4;

    /** A read that must wait this long counts as a refusal. Shorter pauses are ordinary backpressure. */
    private static final Duration ALARMING_DELAY = Duration.ofSeconds(1);

    private final ReplicatedStore store;
    private final Timers timers;
    private final BudgetShares memory;
    private final KeyedRateLimiter rate;

    ReadAccounting(ReplicatedStore store, Timers timers, MeterRegistry registry) {
        this.store = store;
        this.timers = timers;
        this.memory = new ResourceBudget(STORE_READS, STORE_READS.heapBytes(), registry).perPrincipal();
        this.rate = new KeyedRateLimiter(STORE_READ_BYTES, timers::nanos)
                .withClassTotal(STORE_READ_BYTES.limit().times(CLASS_TOTAL_FACTOR));
    }

    /** Implements {@link Store#readFor}. */
    <T> CompletionStage<T> run(StoreRequester requester, Function<StoreReader, CompletionStage<T>> request) {
        if (requester.principal().equals(Principal.SERVER)) {
            return request.apply(store);
        }
        ChargedReader reader = new ChargedReader(requester);
        try {
            return request.apply(reader).whenComplete((result, failure) -> reader.close());
        } catch (RuntimeException failure) {
            reader.close();
            throw failure;
        }
    }

    /** The reads of one request. */
    private final class ChargedReader implements StoreReader {
        private final StoreRequester requester;
        private final Principal principal;
        private final Object lock = new Object();
        private long recordBytes;
        private long pageBytes;
        private boolean closed;

        ChargedReader(StoreRequester requester) {
            this.requester = requester;
            this.principal = requester.principal();
        }

        @Override
        public CompletionStage<ArchivePage> query(ArchiveQuery query) {
            return whenDue(() -> store.query(requester, query)).thenApply(page -> {
                loaded(
                        page.records().stream()
                                .mapToLong(record -> RECORD_OVERHEAD_BYTES + (long) record.payload().length)
                                .sum(),
                        true);
                return page;
            });
        }

        @Override
        public CompletionStage<KeyValueQueryResult> read(KeyValueQuery query) {
            return whenDue(() -> store.read(requester, query)).thenApply(page -> {
                loaded(
                        page.records().stream()
                                .mapToLong(record -> RECORD_OVERHEAD_BYTES
                                        + (long) record.key().length()
                                        + (query.values() ? record.size() : 0))
                                .sum(),
                        false);
                return page;
            });
        }

        /** Starts a read once the principal has paid for its earlier reads. */
        private <T> CompletionStage<T> whenDue(Supplier<CompletionStage<T>> read) {
            long delay = rate.delayNanos(principal);
            rate.charge(principal, MIN_READ_BYTES);
            if (delay == 0) {
                return read.get();
            }
            if (delay >= ALARMING_DELAY.toNanos()) {
                STORE_READ_BYTES.recordRefusal();
            }
            return Retry.pause(timers, Duration.ofNanos(delay)).thenCompose(now -> read.get());
        }

        private void loaded(long bytes, boolean isArchivePage) {
            int weight = principal.type().hasFreeIdentities() ? FREE_IDENTITY_WEIGHT : 1;
            rate.charge(principal, weight * Math.max(0, bytes - MIN_READ_BYTES));
            synchronized (lock) {
                if (closed) {
                    return;
                }
                if (isArchivePage) {
                    memory.release(principal, pageBytes);
                    pageBytes = 0;
                }
                if (!memory.tryAcquire(principal, bytes)) {
                    throw new StoreException(
                            StoreException.Reason.UNAVAILABLE,
                            "your requests load more data than the server can hold now; ask for less, or try again later");
                }
                if (isArchivePage) {
                    pageBytes = bytes;
                } else {
                    recordBytes += bytes;
                }
            }
        }

        void close() {
            synchronized (lock) {
                closed = true;
                memory.release(principal, recordBytes + pageBytes);
            }
        }
    }
}
