package org.trestle.cluster.takeover;

import java.io.IOException;
import org.trestle.cluster.api.NodeId;

/** The node that has signed a recovery is still a working member, so a copy of its machine has been recovered. */
public final class ActiveSignerException extends IOException {
    private static final long serialVersionUID = 1;

    ActiveSignerException(NodeId signer) {
        super("node " + signer + " still serves in this cluster");
    }
}
