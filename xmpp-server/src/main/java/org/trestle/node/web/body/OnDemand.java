package org.trestle.node.web.body;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/** A rarely requested document that is built on a separate thread at the first request and then cached. Thread-safe. */
public final class OnDemand<T> {
    private final Supplier<T> make;
    private final CompletableFuture<T> made = new CompletableFuture<>();
    private final AtomicBoolean asked = new AtomicBoolean();

    public OnDemand(Supplier<T> make) {
        this.make = make;
    }

    public CompletionStage<T> get() {
        if (asked.compareAndSet(false, true)) {
            made.completeAsync(make, task -> new Thread(task, "web-document").start());
        }
        return made;
    }
}
