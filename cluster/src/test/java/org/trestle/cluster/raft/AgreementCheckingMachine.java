package org.trestle.cluster.raft;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.trestle.cluster.log.RecordingMachine;
import org.trestle.cluster.log.StateMachine;

/** One node's state machine. It checks that all nodes apply the same commands in the same order. */
final class AgreementCheckingMachine implements StateMachine {
    /** The first checksum seen for each number of applied commands. */
    private final Map<Long, Long> common;

    private final BooleanSupplier atRest;
    final RecordingMachine tally = new RecordingMachine();

    /** The number of snapshots that this machine has loaded. */
    int restores;

    /** @param atRest what {@link #isIdle} answers */
    AgreementCheckingMachine(Map<Long, Long> common, BooleanSupplier atRest) {
        this.common = common;
        this.atRest = atRest;
    }

    static Map<Long, Long> common() {
        return new HashMap<>();
    }

    @Override
    public byte[] apply(long index, byte[] command) {
        byte[] place = tally.apply(index, command);
        check();
        return place;
    }

    private void check() {
        Long first = common.putIfAbsent(tally.count(), tally.chain());
        if (first != null && first != tally.chain()) {
            throw new AssertionError("two nodes applied different commands at index " + tally.count());
        }
    }

    @Override
    public boolean isIdle() {
        return atRest.getAsBoolean();
    }

    @Override
    public void snapshot(DataOutput out) throws IOException {
        tally.snapshot(out);
    }

    @Override
    public void restore(long index, DataInput in) throws IOException {
        restores++;
        tally.restore(index, in);
        check();
    }
}
