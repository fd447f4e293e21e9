package org.trestle.runtime.console;

import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A value that is built at its first use. Java generates a class for each lambda that it evaluates, so declarations with many
 * lambdas cost start time and memory even if nobody uses them.
 *
 * <p>Thread-safe, and never waits for another thread. The factory must have no side effects, because concurrent first callers
 * each run it. They all receive the same result. If the factory throws, the next caller runs it again.
 */
public final class Lazy<T> implements Supplier<T> {
    private final Supplier<T> factory;
    private final AtomicReference<@Nullable T> value = new AtomicReference<>();

    public Lazy(Supplier<T> factory) {
        this.factory = factory;
    }

    @Override
    public T get() {
        if (value.get() == null) {
            value.compareAndSet(null, factory.get());
        }
        return Objects.requireNonNull(value.get());
    }
}
