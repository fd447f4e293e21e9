package org.trestle.xmpp.archive;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.endpoint.ConnectedPeer;
import org.trestle.xmpp.endpoint.ConnectorSessions;
import org.trestle.xmpp.endpoint.FederationGateway;
import org.trestle.xmpp.endpoint.ForwardedSource;

/**
 * The replicated table that prevents duplicates in archives. For each sending session, it holds the sequence number of
 * the last archived message or room message. The state machine archives a message only if its sequence number is later than the stored
 * one. A message that a client resends after a failover is therefore archived only once, even if the session's previous
 * node commits it concurrently.
 *
 * <p>A client's row is keyed by account, channel ({@link #ACCOUNTS} or {@link #ROOMS}) and session ID. The row for a
 * connector or a stream from another server is keyed by its sequence ID alone.
 */
public final class ArchiveDeduplicationTable {
    public static final String TABLE = "archive-senders";

    // A session has two rows in this table, called channels: one for its messages to accounts, and one for its messages
    // to rooms. One row would not suffice, because messages are committed in order only within each of the two kinds.
    public static final char ACCOUNTS = 'a';
    public static final char ROOMS = 'r';

    private static final char FIRST_COPY = 'A';
    private static final int COPY_CHANNELS = 26;
    private static final String STREAM_PREFIX = "/s";

    private ArchiveDeduplicationTable() {}

    /**
     * Makes {@code change} conditional, so that a resent message is not archived twice. The change is applied only if
     * the message's sequence number, {@code number}, is later than that of the session's last archived message. Senders
     * that cannot fail over and resend pass 0, which adds no condition.
     */
    public static void requireNew(Change.Builder change, Jid sender, String session, char channel, int number) {
        requireNew(
                change,
                ConnectorSessions.isSession(session)
                        ? STREAM_PREFIX + channel + session
                        : key(sender, session, channel),
                number);
    }

    private static String key(Jid sender, String session, char channel) {
        return sender.bare() + "/" + channel + session;
    }

    /** Returns the number of a session's last message to an account or a room that this node has applied, or 0. */
    public static int lastNumberOf(Tables tables, Jid sender, String session) {
        int toAccounts = numberIn(tables.get(TABLE, key(sender, session, ACCOUNTS)));
        int toRooms = numberIn(tables.get(TABLE, key(sender, session, ROOMS)));
        return toAccounts == 0 || (toRooms != 0 && toRooms - toAccounts > 0) ? toRooms : toAccounts;
    }

    private static int numberIn(@Nullable Row row) {
        return row == null ? 0 : ByteBuffer.wrap(row.value()).getInt();
    }

    /** Returns whether this node has applied the commit of a session's message with this number, or of a later one. */
    public static boolean contains(Tables tables, Jid sender, String session, char channel, int number) {
        return covers(tables.get(TABLE, key(sender, session, channel)), number);
    }

    /** Like {@link #contains}, for the rows of {@link #requireNewOnStream}. */
    public static boolean containsOnStream(Tables tables, String stream, int number) {
        return covers(tables.get(TABLE, STREAM_PREFIX + stream), number);
    }

    private static boolean covers(@Nullable Row row, int number) {
        return row != null && numberIn(row) - number >= 0;
    }

    /** Like {@link #requireNew}, for a message from a connector, or on a resumable stream from another server. */
    public static void requireNewOnStream(Change.Builder change, String stream, int number) {
        requireNew(change, STREAM_PREFIX + stream, number);
    }

    /**
     * Like {@link #requireNew}, for a copy that a room forwards for a client. All copies have the sequence number of the
     * client's stanza, so each has a channel of its own.
     */
    public static void requireNewCopy(Change.Builder change, ForwardedSource copy) {
        ConnectedPeer sender = copy.sender();
        if (!sender.isResumable() || copy.index() >= COPY_CHANNELS) {
            return;
        }
        char channel = channelOf(copy);
        if (FederationGateway.isRemoteSession(sender.id())) {
            requireNewOnStream(change, channel + copy.sequenceId(), copy.sequenceNumber());
        } else if (sender.address() instanceof FullJid) {
            requireNew(change, sender.address(), sender.id(), channel, copy.sequenceNumber());
        }
    }

    public static char channelOf(ForwardedSource copy) {
        return (char) (FIRST_COPY + Math.min(copy.index(), COPY_CHANNELS));
    }

    private static void requireNew(Change.Builder change, String key, int number) {
        if (number != 0) {
            byte[] value = ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
            change.put(TABLE, key, value, Change.EARLIER_NUMBER);
        }
    }

    /**
     * Returns whether a row can be deleted, because its client session has ended or its server-to-server stream has
     * long been idle.
     *
     * @param oldIndex a Raft log index so old that no remote server will resend a message that was committed before it
     */
    public static boolean isObsolete(Row row, ClusterSessionDirectory directory, long oldIndex) {
        String key = row.key();
        if (key.startsWith(STREAM_PREFIX)) {
            return row.version() <= oldIndex;
        }
        int slash = key.indexOf('/');
        String session = key.substring(slash + 2);
        return directory.bindings(key.substring(0, slash)).stream()
                .noneMatch(binding -> binding.session().equals(session));
    }
}
