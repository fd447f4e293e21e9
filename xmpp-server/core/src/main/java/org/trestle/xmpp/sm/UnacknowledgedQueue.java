package org.trestle.xmpp.sm;

import java.time.Instant;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.List;
import java.util.Queue;
import java.util.function.Consumer;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.endpoint.duplicate.StanzaOrigin;

/**
 * The outbound stanzas that a client has not acknowledged (XEP-0198 4), oldest first. Its entries are plain values and
 * all changes go through this class, so that the standby's replica can mirror the queue. Counts are unsigned 32-bit
 * integers that wrap around.
 */
public final class UnacknowledgedQueue {

    /**
     * A stanza that was sent to the client and has not been acknowledged.
     *
     * @param copy whether other recipients also got the stanza
     * @param at when the stanza was first sent
     * @param position the Raft log index that this node's session directory had reached at that time
     * @param origin the sender's sequence number, which only the node that has queued the stanza knows
     */
    public record SentStanza(Stanza stanza, boolean copy, Instant at, long position, StanzaOrigin origin) {
        public SentStanza(Stanza stanza, boolean copy, Instant at, long position) {
            this(stanza, copy, at, position, StanzaOrigin.none());
        }

        public SentStanza with(Stanza other) {
            return new SentStanza(other, copy, at, position, origin);
        }

        /**
         * Creates the queue entry for a stanza that results from a Raft log entry, such as a room message. The standby
         * node uses this for stanzas that it has computed itself, and that the session's node had not reported as sent
         * before it failed.
         */
        public static SentStanza fromLog(Stanza stanza, boolean copy) {
            return new SentStanza(stanza, copy, Instant.EPOCH, 0);
        }

        /** Returns whether the stanza is a request, or a message that does not come from a room. */
        boolean isReroutable() {
            return (stanza instanceof Message message && message.type() != Message.Type.GROUPCHAT)
                    || (stanza instanceof Iq iq && iq.isRequest());
        }

        public boolean isFromLog() {
            return position == 0 && at.equals(Instant.EPOCH);
        }
    }

    private final Queue<SentStanza> queue = new ArrayDeque<>(4);
    private final Consumer<Stanza> retain;
    private final Consumer<Stanza> release;
    private long bytes;
    private int acknowledged;

    /**
     * Creates an empty queue. {@code retain} and {@code release} account for the memory of each stanza that enters or
     * leaves the queue.
     */
    UnacknowledgedQueue(Consumer<Stanza> retain, Consumer<Stanza> release) {
        this.retain = retain;
        this.release = release;
    }

    public void add(SentStanza sent) {
        queue.add(sent);
        bytes += sent.stanza().footprint();
        retain.accept(sent.stanza());
    }

    /** Removes the stanzas up to the client's count. Returns false and changes nothing if the count is out of range. */
    boolean acknowledge(int count) {
        // Counts wrap around, so they are compared by subtraction.
        int newlyAcknowledged = count - acknowledged;
        if (newlyAcknowledged < 0 || newlyAcknowledged > queue.size()) {
            return false;
        }
        acknowledged = count;
        for (int i = 0; i < newlyAcknowledged; i++) {
            Stanza stanza = queue.remove().stanza();
            bytes -= stanza.footprint();
            release.accept(stanza);
        }
        return true;
    }

    /**
     * Removes stanzas that were never written to a connection. {@code ages} marks them, with bit 0 for the newest
     * stanza in the queue.
     */
    void removeUnsent(BitSet ages) {
        for (int age = queue.size() - 1; age >= 0; age--) {
            SentStanza sent = queue.remove();
            if (ages.get(age)) {
                bytes -= sent.stanza().footprint();
                release.accept(sent.stanza());
            } else {
                queue.add(sent);
            }
        }
    }

    SentStanza oldest() {
        return queue.element();
    }

    boolean hasReroutableStanza() {
        for (SentStanza sent : queue) {
            if (sent.isReroutable()) {
                return true;
            }
        }
        return false;
    }

    /** Returns the number of stanzas sent so far. */
    int sent() {
        return acknowledged + queue.size();
    }

    int size() {
        return queue.size();
    }

    long bytes() {
        return bytes;
    }

    public List<SentStanza> all() {
        return List.copyOf(queue);
    }

    public int acknowledged() {
        return acknowledged;
    }

    /**
     * Restores the queue of a migrated session, and returns the number of stanzas that its previous node had reported as
     * sent. The stanzas that the standby has computed from the Raft log follow those; see {@link SentStanza#fromLog}.
     *
     * @param count the number of acknowledged stanzas, according to the replica
     * @param now the send time to record for the stanzas that were computed from the log
     */
    public int restore(int count, List<SentStanza> sent, Instant now) {
        acknowledged = count;
        sent.stream().filter(each -> !each.isFromLog()).forEach(this::add);
        int replicated = sent();
        sent.stream()
                .filter(SentStanza::isFromLog)
                .forEach(each -> add(new SentStanza(each.stanza, each.copy, now, 0)));
        return replicated;
    }

    /** Applies a client's count, but keeps the stanzas beyond {@code limit}, which then follow the client's count. */
    void acknowledgeAtMost(int limit, int clientCount) {
        if (clientCount - limit <= 0) {
            acknowledge(clientCount);
        } else if (acknowledge(limit)) {
            acknowledged = clientCount;
        }
    }

    /** Removes and returns all stanzas. */
    List<SentStanza> drain() {
        List<SentStanza> all = all();
        acknowledged = sent();
        all.forEach(sent -> release.accept(sent.stanza()));
        queue.clear();
        bytes = 0;
        return all;
    }
}
