package org.trestle.cluster.takeover;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** A member has verified the notice of a forced recovery, and does not let it fence its cluster. */
public final class NoticeRefusedException extends IOException {
    private static final long serialVersionUID = 1;

    /** Begins every refusal. The previous release reads only this byte, and then stops sending its notices. */
    private static final byte REFUSED = 1;

    /** Why a member refuses. */
    public enum Reason {
        /** The node that has signed the recovery is still a working member, so a copy of its machine has been recovered. */
        SIGNER_IS_ACTIVE,
        /** The cluster was not lost: it serves, it has served since the recovery, or an operator has lifted the fence. */
        CLUSTER_CONTINUES
    }

    private final Reason reason;

    NoticeRefusedException(Reason reason) {
        super("the notice was refused: " + reason);
        this.reason = reason;
    }

    /** Returns the response to the notice. */
    public byte[] encode() {
        return reason == Reason.SIGNER_IS_ACTIVE ? new byte[] {REFUSED} : new byte[] {REFUSED, 1};
    }

    /** Returns the reason in the response to a notice, or null if the member has accepted it. */
    public static @Nullable Reason reasonIn(byte[] response) {
        if (response.length == 0 || response[0] != REFUSED) {
            return null;
        }
        return response.length == 1 ? Reason.SIGNER_IS_ACTIVE : Reason.CLUSTER_CONTINUES;
    }
}
