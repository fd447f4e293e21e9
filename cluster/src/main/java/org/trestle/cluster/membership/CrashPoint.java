package org.trestle.cluster.membership;

/**
 * A hook that is called before each state-changing step of a procedure, so that tests can crash the node at every step.
 */
@FunctionalInterface
public interface CrashPoint {

    /** The production hook, which does nothing. */
    CrashPoint NONE = step -> {};

    /** Called before a step. If it throws, the procedure stops as it would if the process had crashed there. */
    void before(String step);
}
