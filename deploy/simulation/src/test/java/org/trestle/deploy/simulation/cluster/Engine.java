package org.trestle.deploy.simulation.cluster;

/** The Raft implementation of a simulated cluster. */
public enum Engine {
    /** Atomix as a real node runs it, with batches, pipelining, background flushes and the leases of its heartbeats. */
    PRODUCTION,

    /** The in-memory engine of {@code cluster.sim}. It is faster, but commits one command of a node at a time. */
    STAND_IN;

    /** One seed in this many runs on the production engine. The number is odd, so that every theme gets its share. */
    private static final int PERIOD = 5;

    private static final int FIRST_SEED = 3;

    /**
     * Returns the engine of a seed, unless the system property {@code trestle.engine} names one. Between sites, the stand-in
     * would commit far less than a real node, so those seeds always get the production engine.
     */
    public static Engine of(long seed, Layout layout) {
        String chosen = System.getProperty("trestle.engine");
        if (chosen != null) {
            return valueOf(chosen);
        }
        return layout.hasSites() || seed % PERIOD == FIRST_SEED ? PRODUCTION : STAND_IN;
    }
}
