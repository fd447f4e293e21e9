package org.trestle.xmpp.endpoint;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the stanzas received from one peer whose changes are still being committed to the replicated log. Such a
 * stanza counts as handled only after the commit. If this node fails before the commit, the peer therefore resends the
 * stanza. Confined to the endpoint's event loop.
 */
public final class PendingCommits {

    private static final class Entry {
        final int number;
        boolean done;

        @Nullable
        Runnable callback;

        Entry(int number) {
            this.number = number;
        }
    }

    private final Deque<Entry> entries = new ArrayDeque<>(0);

    /** Tracks the commit of the stanza with this sequence number. {@code loop} runs tasks on the endpoint's event loop. */
    public void add(int number, CompletionStage<?> written, Executor loop) {
        if (written.toCompletableFuture().isDone()) {
            return;
        }
        Entry entry = new Entry(number);
        entries.add(entry);
        written.whenComplete((done, failed) -> loop.execute(() -> {
            entry.done = true;
            if (entries.peek() == entry) {
                settle();
            }
        }));
    }

    private void settle() {
        for (Entry first = entries.peek(); first != null && first.done; first = entries.peek()) {
            entries.remove();
            Runnable callback = first.callback;
            if (callback != null) {
                callback.run();
            }
        }
    }

    /**
     * Returns how many of the {@code received} stanzas count as handled. These are the stanzas before the oldest one
     * whose commit is still pending.
     */
    public int settled(int received) {
        Entry first = entries.peek();
        return first == null ? received : first.number - 1;
    }

    /** Runs {@code task} when all commits that are pending now have succeeded or failed. */
    public void whenSettled(Runnable task) {
        after(entries.peekLast(), task);
    }

    /** Runs {@code task} when the oldest pending commit has succeeded or failed. */
    public void whenOldestSettled(Runnable task) {
        after(entries.peekFirst(), task);
    }

    public boolean isEmpty() {
        return entries.isEmpty();
    }

    private static void after(@Nullable Entry entry, Runnable task) {
        if (entry == null) {
            task.run();
            return;
        }
        Runnable before = entry.callback;
        entry.callback = before == null
                ? task
                : () -> {
                    before.run();
                    task.run();
                };
    }
}
