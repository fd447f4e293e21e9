package org.trestle.deploy.bridge;

import java.io.IOException;

/** The entry point of {@code deploy/quickstart --failover}, which kills a node under traffic and prints the effect. */
public final class FailoverDemoMain {
    private FailoverDemoMain() {}

    public static void main(String[] words) throws IOException, InterruptedException {
        try {
            System.exit(new FailoverDemo(Arguments.of(words, 0)).run() ? 0 : 1);
        } catch (IllegalArgumentException e) {
            System.err.println("failover demo: " + e.getMessage());
            System.exit(2);
        }
    }
}
