package org.trestle.cluster.api;

/** Why this node's latest attempt to connect to a member failed. It is for diagnosis, not for failure detection. */
public enum DialFailure {
    /** The member's host name does not resolve. */
    UNRESOLVED,
    /** Nothing listens on the port, or a firewall rejects the connection. */
    REFUSED,
    /** The host does not answer, or the connection was lost. */
    UNREACHABLE,
    /** The port accepts connections, but the handshake times out. */
    UNRESPONSIVE,
    /** The certificate is not one that this cluster trusts. */
    UNTRUSTED,
    /** The certificate names another cluster. A new installation is a cluster of its own. */
    OTHER_CLUSTER,
    /** The certificate is expired or not yet valid by this node's clock. */
    CERTIFICATE_DATES,
    /** The address leads to another node of this cluster. */
    OTHER_NODE,
    /** The member has proved its identity, but does not accept this node's. */
    REJECTED,
    /** One of the two releases is too old for the other, or for the cluster's feature level. */
    INCOMPATIBLE
}
