package org.trestle.auth.cert;

/** A certificate field that may contain a JID. */
public enum CertificateJidField {
    /** The JID itself, as {@code id-on-xmppAddr} (RFC 6120 section 13.7.1.4). */
    XMPP_ADDR,
    /** An email address that is also a bare JID. */
    EMAIL,
    /** A DNS name: the first label is the local part, what follows is the domain. */
    DNS,
    /** The subject's common name, which is a bare JID or only the local part. */
    COMMON_NAME
}
