package org.trestle.edge.protocol;

import java.util.Set;
import org.trestle.turn.credentials.CredentialSnapshot;

/**
 * The settings that the cluster gives an edge. The edge keeps them only in memory.
 *
 * @param members the IDs of the nodes of the cluster
 * @param draining whether the edge refuses new clients and allocations
 * @param names the published host names, in lower-case ASCII, and IP addresses
 * @param credentials the TURN keys that were derived for this edge, and the revocations by pseudonym; no static users
 * @param federating whether federation is enabled, which implies that all nodes know {@link PublicPort#SERVER}
 */
public record EdgePolicy(
        Set<String> members, boolean draining, Set<String> names, CredentialSnapshot credentials, boolean federating) {
    /**
     * The account that nodes use for their test allocations, which the edge does not count as outside traffic. It
     * cannot collide with a user's account, because the pseudonyms that identify users on an edge are longer.
     */
    public static final String PROBE_ACCOUNT = "probe";

    /** The policy of an edge that no node has configured. */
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
