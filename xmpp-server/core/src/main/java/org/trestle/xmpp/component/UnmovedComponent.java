package org.trestle.xmpp.component;

import org.trestle.base.text.Plurals;

/**
 * A component that a drain has not moved to another node, or only too late.
 *
 * @param calls the number of its calls when the drain ended its connection; 0 if they are in no danger
 * @param connections the number of its connections that stay on this node
 */
public record UnmovedComponent(String domain, State state, int calls, int connections) {

    /** What has become of the component. */
    public enum State {
        /** It has no connection, and its calls wait for it. */
        AWAITED,
        /** It has no connection, and had no calls. */
        ABSENT,
        /** It has reached no other node, so the draining node serves it. */
        STAYING,
        /** It has stayed away until its calls ended. */
        CALLS_ENDED
    }

    /** Returns a clause for the operator. */
    public String describe() {
        return domain
                + switch (state) {
                    case AWAITED -> " has not connected again yet, and has " + Plurals.count(calls, "call");
                    case ABSENT -> " has not connected again";
                    case STAYING -> " has reached no other node, so it stays on this one";
                    case CALLS_ENDED -> " did not connect again in time, which ended " + Plurals.count(calls, "call");
                };
    }
}
