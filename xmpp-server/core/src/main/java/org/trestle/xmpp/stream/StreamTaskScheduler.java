package org.trestle.xmpp.stream;

import io.netty.util.concurrent.Future;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs the tasks and the single timeout of one stream on its event loop. An exception in a task closes only this
 * stream.
 */
final class StreamTaskScheduler {
    private final StreamTransport transport;
    private final Consumer<RuntimeException> failed;
    private @Nullable Future<?> deadline;

    /** @param failed receives the exceptions that tasks throw */
    StreamTaskScheduler(StreamTransport transport, Consumer<RuntimeException> failed) {
        this.transport = transport;
        this.failed = failed;
    }

    /** Runs the task immediately if the caller is on the event loop, and queues it otherwise. */
    void run(Runnable task) {
        if (transport.loop().inEventLoop()) {
            guarded(task);
        } else {
            later(task);
        }
    }

    /** Queues the task behind those that already wait on the event loop. */
    void later(Runnable task) {
        transport.loop().execute(() -> guarded(task));
    }

    private void guarded(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException failure) {
            failed.accept(failure);
        }
    }

    /** Schedules {@code task} as the stream's only timeout, and cancels the previous timeout. */
    void deadline(Duration delay, Runnable task) {
        cancelDeadline();
        deadline = transport.loop().schedule(() -> guarded(task), delay.toMillis(), TimeUnit.MILLISECONDS);
    }

    void cancelDeadline() {
        Future<?> planned = deadline;
        deadline = null;
        if (planned != null) {
            planned.cancel(false);
        }
    }
}
