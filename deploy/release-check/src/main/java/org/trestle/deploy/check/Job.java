package org.trestle.deploy.check;

import java.util.List;

/**
 * The unit that runs and has a result: the tests of one class in one stage, or a command.
 *
 * @param inputs the hash of everything on which the result depends
 * @param directory the working directory, relative to the root of the checkout
 * @param command the command, or for tests the options of their JVM
 * @param tests JUnit's unique IDs of the tests; empty for a command
 */
record Job(
        String name,
        String stage,
        Load load,
        String inputs,
        String directory,
        List<String> command,
        List<String> tests) {

    /** What a job demands of the host. A stage starts its jobs in this order. */
    enum Load {
        /** Starts nodes of the distribution, which at times use two cores. */
        CLUSTER,
        /** Uses about one core at most. */
        PROCESS,
        /** Has the tag {@code alone} or {@code browser}. */
        ALONE
    }
}
