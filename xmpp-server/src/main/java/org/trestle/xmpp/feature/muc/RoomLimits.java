package org.trestle.xmpp.feature.muc;

import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.StateUse;
import org.trestle.xmpp.stanza.StanzaError.Condition;

/**
 * How much of the replicated state rooms may take: everybody can fill them, and the same part of it holds the settings of operators,
 * which must always have room. Any thread.
 */
final class RoomLimits {
    /** What one occupant says of himself with his presence. */
    static final int PRESENCE_BYTES = 64 << 10;

    /** One part in so many; while the whole is not known, {@link #USUAL}. */
    private static final int PART = 20;

    private static final long USUAL = 16L << 20;

    private static final int ROW = 150;

    private final AtomicLong bytes = new AtomicLong();
    private volatile long most = USUAL;

    /** A row has changed. */
    void changed(@Nullable Row before, @Nullable Row after) {
        bytes.addAndGet(size(after) - size(before));
    }

    private static long size(@Nullable Row row) {
        return row == null ? 0 : ROW + row.key().length() + (long) row.value().length;
    }

    /** Called now and then: counts anew, and asks how much there is. */
    void look(Cluster cluster, List<Row> rows) {
        bytes.set(rows.stream().mapToLong(RoomLimits::size).sum());
        StateUse state = cluster.status().state();
        most = state == null || state.limit() == 0 ? USUAL : state.limit() / PART;
    }

    boolean isFull() {
        return bytes.get() > most;
    }

    void more() throws Refused {
        Refused.when(isFull(), Condition.RESOURCE_CONSTRAINT, "the server has no memory left for more people in rooms");
    }

    /** For what rooms can do without: it must not be the reason why nobody gets in. */
    void spare() throws Refused {
        Refused.when(bytes.get() > most / 2, Condition.RESOURCE_CONSTRAINT, "the server has no memory left for this");
    }

    static void affiliations(int count) throws Refused {
        Refused.when(
                count > Room.MOST_AFFILIATIONS,
                Condition.RESOURCE_CONSTRAINT,
                "a room keeps at most " + Room.MOST_AFFILIATIONS + " affiliations");
    }

    static void presence(byte[] content) throws Refused {
        Refused.when(
                content.length > PRESENCE_BYTES,
                Condition.POLICY_VIOLATION,
                "a presence in a room has at most " + PRESENCE_BYTES + " bytes");
    }
}
