package org.trestle.edge.protocol;

import java.util.Set;
import org.trestle.turn.credentials.CredentialSnapshot;

/**
 * The settings that the cluster gives an edge. The edge keeps them only in memory.
 *
 * @param members the IDs of the nodes of the cluster
 * @param draining whether the edge refuses new clients and allocations
 * @param names the host names, in lower-case ASCII, and the IP addresses that the operator has published through this
 *     edge
 * @param credentials the TURN shared keys that were derived for this edge, and the revocations, in which pseudonyms
 *     replace the users' JIDs; there are no static users
 * @param federating whether server-to-server federation is enabled; if so, all nodes run a release that supports
 *     {@link PublicPort#SERVER}
 */
public record EdgePolicy(
        Set<String> members, boolean draining, Set<String> names, CredentialSnapshot credentials, boolean federating) {
    /**
     * The TURN account that nodes use for test allocations on the edge's relay. The edge does not count these as
     * traffic from outside. The name cannot collide with a user's, because users appear on an edge under pseudonyms,
     * which are longer.
     */
    public static final String PROBE_ACCOUNT = "probe";

    /** The empty settings that an edge uses until a cluster node has sent it the real ones. */
    public static final EdgePolicy NONE = new EdgePolicy(Set.of(), false, Set.of(), CredentialSnapshot.EMPTY);

    public EdgePolicy {
        members = Set.copyOf(members);
        names = Set.copyOf(names);
    }

    /** Creates the policy of a cluster that does not federate. */
    public EdgePolicy(Set<String> members, boolean draining, Set<String> names, CredentialSnapshot credentials) {
        this(members, draining, names, credentials, false);
    }
}
