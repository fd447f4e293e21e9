package org.trestle.auth.cert;

/** A certificate field that may contain a JID. */
public enum CertificateJidField {
    /** The JID itself, as {@code id-on-xmppAddr} (RFC 6120 section 13.7.1.4). */
    XMPP_ADDR,
    /** An email address that is also a bare JID. */
    EMAIL,
    /** A DNS name whose first label is the JID's local part and whose remaining labels are the domain. */
    DNS,
    /** The subject's common name, which is a bare JID or only the local part. */
    COMMON_NAME
}
