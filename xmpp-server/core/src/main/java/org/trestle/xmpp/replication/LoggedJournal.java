package org.trestle.xmpp.replication;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Row;
import org.trestle.xmpp.archive.ArchiveDeduplicationTable;
import org.trestle.xmpp.endpoint.duplicate.InboundJournal;
import org.trestle.xmpp.session.ClientSession;

/**
 * Keeps a session's {@link InboundJournal} in the log while its node continues without the standby. If that node then fails, a
 * resent message would otherwise get a new number, and be archived twice.
 */
final class LoggedJournal {
    /** This is the footprint of about 400 entries. A longer journal is not saved. */
    private static final long MAX_FOOTPRINT = 16 << 10;

    private final Cluster cluster;

    LoggedJournal(Cluster cluster) {
        this.cluster = cluster;
    }

    /** The session's next commits follow this one in the log, so they need not wait for it. */
    void save(ClientSession session, InboundJournal journal) {
        if (journal.footprint() <= MAX_FOOTPRINT) {
            ByteBuf value = Unpooled.buffer();
            journal.write(value);
            cluster.tables()
                    .commitInEpoch(
                            cluster.self(),
                            Change.of()
                                    .put(ArchiveDeduplicationTable.TABLE, keyOf(session), ByteBufUtil.getBytes(value))
                                    .build());
        }
    }

    /** Adds the saved entries to the replica of a session that has moved to this node. */
    void complete(ClientSession session, SessionReplica replica) {
        InboundJournal journal = replica.journal();
        Row saved = cluster.tables().get(ArchiveDeduplicationTable.TABLE, keyOf(session));
        if (journal != null && saved != null) {
            journal.fillGapsFrom(InboundJournal.read(Unpooled.wrappedBuffer(saved.value())));
        }
    }

    private static String keyOf(ClientSession session) {
        return ArchiveDeduplicationTable.journalKey(session.address(), session.id());
    }
}
