package org.trestle.deploy.calls;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.trestle.deploy.support.NodeProcess;

/**
 * The events that the browsers of a call logged while nodes were killed. {@code record.mjs} writes one line per event,
 * with the time, the guest and the event type.
 */
final class CallRecord {
    /** The events attributed to a kill start this long before it. */
    private static final long BEFORE_MILLIS = 1000;

    private final List<Kill> kills = new ArrayList<>();
    private final List<Note> notes = new ArrayList<>();

    /** A killed node and the wall-clock time of the kill. */
    record Kill(String node, String relay, long at) {}

    /** @param words the arguments of the event */
    private record Note(long at, String guest, String what, List<String> words) {}

    /** The bytes that a guest received since the previous sample. */
    record MediaSample(long at, long bytes) {}

    void killed(NodeProcess node) {
        kills.add(new Kill(node.name(), node.address(), System.currentTimeMillis()));
    }

    void read(Path file) throws IOException {
        for (String line : Files.readAllLines(file)) {
            List<String> words = List.of(line.split(" "));
            notes.add(
                    new Note(Long.parseLong(words.get(0)), words.get(1), words.get(2), words.subList(3, words.size())));
        }
    }

    List<Kill> kills() {
        return kills;
    }

    List<String> guests() {
        return notes.stream().map(Note::guest).distinct().sorted().toList();
    }

    /** Returns how often a guest's browser logged this event. */
    long count(String guest, String what) {
        return notes.stream()
                .filter(note -> note.guest().equals(guest) && note.what().equals(what))
                .count();
    }

    /**
     * Returns the milliseconds from a kill until the guest resumed its session, or -1 if the session was not on that
     * node.
     */
    long resumed(Kill kill, String guest) {
        return first(kill, since(kill, guest, "resumed"));
    }

    /** Returns the milliseconds from a kill until the guest switched to other relays, or -1 if it did not need to. */
    long rerouted(Kill kill, String guest) {
        return first(
                kill,
                since(kill, guest, "relays").stream()
                        .filter(note -> !note.words().contains(kill.relay()))
                        .toList());
    }

    private static long first(Kill kill, List<Note> notes) {
        return notes.stream()
                .mapToLong(note -> note.at() - kill.at())
                .filter(millis -> millis >= 0)
                .findFirst()
                .orElse(-1);
    }

    /** Returns the longest interruption of a guest's audio or video, in milliseconds. */
    long gap(Kill kill, String guest) {
        List<Note> media = since(kill, guest, "media");
        return Math.max(gap(kill, media, 0), gap(kill, media, 1));
    }

    private static long gap(Kill kill, List<Note> media, int kind) {
        long worst = 0;
        long last = kill.at();
        long bytes = Long.MAX_VALUE;
        for (Note note : media) {
            long now = Long.parseLong(note.words().get(kind));
            worst = Math.max(worst, note.at() - last);
            last = now > bytes ? note.at() : last; // A new session counts from 0.
            bytes = now;
        }
        return worst;
    }

    List<MediaSample> samples(Kill kill, String guest) {
        List<MediaSample> samples = new ArrayList<>();
        long before = -1;
        for (Note note : since(kill, guest, "media")) {
            long bytes = note.words().stream().mapToLong(Long::parseLong).sum();
            if (before >= 0) {
                samples.add(new MediaSample(note.at(), Math.max(0, bytes - before)));
            }
            before = bytes;
        }
        return samples;
    }

    /** Returns the guest's events between this kill and the next one. */
    private List<Note> since(Kill kill, String guest, String what) {
        int next = kills.indexOf(kill) + 1;
        long end = next < kills.size() ? kills.get(next).at() - BEFORE_MILLIS : Long.MAX_VALUE;
        return notes.stream()
                .filter(note -> note.guest().equals(guest) && note.what().equals(what))
                .filter(note -> note.at() >= kill.at() - BEFORE_MILLIS && note.at() < end)
                .toList();
    }
}
