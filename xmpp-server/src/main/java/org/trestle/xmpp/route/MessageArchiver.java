package org.trestle.xmpp.route;

import org.trestle.cluster.budget.Priority;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.stanza.Message;

/** The routing stage that archives messages (XEP-0313). It runs on the sender's event loop, after the filters. */
public interface MessageArchiver {
    /**
     * Which deliveries of a message the archiver performs instead of the router. It performs them through
     * {@link CommittedMessageRouter} when the message's log entry is applied.
     */
    enum Takeover {
        /** The message is not archived. */
        NONE,
        /**
         * Only the sender's account archives the message. The archiver sends the sender's carbon copies, and the router
         * still delivers the message to the recipient.
         */
        SENT_CARBONS,
        /** The recipient's account archives the message. The archiver delivers the message and all carbon copies. */
        ALL
    }

    /**
     * Submits the message to the sender's and the recipient's archives, where enabled. The XEP-0198 acknowledgement to
     * the sender is deferred until the message is committed.
     */
    Takeover archive(Message message, Endpoint sender, DomainKind recipient);

    /**
     * Returns whether the recipient's account would archive the message, in which case {@link #archive} returns
     * {@link Takeover#ALL}. The message's {@code from} and {@code to} may still be unset.
     */
    boolean isArchivedByRecipient(Message message, Jid from, Priority sender);

    /** Returns whether the account has an archive. Its clients then expect every stanza ID to be in that archive. */
    boolean hasArchive(BareJid account);
}
