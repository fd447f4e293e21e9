package org.trestle.xmpp.policy;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** What happens when a client binds a resource that another session of its account is using (RFC 6120 7.7.2.2). */
public enum ConflictPolicy {
    /**
     * The new session gets the resource, and the old one ends with {@code conflict}. Clients that reconnect after
     * losing their connection need this.
     */
    REPLACE,
    /**
     * The new session is refused with {@code conflict}. An old session on the same node that has lost its connection
     * and awaits resumption does not count as a conflict.
     */
    REFUSE,
    /** The new session gets the requested resource with a random suffix. */
    RENAME;

    /** Returns the policy whose lower-case name is {@code name}, or null if there is none. */
    public static @Nullable ConflictPolicy of(String name) {
        for (ConflictPolicy policy : values()) {
            if (policy.settingValue().equals(name)) {
                return policy;
            }
        }
        return null;
    }

    /** Returns the name in lower case. */
    public String settingValue() {
        return name().toLowerCase(Locale.ROOT);
    }
}
