package org.trestle.operations.diagnostics.journal;

import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.NodeDownReason;
import org.trestle.cluster.api.ObservedLeaderChange;

/**
 * Why a leader's term or a node's epoch (its uninterrupted period of service) ended. The names appear in JSON and in
 * journal files, so they must never change.
 */
enum StepDownOrOutageReason {
    DISK_FULL("stopped because its disk was full", NodeDownReason.DISK_FULL),
    DISK_STALLED("stopped serving because its disk made no progress", NodeDownReason.DISK_STALLED),
    THREAD_STUCK("stopped serving because one of its threads was stuck", NodeDownReason.THREAD_STUCK),
    LINK_BROKEN("stopped serving because its link to another node was broken", NodeDownReason.LINK_BROKEN),
    STOPPED("shut down gracefully", NodeDownReason.STOPPED),
    REMOVED("left the cluster, or was removed", NodeDownReason.REMOVED),
    STOOD_STILL("paused (its host was frozen or overloaded)", NodeDownReason.STOOD_STILL),
    CUT_OFF("lost its quorum (it was partitioned, or the other nodes were down)", NodeDownReason.CUT_OFF),
    KILLED("was killed (its process ended without a shutdown)", NodeDownReason.KILLED),
    SILENT("stopped responding", NodeDownReason.SILENT),
    HANDED_OVER("transferred leadership", null),
    LATE("kept running but did not respond in time (the node or the network was overloaded)", null);

    private final String description;
    private final @Nullable NodeDownReason ending;

    StepDownOrOutageReason(String description, @Nullable NodeDownReason ending) {
        this.description = description;
        this.ending = ending;
    }

    /** Returns the identifier for JSON and journal files. */
    String id() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    static StepDownOrOutageReason of(ObservedLeaderChange.StepDownReason stepDownReason) {
        return switch (stepDownReason) {
            case HANDED_OVER -> HANDED_OVER;
            case STOOD_STILL -> STOOD_STILL;
        };
    }

    /** Returns this reason as a phrase for messages, where it is printed after the node's name. */
    String description() {
        return description;
    }

    static StepDownOrOutageReason of(NodeDownReason ending) {
        return Stream.of(values())
                .filter(reason -> reason.ending == ending)
                .findFirst()
                .orElse(SILENT);
    }

    /** Parses an identifier. Returns null if it is empty or this version does not know it. */
    static @Nullable StepDownOrOutageReason read(String id) {
        return Stream.of(values())
                .filter(reason -> reason.id().equals(id))
                .findFirst()
                .orElse(null);
    }

    /**
     * Returns the {@link NodeDownReason} for a stored identifier. An unknown identifier, which a later release may have
     * written, yields {@link NodeDownReason#SILENT}.
     */
    static NodeDownReason ending(String id) {
        return Stream.of(values())
                .filter(reason -> reason.id().equals(id))
                .flatMap(reason -> Stream.ofNullable(reason.ending))
                .findFirst()
                .orElse(NodeDownReason.SILENT);
    }
}
