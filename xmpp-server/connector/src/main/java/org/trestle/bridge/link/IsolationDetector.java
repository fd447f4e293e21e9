package org.trestle.bridge.link;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Notices that a process has been cut off from all nodes. Its links share one instance, because an outage may outlast them. */
final class IsolationDetector {
    /** The loss of one node causes a shorter silence, and a holder is not displaced before a longer one. */
    private static final Duration MIN_SILENCE = Duration.ofSeconds(5);

    /** How much later another host may return from the same outage. TCP leaves up to 4 s between the attempts of a link. */
    private static final Duration RECOVERY_TIME = Duration.ofSeconds(8);

    /** Null while no link expects input. */
    private @Nullable Long silentSinceNanos;

    private @Nullable Long recoveredNanos;

    void onLinkStarted(long now) {
        if (silentSinceNanos == null) {
            silentSinceNanos = now;
        }
    }

    /** The pause before a program's next login is no outage, unless the silence has begun earlier. */
    void onLinkClosed(long now) {
        if (!isSilentFor(FailoverLink.PROBE_AFTER, now)) {
            silentSinceNanos = null;
        }
    }

    void onInput(long now) {
        if (isSilentFor(MIN_SILENCE, now)) {
            recoveredNanos = now;
        }
        silentSinceNanos = now;
    }

    boolean wasIsolated(long now) {
        return isSilentFor(MIN_SILENCE, now)
                || (recoveredNanos != null && now - recoveredNanos < RECOVERY_TIME.toNanos());
    }

    private boolean isSilentFor(Duration time, long now) {
        return silentSinceNanos != null && now - silentSinceNanos > time.toNanos();
    }
}
