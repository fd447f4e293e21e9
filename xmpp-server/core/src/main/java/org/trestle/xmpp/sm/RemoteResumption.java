package org.trestle.xmpp.sm;

import java.util.concurrent.CompletionStage;
import org.trestle.cluster.api.Binding;
import org.trestle.xmpp.stream.XmppStream;
import org.trestle.xmpp.stream.c2s.ResumeResult;

/** Resumes sessions whose state is on another node. The replication package implements it. Thread-safe. */
public interface RemoteResumption {
    /** Returns whether a migration of the session to this node is in progress. */
    boolean isIncoming(String sessionId);

    /**
     * Moves a session to this node for a client that has connected here.
     *
     * @param known the session's directory entry
     * @param acknowledged the number of stanzas that the client has received
     */
    CompletionStage<ResumeResult> resume(XmppStream stream, Binding known, int acknowledged);
}
