package org.trestle.xmpp.session;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Tables;

/**
 * Commits the messages that a session's resend cannot repair. The log takes any number below a sender's highest for a duplicate.
 * If one commit fails and a later one succeeds, the client normally gets an error. After the session has left this node, it gets
 * none, and its resent copy is dropped. Thread-safe.
 */
final class SkippedMessageCommitter {
    private record Failed(String channel, int number, Change change) {}

    private final Tables tables;
    private final Object lock = new Object();

    /** The highest number in each channel that this node has committed since the session's first failed commit. */
    private final Map<String, Integer> committed = new HashMap<>();

    /** These are limited by the number of commits that a session can have in flight. */
    private final List<Failed> leftToClient = new ArrayList<>();

    SkippedMessageCommitter(Tables tables) {
        this.tables = tables;
    }

    void onCommitted(Change change) {
        update(change, (channel, number) -> committed.put(channel, number));
    }

    /** Records a failed commit for which the client gets no error. */
    void onLeftToClient(Change change) {
        update(change, (channel, number) -> leftToClient.add(new Failed(channel, number, change)));
    }

    private void update(Change change, BiConsumer<String, Integer> record) {
        List<Failed> skipped;
        synchronized (lock) {
            change.ops().stream()
                    .filter(SkippedMessageCommitter::isNumber)
                    .forEach(op ->
                            record.accept(op.key(), ByteBuffer.wrap(op.value()).getInt()));
            skipped = leftToClient.stream()
                    .filter(each -> committed.getOrDefault(each.channel, each.number) - each.number > 0)
                    .toList();
            leftToClient.removeAll(skipped);
        }
        skipped.forEach(each -> tables.commit(withoutNumber(each.change)));
    }

    private static boolean isNumber(Change.Op op) {
        return op.expected() == Change.EARLIER_NUMBER;
    }

    private static Change withoutNumber(Change change) {
        return new Change(
                change.ops().stream().filter(op -> !isNumber(op)).toList(),
                change.records(),
                change.recordTime(),
                change.preconditions());
    }
}
