package org.trestle.xmpp.archive;

import java.nio.ByteBuffer;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Directory;
import org.trestle.xmpp.jid.Jid;

/**
 * The replicated table that holds the sequence number of each session's last archived message. The state machine rejects
 * a change whose number is not later, so a message that a client resends after a failover is archived once, even if the
 * session's previous node commits it at the same time. A key consists of the account, the channel and the session ID.
 */
public final class SenderSequences {
    public static final String TABLE = "archive-senders";

    // A session's messages are committed in order within each channel, but not across them.
    public static final char ACCOUNTS = 'a';
    public static final char ROOMS = 'r';

    private SenderSequences() {}

    /** Makes a change conditional on the message being new. The number 0 means that the sender cannot fail over. */
    public static void requireNew(Change.Builder change, Jid sender, String session, char channel, int number) {
        if (number != 0) {
            byte[] value = ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
            change.put(TABLE, sender.bare() + "/" + channel + session, value, Change.EARLIER_NUMBER);
        }
    }

    /** Returns whether the session of a row has ended, so that the row can be deleted. */
    public static boolean hasEnded(String key, Directory directory) {
        int slash = key.indexOf('/');
        String session = key.substring(slash + 2);
        return directory.bindings(key.substring(0, slash)).stream()
                .noneMatch(binding -> binding.session().equals(session));
    }
}
