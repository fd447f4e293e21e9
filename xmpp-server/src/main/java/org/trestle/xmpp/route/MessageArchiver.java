package org.trestle.xmpp.route;

import org.trestle.cluster.budget.Priority;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.stanza.Message;

/** The routing stage that archives messages (XEP-0313). It runs on the sender's event loop, after the filters. */
public interface MessageArchiver {
    /** The deliveries that the archiver has taken over. It makes them through {@link LogMessageRouter}. */
    enum Takeover {
        /** The message is not archived. */
        NONE,
        /** Only the sender archives the message, so the router still delivers it to the recipient. */
        SENT_CARBONS,
        /** The recipient archives the message. */
        ALL
    }

    /** Submits the message to the archives that want it, and defers its acknowledgement until it is in the log. */
    Takeover archive(Message message, Endpoint sender, DomainKind recipient);

    /** Returns whether {@link #archive} would return {@link Takeover#ALL}. The message may lack its addresses. */
    boolean isArchivedByRecipient(Message message, Jid from, Priority sender);

    /** Returns whether the account has an archive. Its clients then expect every stanza ID to be in that archive. */
    boolean hasArchive(BareJid account);
}
