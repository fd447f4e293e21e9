package org.trestle.deploy.simulation.cluster;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Counts the stanzas in one direction of a stream between two servers (XEP-0198), and reports the IDs of the acknowledged ones. */
final class LinkAckCounter {
    private static final Pattern OUTPUT = Pattern.compile("<enabled? |<(?:message|presence|iq) ([^>]*)>");
    private static final Pattern ID = Pattern.compile("\\bid='([^']*)'");
    private static final Pattern COUNT = Pattern.compile("<(a|resumed) [^>]*\\bh='(\\d+)'");

    private final Consumer<String> listener;
    private final Deque<String> unacknowledged = new ArrayDeque<>();
    private long acknowledged;

    LinkAckCounter(Consumer<String> listener) {
        this.listener = listener;
    }

    /** Handles what the sender of the stanzas writes. */
    void sent(String xml) {
        for (Matcher element = OUTPUT.matcher(xml); element.find(); ) {
            if (element.group(1) == null) {
                unacknowledged.clear();
            } else {
                Matcher id = ID.matcher(element.group(1));
                unacknowledged.add(id.find() ? id.group(1) : "");
            }
        }
    }

    /** Handles what their receiver writes. */
    void answered(String xml) {
        for (Matcher answer = COUNT.matcher(xml); answer.find(); ) {
            long count = Long.parseLong(answer.group(2));
            if (answer.group(1).equals("resumed")) {
                acknowledged = count;
            }
            for (; acknowledged < count && !unacknowledged.isEmpty(); acknowledged++) {
                listener.accept(unacknowledged.remove());
            }
        }
    }
}
