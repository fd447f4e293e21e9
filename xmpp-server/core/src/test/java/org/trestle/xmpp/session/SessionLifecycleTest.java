package org.trestle.xmpp.session;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.trestle.xmpp.session.SessionLifecycle.Connection;
import org.trestle.xmpp.session.SessionLifecycle.Ownership;
import org.trestle.xmpp.session.SessionLifecycle.Phase;

final class SessionLifecycleTest {
    private final SessionLifecycle lifecycle = new SessionLifecycle(Phase.RESTORING);

    @Test
    void aLateSuspensionDoesNotUndoAMove() {
        lifecycle.advance(Ownership.MOVED);
        lifecycle.advance(Ownership.SUSPENDED);
        assertEquals(Ownership.MOVED, lifecycle.ownership());
    }

    @Test
    void aTaskWaitsForTheReplicaAndRunsOnce() {
        List<Phase> seen = new ArrayList<>();
        lifecycle.whenRestored(() -> seen.add(lifecycle.phase()));
        assertEquals(List.of(), seen);
        lifecycle.establish();
        lifecycle.establish();
        assertEquals(List.of(Phase.ESTABLISHED), seen);
    }

    @Test
    void theEndOfADisconnectLeavesADetachedSessionDetached() {
        lifecycle.beginDisconnect();
        assertEquals(Connection.DISCONNECTING, lifecycle.connection());
        lifecycle.detach();
        lifecycle.endDisconnect();
        assertEquals(Connection.DETACHED, lifecycle.connection());
    }
}
