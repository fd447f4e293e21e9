package org.trestle.xmpp.session;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Queue;

/**
 * What a session is sent while it is not known yet what it was sent before, by another node. The session and number of its sender say
 * later whether it was there before; the number is 0 when it has none.
 */
record Early(Unacknowledged.Sent sent, String sender, int number) {
    /** As they came, but those of each sender by their numbers: the first ones may have come by way of the node before. */
    static List<Early> inOrder(List<Early> came) {
        Map<String, Queue<Early>> bySender = new HashMap<>();
        for (Early each : came) {
            if (each.number != 0) {
                bySender.computeIfAbsent(
                                each.sender,
                                first -> new PriorityQueue<>((a, b) -> Integer.signum(a.number - b.number)))
                        .add(each);
            }
        }
        List<Early> all = new ArrayList<>(came.size());
        for (Early each : came) {
            all.add(
                    each.number == 0
                            ? each
                            : Objects.requireNonNull(bySender.get(each.sender)).remove());
        }
        return all;
    }
}
