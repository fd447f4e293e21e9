package org.trestle.cluster.api;

/** The one way in which messages tell an operator to give up a node's data. A diagnosis can be wrong, so it erases nothing. */
public final class NewNodeAdvice {
    /** An imperative clause about a node that has just been named. */
    public static final String SET_ASIDE = "stop it, and move its data aside with \"trestle data set-aside\"";

    private NewNodeAdvice() {}
}
