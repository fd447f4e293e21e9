package org.trestle.deploy.simulation.runtime;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/** Records where the copies of each numbered stanza have gone. Copies in the Raft log are not recorded. */
public final class StanzaCopies {
    /** The texts that precede the number of a stanza. */
    private static final List<String> MARKERS = List.of("<body>", "urn:example'>", "urn:example\">");

    private static final Pattern ERROR = Pattern.compile(" id='([^']+)' type='error'");

    public enum Way {
        /** The node has read the stanza from a client, a component or another server. */
        READ,
        /** The node has received the stanza from another node, to deliver it or as part of a session's state. */
        FORWARDED,
        /** The node has written the stanza to a socket of a client or a component. */
        WRITTEN
    }

    public record Copy(Way way, String node, long micros) {}

    private final World world;
    private final Map<String, List<Copy>> byNumber = new HashMap<>();
    private final Set<String> writtenErrors = new HashSet<>();
    private final Set<String> replayed = new HashSet<>();

    StanzaCopies(World world) {
        this.world = world;
    }

    /** Records the numbered stanzas in these bytes, and returns their numbers. */
    public List<String> record(Way way, String node, byte[] bytes) {
        String text = new String(bytes, StandardCharsets.ISO_8859_1);
        List<String> numbers = numbersIn(text);
        if (way == Way.WRITTEN && text.contains("type='error'")) {
            ERROR.matcher(text).results().forEach(error -> writtenErrors.add(error.group(1)));
        }
        for (String number : numbers) {
            byNumber.computeIfAbsent(number, first -> new ArrayList<>())
                    .add(new Copy(way, node, world.nanos() / 1_000));
        }
        return numbers;
    }

    private static List<String> numbersIn(String text) {
        List<String> numbers = new ArrayList<>();
        for (String marker : MARKERS) {
            for (int at = text.indexOf(marker); at >= 0; at = text.indexOf(marker, at + 1)) {
                int start = at + marker.length();
                numbers.add(text.substring(start, Math.max(start, text.indexOf('<', start))));
            }
        }
        return numbers;
    }

    /** Records that a node replays the stanza with this payload. That does not count as a copy. */
    public void recordReplay(byte[] payload) {
        replayed.addAll(numbersIn(new String(payload, StandardCharsets.ISO_8859_1)));
    }

    /** Returns whether the stanza's sender has submitted it twice, by its own resend or by the replay that replaces one. */
    public boolean wasResentOrReplayed(String number) {
        return of(number, Way.READ).size() > 1 || replayed.contains(number);
    }

    /** Returns whether a node has written an error for the stanza to a socket. */
    public boolean wasErrorWritten(String number) {
        return writtenErrors.contains(number);
    }

    /** Returns the copies of a stanza, oldest first. */
    public List<Copy> of(String number) {
        return byNumber.getOrDefault(number, List.of());
    }

    public List<Copy> of(String number, Way way) {
        return of(number).stream().filter(copy -> copy.way == way).toList();
    }
}
