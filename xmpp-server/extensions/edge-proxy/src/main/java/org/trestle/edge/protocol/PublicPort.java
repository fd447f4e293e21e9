package org.trestle.edge.protocol;

import java.util.Locale;

/** The ports of an edge whose connections are forwarded to the nodes. */
public enum PublicPort {
    /** HTTPS and XMPP, normally on port 443. The edge's TURN relay shares this port. */
    HTTPS,
    /** XMPP with STARTTLS or direct TLS, normally on port 5222. */
    CLIENT,
    /** Plain HTTP, normally on port 80. It serves redirects to HTTPS and ACME challenges. */
    HTTP,
    /** Other XMPP servers, normally on port 5269. It is open only while the cluster federates. */
    SERVER;

    /**
     * Returns the name of this port in status reports. The configuration option under {@code trestle.edge} has the same
     * name.
     */
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
