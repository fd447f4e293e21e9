package org.trestle.xmpp.archive;

import java.nio.ByteBuffer;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Directory;
import org.trestle.cluster.api.Row;
import org.trestle.xmpp.jid.Jid;

/**
 * The replicated table that prevents duplicates in archives. It holds the sequence number of each sender session's last
 * archived message, and the state machine rejects a change unless its number is later. A message that a client resends
 * after a failover is therefore archived only once, even if the session's previous node commits it concurrently.
 *
 * <p>A client's row is keyed by account, channel ({@link #ACCOUNTS} or {@link #ROOMS}) and session ID. The row for a
 * stream from another server is keyed by the stream alone.
 */
public final class ArchiveDeduplicationTable {
    public static final String TABLE = "archive-senders";

    // The two channels: messages to accounts and messages to rooms. Each has its own row, because a session's messages
    // are committed in order only within one channel.
    public static final char ACCOUNTS = 'a';
    public static final char ROOMS = 'r';

    private static final String STREAM_PREFIX = "/s";

    private ArchiveDeduplicationTable() {}

    /**
     * Adds a condition to {@code change}: it is applied only if {@code number} is later than that of the session's last
     * archived message. The number 0 adds no condition; it is used for senders that cannot fail over and resend.
     */
    public static void requireNew(Change.Builder change, Jid sender, String session, char channel, int number) {
        requireNew(change, sender.bare() + "/" + channel + session, number);
    }

    /** Like {@link #requireNew}, for a message on a resumable stream from another server. */
    public static void requireNewOnStream(Change.Builder change, String stream, int number) {
        requireNew(change, STREAM_PREFIX + stream, number);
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
    public static boolean isObsolete(Row row, Directory directory, long oldIndex) {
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
