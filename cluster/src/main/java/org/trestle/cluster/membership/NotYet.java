package org.trestle.cluster.membership;

/** Signals a temporary failure; a retry may succeed. */
final class NotYet extends Exception {
    private static final long serialVersionUID = 1L;

    NotYet(String words) {
        super(words);
    }
}
