package org.trestle.xmpp.federation.link;

import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.budget.Budget;
import org.trestle.xmpp.endpoint.duplicate.DuplicateFilter;
import org.trestle.xmpp.stanza.Presence;
import org.trestle.xmpp.stanza.StanzaCodec;

/**
 * The state of a link that survives its owner: the stanzas that the peer has not acknowledged, the duplicate filter, the
 * presence that the peer has received, and the stream to resume. The owner and its standby apply the same operations to
 * their copies. Not thread-safe.
 */
final class OutboundQueue {
    private final StanzaBuffer stanzas;
    private final SentPresences presences;
    private DuplicateFilter filter = new DuplicateFilter();
    private long lastLogIndex;
    private int lastLogNumber;
    private @Nullable String resumptionId;

    /** The peer's handled count for the stanzas that precede the queue. */
    private int handled;

    OutboundQueue(Budget budget) {
        this.stanzas = new StanzaBuffer(budget);
        this.presences = new SentPresences(budget);
    }

    /** Returns whether a stanza from the log follows those that were recorded. */
    boolean isAheadInLog(QueuedStanza stanza) {
        return stanza.logIndex() > lastLogIndex
                || (stanza.logIndex() == lastLogIndex && stanza.number() > lastLogNumber);
    }

    /** Records a stanza's origin, and returns false if the stanza is a duplicate. */
    boolean record(QueuedStanza stanza) {
        if (!stanza.isFromLog()) {
            return filter.isNew(stanza.sequenceId(), stanza.number());
        }
        if (!isAheadInLog(stanza)) {
            return false;
        }
        lastLogIndex = stanza.logIndex();
        lastLogNumber = stanza.number();
        return true;
    }

    void append(QueuedStanza stanza) {
        stanzas.add(stanza);
        if (!stanza.isFromLog() && stanza.stanza() instanceof Presence presence) {
            presences.track(presence);
        }
    }

    /** Removes the oldest stanzas, which were acknowledged or bounced. */
    void trim(int count) {
        for (int i = 0; i < count && !stanzas.isEmpty(); i++) {
            stanzas.remove();
        }
        handled += count;
    }

    /** Records that a new stream starts with the oldest stanza. {@code id} is null if it cannot be resumed. */
    void startStream(@Nullable String id) {
        resumptionId = id;
        handled = 0;
    }

    @Nullable
    String resumptionId() {
        return resumptionId;
    }

    int handled() {
        return handled;
    }

    StanzaBuffer stanzas() {
        return stanzas;
    }

    SentPresences presences() {
        return presences;
    }

    /** Releases the queue's memory, and returns its stanzas. */
    List<QueuedStanza> clear() {
        presences.clear();
        return stanzas.drain();
    }

    /** Writes everything except the stanzas and the presences, which may be too large for one frame. */
    void writeState(ByteBuf out) {
        StanzaCodec.text(out, Objects.requireNonNullElse(resumptionId, ""));
        out.writeInt(handled).writeLong(lastLogIndex).writeInt(lastLogNumber);
        filter.write(out);
    }

    void readState(ByteBuf in) {
        String id = StanzaCodec.text(in);
        resumptionId = id.isEmpty() ? null : id;
        handled = in.readInt();
        lastLogIndex = in.readLong();
        lastLogNumber = in.readInt();
        filter = DuplicateFilter.read(in);
    }
}
