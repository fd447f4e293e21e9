package org.trestle.xmpp.feature;

/** Selects the IQ requests that a handler receives, by their recipient and sender. */
public enum IqHandlerScope {
    /** Requests to a local domain. */
    SERVER,
    /** Requests to an account from its own resources. */
    ACCOUNT,
    /** Requests to an account from a subscriber to its presence. */
    SUBSCRIBER,
    /** Requests to an account from any other sender. The response must not reveal whether the account exists. */
    STRANGER
}
