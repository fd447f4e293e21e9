package org.trestle.feature.federation.policy;

import java.util.Arrays;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Selects the remote domains with which this server exchanges stanzas. */
public enum FederationMode {
    /** Federation is disabled: the server opens no server-to-server port and connects to no other server. */
    OFF,
    /** Only the domains that a rule allows. */
    ALLOW_LIST,
    /** Every domain that no rule denies. */
    OPEN;

    /** Returns the name by which console commands and the stored settings refer to this mode. */
    public String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Returns the mode with this label, or null if there is none. */
    public static @Nullable FederationMode of(String label) {
        return Arrays.stream(values())
                .filter(mode -> mode.label().equalsIgnoreCase(label))
                .findFirst()
                .orElse(null);
    }
}
