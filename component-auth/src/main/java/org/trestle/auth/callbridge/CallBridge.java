package org.trestle.auth.callbridge;

/**
 * A call bridge that may connect.
 *
 * @param name a label or a full address, in lower case
 * @param secret the shared secret with which it authenticates
 */
public record CallBridge(String name, Secret secret) {

    /**
     * Returns a short fingerprint of the secret for visual comparison. It is the same on every node, even before the
     * nodes form a cluster.
     */
    public String fingerprint() {
        return SecretFingerprint.of(secret);
    }
}
