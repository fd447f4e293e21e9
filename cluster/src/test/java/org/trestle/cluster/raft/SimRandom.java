package org.trestle.cluster.raft;

import java.util.Random;

/** Replaces Atomix's random generator with a seeded one. */
public final class SimRandom extends Random {
    private static final long serialVersionUID = 1;

    public SimRandom() {
        super(SimWorld.random.nextLong());
    }
}
