package org.trestle.xmpp.session;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Stanzas of one peer that are on their way into the log: they count as taken when they are there, so that what a dying node has
 * not written is sent again. Confined to the loop of the session.
 */
public final class UnderWay {

    private static final class Entry {
        final int number;
        boolean done;

        @Nullable
        Runnable then;

        Entry(int number) {
            this.number = number;
        }
    }

    private final Deque<Entry> entries = new ArrayDeque<>(0);

    public void add(int number, CompletionStage<?> written, Endpoint session) {
        if (written.toCompletableFuture().isDone()) {
            return;
        }
        Entry entry = new Entry(number);
        entries.add(entry);
        written.whenComplete((done, failed) -> session.onLoop(() -> {
            entry.done = true;
            if (entries.peek() == entry) {
                settle();
            }
        }));
    }

    private void settle() {
        for (Entry first = entries.peek(); first != null && first.done; first = entries.peek()) {
            entries.remove();
            Runnable then = first.then;
            if (then != null) {
                then.run();
            }
        }
    }

    /** How many of the first {@code taken} stanzas are settled, with all before them. */
    int settled(int taken) {
        Entry first = entries.peek();
        return first == null ? taken : first.number - 1;
    }

    /** Runs {@code task} when all that is under way now is settled. */
    public void whenSettled(Runnable task) {
        Entry last = entries.peekLast();
        if (last == null) {
            task.run();
            return;
        }
        Runnable before = last.then;
        last.then = before == null
                ? task
                : () -> {
                    before.run();
                    task.run();
                };
    }
}
