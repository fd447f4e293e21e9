package org.trestle.deploy.support;

import java.util.ArrayDeque;
import java.util.Deque;

/** Closes a test's resources in reverse order, ignoring failures. */
public final class TestResources implements AutoCloseable {
    private final Deque<AutoCloseable> open = new ArrayDeque<>();

    public <T extends AutoCloseable> T add(T opened) {
        open.push(opened);
        return opened;
    }

    @Override
    public void close() {
        while (!open.isEmpty()) {
            try {
                open.pop().close();
            } catch (Exception alreadyGone) {
                // The peer was killed, which is expected in these tests.
            }
        }
    }
}
