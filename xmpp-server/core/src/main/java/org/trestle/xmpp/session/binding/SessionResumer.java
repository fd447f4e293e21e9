package org.trestle.xmpp.session.binding;

import java.util.concurrent.CompletionStage;
import org.trestle.protocol.jid.BareJid;
import org.trestle.xmpp.stream.XmppStream;
import org.trestle.xmpp.stream.c2s.ResumeResult;

/** Resumes sessions (XEP-0198 5). The sm package implements it. */
@FunctionalInterface
public interface SessionResumer {
    /** Resumes an earlier session on this stream; see {@link StreamHost#resume}. */
    CompletionStage<ResumeResult> resume(XmppStream stream, BareJid account, String resumptionId, int handled);
}
