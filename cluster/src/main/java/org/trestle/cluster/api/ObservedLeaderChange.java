package org.trestle.cluster.api;

import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A leader change that a node observed.
 *
 * @param at when the node observed it
 * @param before the previous leader, or null if none was known
 * @param gap how long there was no leader, or null if no previous leader was known
 * @param stepDownReason why the previous leader stepped down if it was this node, otherwise null
 */
public record ObservedLeaderChange(
        Instant at,
        long term,
        NodeId leader,
        @Nullable NodeId before,
        @Nullable Duration gap,
        @Nullable StepDownReason stepDownReason) {

    /** The reason why a running leader stepped down. Only that leader knows it. */
    public enum StepDownReason {
        HANDED_OVER,
        /** The leader's process was paused, for example on a frozen or overloaded host. */
        STOOD_STILL
    }
}
