package org.trestle.feature.jitsi;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.ClusterSessionDirectory;

/**
 * Limits how many bytes one session may add to the polls, shared files and other data of all its meetings. That data
 * counts against the memory limit of meetings, which one participant could otherwise exhaust. Thread-safe.
 */
final class ParticipantQuota implements ClusterSessionDirectory.Listener {
    private static final int MAX_SESSION_BYTES = 64 << 10;

    /** The net number of bytes that each session of this node has added to meeting data, by session ID. */
    private final Map<String, Integer> sessions = new ConcurrentHashMap<>();

    /**
     * Adds {@code growthBytes} to the session's usage. Returns false, and adds nothing, if the usage would exceed the
     * limit. Called on the session's event loop.
     */
    boolean admit(String session, int growthBytes) {
        int bytes = sessions.getOrDefault(session, 0) + growthBytes;
        if (bytes > MAX_SESSION_BYTES) {
            return false;
        }
        if (bytes > 0) {
            sessions.put(session, bytes);
        } else {
            sessions.remove(session);
        }
        return true;
    }

    @Override
    public void unbound(Binding binding, ClusterSessionDirectory.Cause cause) {
        sessions.remove(binding.session());
    }
}
