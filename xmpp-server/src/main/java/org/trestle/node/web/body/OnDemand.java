package org.trestle.node.web.body;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/** A document that most nodes are never asked for: made at the first request, on a thread of its own, and kept. Any thread. */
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
