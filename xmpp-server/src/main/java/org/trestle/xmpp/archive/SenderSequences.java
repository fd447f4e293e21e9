package org.trestle.xmpp.archive;

import java.nio.ByteBuffer;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Directory;
import org.trestle.cluster.api.Row;
import org.trestle.xmpp.jid.Jid;

/**
 * The replicated table that holds the sequence number of each session's last archived message. The state machine rejects
 * a change whose number is not later, so a message that a client resends after a failover is archived once, even if the
 * session's previous node commits it at the same time. The key of a client's row consists of the account, the channel and the session ID.
 * The key of a row for a stream from another server has no account.
 */
public final class SenderSequences {
    public static final String TABLE = "archive-senders";

    // A session's messages are committed in order within each channel, but not across them.
    public static final char ACCOUNTS = 'a';
    public static final char ROOMS = 'r';

    private static final String STREAM_PREFIX = "/s";

    private SenderSequences() {}

    /** Makes a change conditional on the message being new. The number 0 means that the sender cannot fail over. */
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
     * Returns whether a row can be deleted, because its session has ended or its stream has been quiet for long.
     *
     * @param oldIndex a log index so old that no server resends what it sent before it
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
