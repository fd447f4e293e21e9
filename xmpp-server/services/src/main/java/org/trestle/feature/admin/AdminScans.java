package org.trestle.feature.admin;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.trestle.base.budget.BoundedExecutors;

/** Runs the scans of all accounts or sessions that administrators request, outside the event loops. */
final class AdminScans {
    private static final Executor THREAD = BoundedExecutors.create("admin-scans", 1, 256);

    private AdminScans() {}

    static <T> CompletableFuture<T> run(Supplier<T> scan) {
        return BoundedExecutors.supply(THREAD, scan);
    }
}
