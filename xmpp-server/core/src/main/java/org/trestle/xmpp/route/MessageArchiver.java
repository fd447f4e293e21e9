package org.trestle.xmpp.route;

import org.trestle.base.budget.Priority;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.StanzaErrorException;
import org.trestle.xmpp.endpoint.ConnectedPeer;
import org.trestle.xmpp.endpoint.ForwardedSource;

/** The routing stage that archives messages (XEP-0313). It runs on the sender's event loop, after the filters. */
public interface MessageArchiver {
    /**
     * Tells the router which deliveries of a message it must skip because the archiver performs them. The archiver does
     * so through {@link CommittedMessageRouter}, when the message's Raft log entry is applied.
     */
    enum Takeover {
        /** The message is not archived, so the router delivers it and its carbon copies. */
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
    Takeover archive(Message message, ConnectedPeer sender, DomainKind recipient);

    /**
     * Returns whether the recipient's account would archive the message, in which case {@link #archive} returns
     * {@link Takeover#ALL}. This may be called before the message's {@code from} and {@code to} attributes have been
     * set.
     */
    boolean isArchivedByRecipient(Message message, Jid from, Priority sender);

    /**
     * Submits a private message or an invitation that a room forwards to its recipient's archive. Returns true if the
     * archiver delivers the message, and false if the recipient does not archive it.
     *
     * @throws StanzaErrorException if the store refuses the message
     */
    boolean archiveForwarded(Message message, Jid originator, ForwardedSource source) throws StanzaErrorException;

    /** Returns whether the account has an archive. Its clients then expect every stanza ID to be in that archive. */
    boolean hasArchive(BareJid account);
}
