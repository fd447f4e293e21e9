package org.trestle.base.time;

import java.time.Duration;

/** Exponential backoff: the pause doubles after each failure, from {@code first} up to {@code max}. */
public record Backoff(Duration first, Duration max) {
    /** Returns the pause that follows {@code pause}. */
    public Duration after(Duration pause) {
        Duration doubled = pause.multipliedBy(2);
        return doubled.compareTo(max) > 0 ? max : doubled;
    }

    /** Returns the pause after a failure that this many others have preceded. */
    public Duration pause(int earlierFailures) {
        Duration pause = first;
        for (int i = 0; i < earlierFailures && pause.compareTo(max) < 0; i++) {
            pause = after(pause);
        }
        return pause;
    }
}
