package org.trestle.xmpp.route;

import org.jspecify.annotations.Nullable;
import org.trestle.cluster.budget.Priority;
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.stanza.Message;

/** An archived message whose log entry is being applied. It is valid only during that call on the apply thread. */
public interface LogMessage {
    long index();

    /** Returns the message as it was routed, with both addresses and without stanza IDs of the local accounts. */
    Message message();

    Priority senderPriority();

    /** Returns the account that receives the message from the log, or null if it was delivered directly. */
    @Nullable
    BareJid recipient();

    /** Returns whether the sender is a local session whose account's other resources get carbon copies. */
    boolean hasSentCarbons();

    /** Returns whether the same log entry has stored the message offline, from where the recipient gets it. */
    boolean isStoredOffline();

    /** Returns whether this process submitted the message, and is therefore responsible if nobody receives it. */
    boolean isSubmittedHere();

    /** Returns the message with its ID in the account's archive (XEP-0359), if that archive has it. */
    Message withArchiveId(BareJid account);
}
