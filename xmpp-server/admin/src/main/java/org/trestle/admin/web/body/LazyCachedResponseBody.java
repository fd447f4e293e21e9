package org.trestle.admin.web.body;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/** A rarely requested document that is built on a separate thread at the first request and then cached. Thread-safe. */
public final class LazyCachedResponseBody<T> {
    private final Supplier<T> factory;
    private final CompletableFuture<T> document = new CompletableFuture<>();
    private final AtomicBoolean requested = new AtomicBoolean();

    public LazyCachedResponseBody(Supplier<T> factory) {
        this.factory = factory;
    }

    public CompletionStage<T> get() {
        if (requested.compareAndSet(false, true)) {
            document.completeAsync(factory, task -> new Thread(task, "web-document").start());
        }
        return document;
    }
}
