package org.trestle.xmpp.route.component;

import java.time.Duration;

/**
 * The stanzas that a component has not confirmed.
 *
 * @param age how long the oldest one has waited
 */
public record ComponentBacklog(long stanzas, long bytes, Duration age) {
    public static final ComponentBacklog NONE = new ComponentBacklog(0, 0, Duration.ZERO);

    public ComponentBacklog plus(ComponentBacklog other) {
        return new ComponentBacklog(
                stanzas + other.stanzas, bytes + other.bytes, age.compareTo(other.age) < 0 ? other.age : age);
    }
}
