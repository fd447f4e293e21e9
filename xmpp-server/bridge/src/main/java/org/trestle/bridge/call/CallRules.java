package org.trestle.bridge.call;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.xml.Element;

/**
 * The cluster's rules for entering one call.
 *
 * @param grants the ways into the space that are open; null if the node runs an earlier release, which names none
 */
record CallRules(
        boolean locked, boolean waitingRoom, @Nullable List<String> grants) {
    static final CallRules OPEN = new CallRules(false, false, null);

    /** Reads the {@code <call/>} element of a node's answer. */
    static CallRules of(Element claim) {
        String grants = claim.attribute("grants");
        return new CallRules(
                "true".equals(claim.attribute("locked")),
                "true".equals(claim.attribute("waiting-room")),
                grants == null ? null : List.of(grants.split(" ", -1)));
    }

    /** Returns whether an admission from this grant is still valid. A node of an earlier release issues empty grants. */
    boolean accepts(String grant) {
        return grants == null || grant.isEmpty() || grants.contains(grant);
    }

    CallRules withLocked(boolean value) {
        return new CallRules(value, waitingRoom, grants);
    }

    CallRules withWaitingRoom(boolean value) {
        return new CallRules(locked, value, grants);
    }
}
