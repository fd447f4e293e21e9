package org.trestle.feature.federation.policy;

import java.util.Arrays;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The limits that operators can change. Each node enforces them for the traffic that it handles. */
public enum FederationLimit {
    LINKS(1_000, 1, 100_000, "outbound links of the cluster, one per pair of local and remote domain"),
    CONNECTIONS(2_000, 1, 100_000, "inbound connections of a node"),
    CONNECTIONS_PER_DOMAIN(32, 1, 1_000, "inbound connections of a node from one remote domain"),
    QUEUE_KIB(8_192, 16, 1 << 20, "KiB of unacknowledged stanzas per link"),
    QUEUE_SECONDS(60, 1, 3_600, "seconds that a stanza waits for a connection before it is bounced"),
    RATE_KIB(1_024, 1, 1 << 22, "KiB per second that a node reads from one remote domain"),
    TOTAL_RATE_KIB(16_384, 1, 1 << 22, "KiB per second that a node reads from all remote domains"),
    STORED_MIB(256, 1, 1 << 22, "MiB per day of messages and subscription requests from one remote domain"),
    TOTAL_STORED_MIB(2_048, 1, 1 << 22, "MiB per day of messages and subscription requests from all remote domains"),
    OCCUPANTS(2_000, 1, 1_000_000, "room occupants of one remote domain"),
    TOTAL_OCCUPANTS(20_000, 1, 1_000_000, "room occupants of all remote domains");

    private final int defaultValue;
    private final int min;
    private final int max;
    private final String description;

    FederationLimit(int defaultValue, int min, int max, String description) {
        this.defaultValue = defaultValue;
        this.min = min;
        this.max = max;
        this.description = description;
    }

    /** Returns the name by which console commands and the stored settings refer to this limit. */
    public String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    public int defaultValue() {
        return defaultValue;
    }

    public int min() {
        return min;
    }

    public int max() {
        return max;
    }

    public String description() {
        return description;
    }

    /** Returns the limit with this label, or null if there is none. */
    public static @Nullable FederationLimit of(String label) {
        return Arrays.stream(values())
                .filter(limit -> limit.label().equals(label))
                .findFirst()
                .orElse(null);
    }
}
