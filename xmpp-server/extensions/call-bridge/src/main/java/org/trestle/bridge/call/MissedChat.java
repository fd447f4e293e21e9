package org.trestle.bridge.call;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;

/**
 * The latest chat messages that were sent while a seat was vacant. After a bridge has failed, the participants rejoin one by
 * one, and the first of them resends its messages at once. All vacant seats of a call share the same latest messages.
 */
final class MissedChat {
    static final int MAX_BYTES = 16 << 10;

    /** A chat message without its recipient. */
    record Line(FullJid from, @Nullable String id, Payload body) {
        Message to(CallParticipant recipient) {
            return new Message(Message.Type.GROUPCHAT, recipient.jid(), from, id, null, body);
        }

        private int bytes() {
            return body.bytes().length + BridgeLimits.ENVELOPE_BYTES;
        }
    }

    private final Deque<Line> lines = new ArrayDeque<>(0);
    private int bytes;

    void add(Line line) {
        lines.add(line);
        bytes += line.bytes();
        while (bytes > MAX_BYTES) {
            bytes -= lines.remove().bytes();
        }
    }

    /** Returns the messages in their order, and forgets them. */
    List<Line> take() {
        List<Line> all = new ArrayList<>(lines);
        lines.clear();
        bytes = 0;
        return all;
    }
}
