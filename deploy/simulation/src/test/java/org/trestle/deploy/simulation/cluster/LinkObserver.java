package org.trestle.deploy.simulation.cluster;

import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.trestle.deploy.simulation.runtime.SimSocket;
import org.trestle.deploy.simulation.runtime.World;

/** Traces the streams between two servers, and records how each numbered stanza was sent on them. */
public final class LinkObserver {

    private static final Pattern NUMBER = Pattern.compile("<(?:body|act [^>]*)>([^<]+)<");

    private final World world;
    private final Set<String> sent = new HashSet<>();
    private final Set<String> repeatedOnNewStream = new HashSet<>();
    private final Set<String> reversed = new HashSet<>();
    private final Map<String, Runnable> awaited = new HashMap<>();

    LinkObserver(World world) {
        this.world = world;
    }

    /** Observes a connection, given the end of the node that opens it. */
    void observe(SimSocket socket, String initiator, String acceptor) {
        boolean[] isResumed = {false};
        LinkAckCounter forward = new LinkAckCounter(this::acknowledged);
        LinkAckCounter reverse = new LinkAckCounter(this::acknowledged);
        socket.observe(bytes -> {
            String xml = read(bytes, initiator + " > " + acceptor);
            record(xml, isResumed[0], false);
            forward.sent(xml);
            reverse.answered(xml);
        });
        socket.peer().observe(bytes -> {
            String xml = read(bytes, initiator + " < " + acceptor);
            isResumed[0] |= xml.contains("<resumed ");
            record(xml, false, true);
            reverse.sent(xml);
            forward.answered(xml);
        });
    }

    /** Runs a task when a server acknowledges the stanza with this ID to the other one. */
    public void whenAcknowledged(String id, Runnable task) {
        awaited.put(id, task);
    }

    private void acknowledged(String id) {
        Runnable task = awaited.remove(id);
        if (task != null) {
            task.run();
        }
    }

    private String read(byte[] bytes, String direction) {
        String xml = new String(bytes, StandardCharsets.UTF_8);
        world.trace(() -> "  s2s " + direction + " " + xml);
        return xml;
    }

    private void record(String xml, boolean isResumed, boolean isReverse) {
        for (Matcher stanza = NUMBER.matcher(xml); stanza.find(); ) {
            String number = stanza.group(1);
            boolean isRepeated = !sent.add(number);
            if (isRepeated && (!isResumed || reversed.contains(number))) {
                repeatedOnNewStream.add(number);
            }
            if (isReverse) {
                reversed.add(number);
            }
        }
    }

    /** Returns whether the stanza was sent again on a stream that its sender had not resumed. */
    public boolean isRepeatedOnNewStream(String number) {
        return repeatedOnNewStream.contains(number);
    }

    /** Returns whether the stanza was sent on a stream that its receiver had opened. */
    public boolean usedReverseDirection(String number) {
        return reversed.contains(number);
    }
}
