package org.trestle.base.budget;

/**
 * Who may use a stanza handler or an HTTP route, and what a request costs. No handler can be registered without one.
 *
 * <p>Available presence, non-stanza elements, the end of a subscription and the responses to the server's own requests are charged but never
 * refused, except that another server's responses are dropped at its limit.
 */
public record HandlerPolicy(AccessRule access, RequestCost cost) {}
