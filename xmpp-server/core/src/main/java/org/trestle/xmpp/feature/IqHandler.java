package org.trestle.xmpp.feature;

/** Handles one kind of IQ request on the sender's event loop. It must not block, and may respond later. */
@FunctionalInterface
public interface IqHandler {
    void handle(IqRequest request);
}
