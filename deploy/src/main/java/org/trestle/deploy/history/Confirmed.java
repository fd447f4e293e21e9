package org.trestle.deploy.history;

import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which deliveries the server knows about. A delivery is confirmed when the client has acknowledged it in the
 * same session, and the server has acknowledged a message that the client sent afterwards.
 */
final class Confirmed {

    /**
     * A client's acknowledgement.
     *
     * @param letter the first message that the client sent after it
     */
    private record Word(long line, @Nullable Letter letter) {}

    private final Map<String, Word> said = new HashMap<>();
    /**
     * For each client, maps the first line of each session to the line of the last acknowledgement that the server is
     * known to have received.
     */
    private final Map<String, NavigableMap<Long, Long>> known = new HashMap<>();

    void take(Event event) {
        Word word = said.get(event.who());
        switch (event.what()) {
            case BINDS -> sessions(event).put(event.line(), 0L);
            case CONFIRMS -> {
                if (word == null) {
                    said.put(event.who(), new Word(event.line(), null));
                }
            }
            case SENDS -> {
                if (word != null && word.letter == null) {
                    said.put(event.who(), new Word(word.line, Letter.of(event)));
                }
            }
            case ACKED -> {
                if (word != null && Letter.of(event).equals(word.letter)) {
                    NavigableMap<Long, Long> all = sessions(event);
                    all.put(all.lastKey(), word.line);
                    said.remove(event.who());
                }
            }
            case LOSES -> said.remove(event.who());
            default -> {}
        }
    }

    private NavigableMap<Long, Long> sessions(Event event) {
        return known.computeIfAbsent(event.who(), who -> new TreeMap<>(Map.of(0L, 0L)));
    }

    /** Returns whether the server knew about this delivery. */
    boolean has(Event arrival) {
        return sessions(arrival).floorEntry(arrival.line()).getValue() > arrival.line();
    }
}
