package org.trestle.auth.callbridge;

import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What a {@link Gateway} may do on behalf of any local user (XEP-0356). The names are stored, and never change. */
public enum GatewayPrivilege {
    /** Read and change the roster items at the gateway's own domain. */
    ROSTER("roster"),
    /** Send messages in a user's name to the gateway's own domain. */
    MESSAGE("message"),
    /** Read and publish bookmarks and read markers. */
    PUBSUB("pubsub"),
    /** Configure the PEP nodes of bookmarks and read markers. */
    PUBSUB_OWNER("pubsub-owner"),
    /** Request upload slots that count against a user's quota. */
    UPLOAD("upload");

    private final String text;

    GatewayPrivilege(String text) {
        this.text = text;
    }

    public String text() {
        return text;
    }

    /** Returns the privilege with this name, or null. */
    public static @Nullable GatewayPrivilege of(String text) {
        return Stream.of(values())
                .filter(each -> each.text.equals(text))
                .findFirst()
                .orElse(null);
    }
}
