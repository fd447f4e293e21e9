package org.trestle.auth.callbridge;

/**
 * A call bridge that may connect.
 *
 * @param name a label or a full address, in lower case
 */
public record CallBridge(String name, ComponentSecrets secrets) {

    /** Returns the current secret. */
    public Secret secret() {
        return secrets.current();
    }

    /**
     * Returns a short fingerprint of the secret for visual comparison. It is the same on every node, even before the
     * nodes form a cluster.
     */
    public String fingerprint() {
        return secret().fingerprint();
    }
}
