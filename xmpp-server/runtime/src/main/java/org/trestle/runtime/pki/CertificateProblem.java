package org.trestle.runtime.pki;

/**
 * A current or upcoming problem with a certificate that this node presents.
 *
 * @param about the affected domain, name or file; empty for the node's own certificate
 * @param remedy tells the operator what to do
 */
public record CertificateProblem(Kind kind, String about, String message, String remedy) {

    /** The kinds of problem. */
    public enum Kind {
        /** The certificate has expired or expires within {@link CertificateExpiryTracker#WARNING_PERIOD}. */
        ENDING,
        /** Clients of a domain reject the certificate. */
        REFUSED,
        /** The certificate lacks a name that some clients use. */
        NAME_MISSING,
        /** A newer certificate exists but cannot be used. */
        NOT_RENEWED
    }
}
