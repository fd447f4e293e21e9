package org.trestle.feature.federation.connect;

import org.trestle.feature.federation.policy.DomainPair;
import org.trestle.feature.federation.stream.ServerConnection;

/**
 * A stream whose initiating server has authenticated.
 *
 * @param initiated whether this server has opened the connection
 * @param mechanism {@code EXTERNAL} or {@code dialback}
 * @param bidirectional whether the receiving server may send stanzas too (XEP-0288)
 * @param offersManagement whether the receiving server offers stream management (XEP-0198)
 */
public record EstablishedStream(
        ServerConnection connection,
        DomainPair pair,
        boolean initiated,
        String mechanism,
        boolean bidirectional,
        boolean offersManagement) {
    static final String EXTERNAL = "EXTERNAL";
    static final String DIALBACK = "dialback";
}
