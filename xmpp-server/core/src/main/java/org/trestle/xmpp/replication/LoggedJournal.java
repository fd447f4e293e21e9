package org.trestle.xmpp.replication;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ReplicatedStateMemoryUsage;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.StateBudgets;
import org.trestle.cluster.api.Tables;
import org.trestle.xmpp.archive.ArchiveDeduplicationTable;
import org.trestle.xmpp.endpoint.duplicate.InboundJournal;
import org.trestle.xmpp.session.ClientSession;

/**
 * Keeps a session's {@link InboundJournal} in the log while its node continues without the standby. If that node then fails, a
 * resent message would otherwise get a new number, and be archived twice.
 */
final class LoggedJournal {
    private static final Logger LOG = LoggerFactory.getLogger(LoggedJournal.class);

    /** This is the footprint of about 400 entries. A longer journal is not saved. */
    private static final long MAX_FOOTPRINT = 16 << 10;

    private final Cluster cluster;
    private final AtomicBoolean hasWarned = new AtomicBoolean();

    LoggedJournal(Cluster cluster) {
        this.cluster = cluster;
    }

    /** The session's next commits follow this one in the log, so they need not wait for it. */
    void save(ClientSession session, InboundJournal journal) {
        Tables tables = cluster.tables();
        ReplicatedStateMemoryUsage.Part share = tables.use(StateBudgets.STATE_SESSIONS);
        if (journal.footprint() > MAX_FOOTPRINT) {
            onNotSaved("it has more than 400 entries");
        } else if (share.bytes() > share.limit() / 2) {
            // The state machine always admits this table, and journals must not take the space that logins need.
            onNotSaved("more than half of the budget " + share.name() + " is in use");
        } else {
            ByteBuf value = Unpooled.buffer();
            journal.write(value);
            Change change = Change.of()
                    .put(ArchiveDeduplicationTable.TABLE, keyOf(session), ByteBufUtil.getBytes(value))
                    .build();
            tables.commitInEpoch(cluster.self(), change).whenComplete((outcome, failure) -> {
                if (failure != null) {
                    onNotSaved("its commit failed");
                }
            });
        }
    }

    /** Allows one warning for the next standby. */
    void onStandbyChanged() {
        hasWarned.set(false);
    }

    private void onNotSaved(String reason) {
        if (hasWarned.compareAndSet(false, true)) {
            LOG.warn(
                    "the standby does not respond, and a session's journal was not saved in the log, because {};"
                            + " if this node fails before it has a standby again, resent messages may be archived twice",
                    reason);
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
