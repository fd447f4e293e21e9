package org.trestle.store.postgres;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.trestle.base.error.FailureCauses;
import org.trestle.store.ArchivePage;
import org.trestle.store.ArchiveQuery;
import org.trestle.store.StoreException;

/**
 * Answers an archive query from the nodes' own stores, without PostgreSQL, when the result cannot include an evicted
 * record.
 */
final class LocalArchiveQueryResolver {
    private LocalArchiveQueryResolver() {}

    /**
     * Tries to answer the query from the nodes' stores. Completes with the page, or with an empty {@code Optional} if
     * PostgreSQL must answer.
     *
     * @param horizon supplies the time before which records may have been evicted ({@link ArchiveEvictionWatermark#time}). It is
     *     called after the records are read, so that it covers any eviction during the read
     */
    static CompletionStage<Optional<ArchivePage>> answer(
            ArchiveQuery query, Function<ArchiveQuery, CompletionStage<ArchivePage>> local, LongSupplier horizon) {
        return local.apply(query)
                .thenCompose(page -> accept(query, page, local, horizon))
                .exceptionallyCompose(failure -> horizon.getAsLong() > 0 && isNotFound(failure)
                        ? CompletableFuture.completedFuture(Optional.empty())
                        : CompletableFuture.failedFuture(failure));
    }

    private static boolean isNotFound(Throwable failure) {
        return FailureCauses.cause(failure) instanceof StoreException refused
                && refused.reason() == StoreException.Reason.NOT_FOUND;
    }

    private static CompletionStage<Optional<ArchivePage>> accept(
            ArchiveQuery query,
            ArchivePage page,
            Function<ArchiveQuery, CompletionStage<ArchivePage>> local,
            LongSupplier horizon) {
        long from = horizon.getAsLong();
        if (query.start() >= from || from == 0 || !query.ids().isEmpty()) {
            return CompletableFuture.completedFuture(Optional.of(page));
        }
        // The query's time range includes records that were evicted to PostgreSQL. The nodes may still have all records
        // of the requested page, but they cannot count the total number of matches.
        Optional<ArchivePage> uncounted = Optional.of(
                        new ArchivePage(page.records(), page.complete(), ArchivePage.NOT_COUNTED))
                .filter(any -> !query.counted());
        if (query.fromEnd()
                && !page.complete()
                && !page.records().isEmpty()
                && page.records().get(0).time() >= from) {
            return CompletableFuture.completedFuture(uncounted);
        }
        String after = query.pageAfter() == null ? query.afterId() : query.pageAfter();
        return after == null || uncounted.isEmpty()
                ? CompletableFuture.completedFuture(Optional.empty())
                : local.apply(ArchiveQuery.of(query.archive())
                                .ids(List.of(after))
                                .build())
                        .thenApply(bound ->
                                uncounted.filter(any -> bound.records().get(0).time() >= from));
    }
}
