package org.trestle.xmpp.feature.jitsi;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Directory;

/**
 * Limits how much one session adds to the polls, files and other data of all its meetings. The data is charged to the
 * meetings, so without this limit one participant could use up their memory. Thread-safe.
 */
final class ParticipantQuota implements Directory.Listener {
    private static final int MAX_SESSION_BYTES = 64 << 10;

    /** The net growth that each session of this node has caused. */
    private final Map<String, Integer> sessions = new ConcurrentHashMap<>();

    /** Records a change of the data, unless it would exceed the limit. Called on the session's event loop. */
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
    public void unbound(Binding binding, Directory.Cause cause) {
        sessions.remove(binding.session());
    }
}
