package org.trestle.xmpp.session;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Detects the failed commits that a session's resend cannot repair. The log takes any number below a sender's highest
 * for a duplicate, so a later message that this node commits hides the failed one. Confined to the session's event loop.
 */
final class SkippedMessages {
    private record Failed(char channel, int number, Runnable onSkipped) {}

    /** The highest number in each channel that this node has committed. */
    private final Map<Character, Integer> committed = new HashMap<>(2);

    /** These are limited by the number of commits that a session can have in flight. */
    private final List<Failed> leftToClient = new ArrayList<>();

    void onCommitted(char channel, int number) {
        committed.merge(channel, number, (highest, next) -> next - highest > 0 ? next : highest);
        if (!leftToClient.isEmpty()) {
            reportSkipped();
        }
    }

    void leaveToClient(char channel, int number, Runnable onSkipped) {
        leftToClient.add(new Failed(channel, number, onSkipped));
        reportSkipped();
    }

    private void reportSkipped() {
        List<Failed> skipped = leftToClient.stream()
                .filter(each -> committed.getOrDefault(each.channel, each.number) - each.number > 0)
                .toList();
        leftToClient.removeAll(skipped);
        skipped.forEach(each -> each.onSkipped.run());
    }
}
