package org.trestle.xmpp.feature;

import java.util.concurrent.CompletionStage;
import org.trestle.protocol.jid.Jid;

/**
 * A command that users and programs execute on the server, in one or more steps (XEP-0050). Its methods run on any
 * event loop and must not block.
 */
public interface AdHocCommand {

    /** Returns the node that identifies the command in the protocol. */
    String node();

    /** Returns the human-readable name. */
    String title();

    /**
     * Returns whether service discovery lists the command. Unsupported commands are not listed; executing one only
     * returns an explanation of why it is unavailable.
     */
    default boolean listed() {
        return true;
    }

    /** Returns whether the authenticated {@code requester} may execute the command. This is checked again at each step. */
    boolean permits(Jid requester);

    /**
     * Returns the first step: a form, or the result if no input is needed. A failed stage is reported as an internal
     * error.
     */
    CompletionStage<AdHocStep> begin(Jid requester);
}
