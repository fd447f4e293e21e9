package org.trestle.cluster.state;

import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.api.ListenerRegistration;

/**
 * The listeners for one kind of change. A listener that throws is logged once, stays registered, and does not affect
 * the others.
 */
final class ChangeListenerList<L> {
    private static final Logger log = LoggerFactory.getLogger(ChangeListenerList.class);

    private static final class Entry<L> {
        private final L listener;
        private boolean failed;

        Entry(L listener) {
            this.listener = listener;
        }
    }

    private final CopyOnWriteArrayList<Entry<L>> entries = new CopyOnWriteArrayList<>();

    ListenerRegistration add(L listener) {
        Entry<L> entry = new Entry<>(listener);
        entries.add(entry);
        return () -> entries.remove(entry);
    }

    boolean isEmpty() {
        return entries.isEmpty();
    }

    /** Calls every listener. Must be called on the apply thread. */
    void notifyEach(Consumer<L> event) {
        for (Entry<L> entry : entries) {
            try {
                event.accept(entry.listener);
            } catch (RuntimeException failure) {
                if (!entry.failed) {
                    entry.failed = true;
                    log.error("listener={} failed; its later failures are not logged", entry.listener, failure);
                }
            }
        }
    }
}
