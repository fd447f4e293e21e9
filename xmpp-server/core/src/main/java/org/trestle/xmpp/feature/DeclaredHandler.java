package org.trestle.xmpp.feature;

import org.trestle.base.budget.HandlerPolicy;
import org.trestle.protocol.stanza.Iq;

/** A registered stanza handler with its policy. The access matrix test is generated from these records. */
public sealed interface DeclaredHandler {
    HandlerPolicy policy();

    /** The handler of one kind of IQ request to the server or to an account. */
    record Request(Iq.Type type, String name, String namespace, IqHandlerScope scope, HandlerPolicy policy)
            implements DeclaredHandler {}

    /** The handler of one kind of IQ request from a client that has not authenticated. */
    record PreAuthRequest(String name, String namespace, HandlerPolicy policy) implements DeclaredHandler {}

    /** The handler of a non-stanza element. The protocols have no error for these, so it is charged but never refused. */
    record Nonza(String name, String namespace, HandlerPolicy policy) implements DeclaredHandler {}

    /** The handler of presence subscriptions. Of these stanzas, only a request is refused for its cost. */
    record Subscriptions(HandlerPolicy policy) implements DeclaredHandler {}

    /** A listener for the available presence of sessions. The presence has taken effect, so it is never refused. */
    record PresenceListener(String name, HandlerPolicy policy) implements DeclaredHandler {}

    /**
     * The handler of the responses to the server's own IQ requests whose ID starts with {@code prefix}. A response cannot
     * be answered, so one that the policy does not admit is dropped.
     */
    record Responses(String prefix, HandlerPolicy policy) implements DeclaredHandler {}

    /** A service with its own domains, whose usual first label is {@code name}. */
    record Service(String name, HandlerPolicy policy) implements DeclaredHandler {}
}
