package org.trestle.base.budget;

/** Who may use a stanza handler or an HTTP route, and what a request costs. No handler can be registered without one. */
public record HandlerPolicy(AccessRule access, RequestCost cost) {}
