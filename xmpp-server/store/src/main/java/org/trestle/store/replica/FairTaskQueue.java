package org.trestle.store.replica;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.PrincipalClass;

/**
 * The tasks that wait for the store's thread. Each class of principal gets an equal share of the thread's time. Within a
 * class, the payers take turns, and the tasks of one payer stay in order. Not thread-safe.
 */
final class FairTaskQueue<T> {
    private final int capacity;
    private final Map<PrincipalClass, Lane<T>> lanes = new EnumMap<>(PrincipalClass.class);

    /** The {@link Lane#servedNanos} of the class that was served last. An idle class cannot save up time beyond it. */
    private long virtualNanos;

    private int size;

    /** The tasks of one class. */
    private static final class Lane<T> {
        /** The payer whose turn is next comes first. */
        final Map<String, Deque<T>> byPayer = new LinkedHashMap<>();

        long servedNanos;
        int size;
    }

    FairTaskQueue(int capacity) {
        this.capacity = capacity;
    }

    /** Returns whether there is room for another task. A payer may hold as many tasks as there is room left. */
    boolean admits(Principal principal) {
        Lane<T> lane = lane(principal);
        long free = Math.min(
                principal.priority().shareOf(capacity) - size, principal.type().totalOf(capacity) - lane.size);
        Deque<T> own = lane.byPayer.get(payer(principal));
        return free > (own == null || principal.type() == PrincipalClass.COMPONENT ? 0 : own.size());
    }

    void add(Principal principal, T task) {
        tasksOf(principal).addLast(task);
    }

    /** Puts back a task that could not run yet, ahead of the other tasks of its payer. */
    void addFirst(Principal principal, T task) {
        tasksOf(principal).addFirst(task);
    }

    private Deque<T> tasksOf(Principal principal) {
        Lane<T> lane = lane(principal);
        lane.servedNanos = Math.max(lane.servedNanos, virtualNanos);
        lane.size++;
        size++;
        return lane.byPayer.computeIfAbsent(payer(principal), absent -> new ArrayDeque<>(2));
    }

    /** Removes and returns the task whose turn it is, or returns null if there is none. */
    @Nullable
    T poll() {
        Lane<T> next = null;
        for (Lane<T> lane : lanes.values()) {
            if (lane.size > 0 && (next == null || lane.servedNanos < next.servedNanos)) {
                next = lane;
            }
        }
        if (next == null) {
            return null;
        }
        virtualNanos = next.servedNanos;
        next.size--;
        size--;
        String payer = next.byPayer.keySet().iterator().next();
        Deque<T> tasks = Objects.requireNonNull(next.byPayer.remove(payer));
        T task = tasks.remove();
        if (!tasks.isEmpty()) {
            next.byPayer.put(payer, tasks);
        }
        return task;
    }

    /** Charges the time that a task has taken to the class of its principal. */
    void served(Principal principal, long nanos) {
        lane(principal).servedNanos += nanos;
    }

    List<T> drain() {
        List<T> all = new ArrayList<>(size);
        for (T task = poll(); task != null; task = poll()) {
            all.add(task);
        }
        return all;
    }

    int size() {
        return size;
    }

    boolean isEmpty() {
        return size == 0;
    }

    private Lane<T> lane(Principal principal) {
        return lanes.computeIfAbsent(principal.type(), absent -> new Lane<>());
    }

    private static String payer(Principal principal) {
        return principal.payers().get(0);
    }
}
