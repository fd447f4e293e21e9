package org.trestle.auth.callbridge;

import org.jspecify.annotations.Nullable;

/**
 * The result of a component handshake. A refused peer sees only {@code not-authorized}; the details are for the log.
 */
public sealed interface HandshakeResult {

    /** Returns the call bridge name that the peer claimed, truncated for logging. */
    String name();

    /** Returns the result as a keyword, such as {@code wrong-secret}. */
    String label();

    /** Returns a short explanation for the operator's log. It never contains a secret. */
    String description();

    /** The peer has authenticated as this call bridge, with one of its valid secrets. */
    record Accepted(String name, Secret secret) implements HandshakeResult {
        @Override
        public String label() {
            return "accepted";
        }

        @Override
        public String description() {
            return name + " presented its secret";
        }
    }

    /**
     * No call bridge has that name.
     *
     * @param ownerOfThatSecret the call bridge whose secret was presented, or null if it matches none
     */
    record Unknown(String name, @Nullable String ownerOfThatSecret) implements HandshakeResult {
        @Override
        public String label() {
            return "no-call-bridge";
        }

        @Override
        public String description() {
            String known = "no call bridge is named \"" + name + "\"";
            return ownerOfThatSecret == null
                    ? known + "; add it on any node: xmpp callbridge add " + name
                            + " (for a gateway: xmpp component add " + name + ")"
                    : known + ", and the secret presented is that of " + ownerOfThatSecret + ": set its unique name to "
                            + ownerOfThatSecret + ", or type: xmpp callbridge add " + name;
        }
    }

    /**
     * The name is known, but the secret is wrong.
     *
     * @param fingerprint the fingerprint of the expected secret
     * @param ownerOfThatSecret the call bridge whose secret was presented, or null if it matches none
     * @param presented the fingerprint of the presented secret, known only if it matches a call bridge
     * @param ofGateway whether the name is that of a {@link Gateway}
     */
    record WrongSecret(
            String name,
            String fingerprint,
            @Nullable String ownerOfThatSecret,
            @Nullable String presented,
            boolean ofGateway)
            implements HandshakeResult {
        @Override
        public String label() {
            return ownerOfThatSecret == null ? "wrong-secret" : "secret-of-another";
        }

        @Override
        public String description() {
            String remedy = " The cluster's secret of " + name + " has fingerprint " + fingerprint
                    + ", the same on all nodes; to see it, type: xmpp " + (ofGateway ? "component" : "callbridge")
                    + " list --show-secrets";
            return ownerOfThatSecret == null
                    ? name + " presented a secret that no " + (ofGateway ? "component" : "call bridge")
                            + " has (mistyped, or of another cluster)." + remedy
                    : name + " presented a secret whose fingerprint " + presented + " is that of " + ownerOfThatSecret
                            + " (pasted in the wrong field)." + remedy;
        }
    }
}
