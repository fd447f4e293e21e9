package org.trestle.xmpp.session;

import java.util.List;
import java.util.concurrent.CompletionStage;
import org.trestle.protocol.xml.Element;

/** Applies one feature's part of a Bind 2 request (XEP-0386) to a new session, before the client learns its address. */
@FunctionalInterface
public interface InlineBindHandler {

    /**
     * Runs on the session's event loop for every Bind 2 request, after the handlers of earlier features have completed. If
     * the stage fails, the stream is closed with a retryable error.
     *
     * @param request the {@code <bind/>} element, which may or may not ask for this feature
     * @return the elements to add to {@code <bound/>}
     */
    CompletionStage<List<Element>> apply(UserSession session, Element request);
}
