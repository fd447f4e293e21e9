package org.trestle.node.journal;

import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Election;
import org.trestle.cluster.api.Ending;

/** Why a leader's term or a node's epoch ended. The names appear in JSON and in journal files, so they never change. */
enum Reason {
    DISK_FULL("stopped because its disk was full", Ending.DISK_FULL),
    STOPPED("shut down gracefully", Ending.STOPPED),
    REMOVED("left the cluster, or was removed", Ending.REMOVED),
    STOOD_STILL("paused (its host was frozen or overloaded)", Ending.STOOD_STILL),
    CUT_OFF("lost its quorum (it was partitioned, or the other nodes were down)", Ending.CUT_OFF),
    KILLED("was killed (its process ended without a shutdown)", Ending.KILLED),
    SILENT("stopped responding", Ending.SILENT),
    HANDED_OVER("transferred leadership", null),
    LATE("kept running but did not respond in time (the node or the network was overloaded)", null);

    private final String words;
    private final @Nullable Ending ending;

    Reason(String words, @Nullable Ending ending) {
        this.words = words;
        this.ending = ending;
    }

    /** Returns the identifier for JSON and journal files. */
    String word() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    static Reason of(Election.Parting parting) {
        return switch (parting) {
            case HANDED_OVER -> HANDED_OVER;
            case STOOD_STILL -> STOOD_STILL;
        };
    }

    /** Returns the phrase that follows the node's name in a message. */
    String words() {
        return words;
    }

    static Reason of(Ending ending) {
        return Stream.of(values())
                .filter(reason -> reason.ending == ending)
                .findFirst()
                .orElse(SILENT);
    }

    /** Returns null for an empty identifier and for one that this version does not know. */
    static @Nullable Reason read(String word) {
        return Stream.of(values())
                .filter(reason -> reason.word().equals(word))
                .findFirst()
                .orElse(null);
    }

    /** A reason that only a later version knows is read as {@link Ending#SILENT}. */
    static Ending ending(String word) {
        return Stream.of(values())
                .filter(reason -> reason.word().equals(word))
                .flatMap(reason -> Stream.ofNullable(reason.ending))
                .findFirst()
                .orElse(Ending.SILENT);
    }
}
