package org.trestle.deploy.simulation.workload;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How a component behaves where XEP-0114 leaves it a choice.
 *
 * @param start how long it reads nothing after the answer to its handshake
 * @param perStanza how long it needs for each stanza, including a ping
 * @param returnDelay how long it takes to reconnect or to be restarted after its stream has ended; null if it never does
 */
public record ProgramHabits(
        boolean answersPings,
        Waiting waiting,
        Duration start,
        Duration perStanza,
        @Nullable Duration returnDelay) {
    /** What the program does while its handshake is not answered. */
    public enum Waiting {
        FOREVER,
        /** It closes its connection after 5 s, as Babbler does. */
        LEAVES,
        /** It leaves in the same way, and sends a message as soon as it is online. */
        LEAVES_OR_TALKS,
        /** After 2 s it ignores all input except the end of the stream. */
        GOES_DEAF,
        /** Its header has a version. After 2 s it answers nothing but pings, as xmpp.js does. */
        STAYS_OFFLINE,
        /** It exits after 2 s, so the connector's commands start and stop it. */
        CANNOT_WAIT
    }

    /** Returns all combinations with which a standby is possible. Those that are left out need the connector's commands. */
    public static List<ProgramHabits> all() {
        List<ProgramHabits> all = new ArrayList<>();
        for (boolean answersPings : List.of(true, false)) {
            for (Waiting waiting : Waiting.values()) {
                for (int startSeconds : List.of(0, 8, 40)) {
                    for (int stanzaMillis : List.of(1, 2_000)) {
                        for (int returnSeconds : List.of(1, 20, -1)) {
                            all.add(new ProgramHabits(
                                    answersPings,
                                    waiting,
                                    Duration.ofSeconds(startSeconds),
                                    Duration.ofMillis(stanzaMillis),
                                    returnSeconds < 0 ? null : Duration.ofSeconds(returnSeconds)));
                        }
                    }
                }
            }
        }
        return all.stream().filter(ProgramHabits::canBeStandby).toList();
    }

    private boolean canBeStandby() {
        return switch (waiting) {
            case FOREVER, STAYS_OFFLINE -> true;
            case LEAVES, LEAVES_OR_TALKS -> returnDelay != null;
            // Without pings, nothing distinguishes a deaf program from one that has nothing to say.
            case GOES_DEAF -> returnDelay != null && answersPings;
            case CANNOT_WAIT -> returnDelay == null;
        };
    }
}
