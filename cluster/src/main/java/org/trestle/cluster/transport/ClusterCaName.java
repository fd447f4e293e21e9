package org.trestle.cluster.transport;

import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;

/** The name of a cluster's CA, which contains the cluster's ID. The ID is the key ID of the cluster's first CA. */
public final class ClusterCaName {
    private static final String PREFIX = "CN=Trestle cluster ";
    private static final String SUCCESSOR_OF = ",OU=";

    private ClusterCaName() {}

    /** @param predecessor the name of the CA that this one replaces, or null in a new cluster */
    public static X500Principal of(String keyId, @Nullable X500Principal predecessor) {
        return new X500Principal(PREFIX + keyId + (predecessor == null ? "" : SUCCESSOR_OF + clusterId(predecessor)));
    }

    /** Returns the cluster's ID, or an empty string if this is not the name of a cluster's CA. */
    public static String clusterId(X500Principal ca) {
        String name = ca.getName();
        if (!name.startsWith(PREFIX)) {
            return "";
        }
        int successor = name.indexOf(SUCCESSOR_OF);
        return name.substring(successor < 0 ? PREFIX.length() : successor + SUCCESSOR_OF.length());
    }
}
