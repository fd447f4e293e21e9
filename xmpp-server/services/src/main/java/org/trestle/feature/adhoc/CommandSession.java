package org.trestle.feature.adhoc;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.feature.AdHocCommand;
import org.trestle.xmpp.feature.AdHocStep.FormRequest;

/** One execution of a command by one JID. Only the thread that has called {@link #tryAcquire} may execute a step. */
final class CommandSession {
    final String id;
    final Jid requester;
    final AdHocCommand command;
    private final Deque<FormRequest> formRequests = new ArrayDeque<>();
    private final AtomicBoolean busy = new AtomicBoolean();
    private volatile long touched;

    CommandSession(String id, Jid requester, AdHocCommand command, long now) {
        this.id = id;
        this.requester = requester;
        this.command = command;
        this.touched = now;
    }

    /** Starts a step. Returns false if another step is in progress. */
    boolean tryAcquire() {
        return busy.compareAndSet(false, true);
    }

    void release(long now) {
        touched = now;
        busy.set(false);
    }

    /** Returns the monotonic time of the last step. */
    long touched() {
        return touched;
    }

    @Nullable
    FormRequest current() {
        return formRequests.peek();
    }

    boolean hasPrevious() {
        return formRequests.size() > 1;
    }

    void push(FormRequest formRequest) {
        formRequests.push(formRequest);
    }

    void pop() {
        formRequests.pop();
    }
}
