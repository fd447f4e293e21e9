package org.trestle.cluster.transport;

import org.jspecify.annotations.Nullable;

/** How a joining node authenticates on the cluster port. Each kind has its own TLS server name (SNI). */
enum JoinAuthenticationMethod {
    /** The node presents an invitation and no certificate. */
    INVITED("trestle-guest"),
    /** The node presents a certificate from the trust bundle. */
    TRUSTED("trestle-trust");

    private final String serverName;

    JoinAuthenticationMethod(String serverName) {
        this.serverName = serverName;
    }

    String serverName() {
        return serverName;
    }

    static @Nullable JoinAuthenticationMethod named(@Nullable String serverName) {
        for (JoinAuthenticationMethod kind : values()) {
            if (kind.serverName.equals(serverName)) {
                return kind;
            }
        }
        return null;
    }
}
