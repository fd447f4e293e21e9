package org.trestle.xmpp.feature;

import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.NodeId;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.stanza.Message;
import org.trestle.store.ArchiveRecord;

/**
 * Keeps offline copies of archived messages, for clients that do not read the archive. A copy for which there is no
 * room in the replicated state overflows to the disk. Each message carries its archive ID as a
 * stanza ID. Thread-safe.
 */
public interface ArchivedOfflineMessageSink {
    /**
     * Adds a copy to the change that archives the message.
     *
     * @return the task to run when the commit has succeeded or failed, or null if no copy was added
     */
    @Nullable
    Runnable addTo(Change.Builder change, BareJid account, Message message);

    /** Returns whether {@link #addOverflow} accepts a message for which {@link #addTo} has added no copy. */
    boolean canOverflow(Message message);

    /**
     * Adds a copy on disk to a change, after the write that archives the message.
     *
     * @throws StoreException if the store is full
     */
    void addOverflow(Change.Builder change, BareJid account, Message message);

    boolean hasOverflow(BareJid account);

    /** Deletes the copies on disk of these archived messages. The stage does not fail, because a copy may stay. */
    CompletionStage<Void> discardOverflow(BareJid account, List<ArchiveRecord> read);

    /** Deletes the copies on disk if the archive has them all, and none is older than {@code since}. The stage does not fail. */
    CompletionStage<Void> discardOverflow(BareJid account, Instant since);

    /** Commits a copy of a message that is already in the archive. If that fails, the sender gets an error. */
    CompletionStage<?> add(BareJid account, Message message);

    /** Notes that another node is about to {@link #add} a copy. If that node fails first, its standby does it. */
    void expect(NodeId submitter, BareJid account, Message message);

    /**
     * Deletes the account's offline copies that match {@code filter}, which receives each copy's archive ID and storage
     * time. A session that later sends its initial presence to this node does not receive the deleted copies.
     */
    void discard(BareJid account, BiPredicate<String, Instant> filter);

    /** Returns the archive IDs of the account's offline copies that were stored at or after {@code since}. */
    List<String> ids(BareJid account, Instant since);

    /**
     * Stops this node from starting to deliver the account's offline messages, while the caller decides which copies to
     * delete.
     *
     * @return the task that ends the pause. The caller must run it exactly once
     */
    Runnable pauseDelivery(BareJid account);
}
