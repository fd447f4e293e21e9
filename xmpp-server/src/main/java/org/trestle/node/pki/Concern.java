package org.trestle.node.pki;

/**
 * A current or upcoming problem with a certificate that this node presents.
 *
 * @param about the affected domain, name or file; empty for the node's own certificate
 * @param cure the remedy
 */
public record Concern(Kind kind, String about, String words, String cure) {

    /** The kinds of problem. */
    public enum Kind {
        /** The certificate has expired or expires within {@link Expiry#BEFORE}. */
        ENDING,
        /** Clients of a domain reject the certificate. */
        REFUSED,
        /** The certificate lacks a name that some clients use. */
        NAME_MISSING,
        /** A newer certificate exists but cannot be used. */
        NOT_RENEWED
    }
}
