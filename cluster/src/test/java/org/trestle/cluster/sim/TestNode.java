package org.trestle.cluster.sim;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.log.ReplicatedLog;
import org.trestle.cluster.log.StateMachine;
import org.trestle.cluster.state.ClusterState;
import org.trestle.cluster.state.MemberCommandSubmitter;
import org.trestle.cluster.state.MemberRecord;
import org.trestle.cluster.state.StateMachineSessionDirectory;
import org.trestle.cluster.state.StateMachineTables;
import org.trestle.cluster.transport.PeerTransport;

/** One process of a {@link StateMachineCluster} node. Only its log survives it. */
public final class TestNode {
    private final MemberRecord record;
    private final SimProcess process;
    private final PeerTransport transport;
    private final ClusterState state = new ClusterState(Long.MAX_VALUE);
    private final StateMachineTables tables;
    private final StateMachineSessionDirectory directory;
    private final MemberCommandSubmitter nodes;
    private @Nullable ReplicatedLog log;

    TestNode(StateMachineCluster cluster, MemberRecord record, SimProcess process, PeerTransport transport) {
        this.record = record;
        this.process = process;
        this.transport = transport;
        this.tables = new StateMachineTables(state, this::log, index -> cluster.everywhere(this, index))
                .withCatalog(TestTables.CATALOG);
        this.directory =
                new StateMachineSessionDirectory(state, this::log, this::id, index -> cluster.everywhere(this, index));
        this.nodes = new MemberCommandSubmitter(this::log);
    }

    void log(ReplicatedLog opened) {
        log = opened;
    }

    /** Returns the state machine for the log, which reports to the cluster's observer. */
    StateMachine machine(StateMachineCluster.Observer observer) {
        return new StateMachine() {
            @Override
            public byte[] apply(long index, byte[] command) {
                byte[] result = state.apply(index, command);
                observer.applied(TestNode.this, index, command, result);
                return result;
            }

            @Override
            public void batchApplied() {
                state.batchApplied();
            }

            @Override
            public void snapshot(DataOutput out) throws IOException {
                state.snapshot(out);
            }

            @Override
            public void restore(long index, DataInput in) throws IOException {
                state.restore(index, in);
                observer.restored(TestNode.this, index);
            }
        };
    }

    public NodeId id() {
        return record.id();
    }

    public NodeAddress address() {
        return record.cluster();
    }

    public MemberRecord record() {
        return record;
    }

    /** Returns the simulated process, which runs the node's timers and tasks. */
    public SimProcess process() {
        return process;
    }

    public PeerTransport transport() {
        return transport;
    }

    public ClusterState state() {
        return state;
    }

    public StateMachineTables tables() {
        return tables;
    }

    public StateMachineSessionDirectory directory() {
        return directory;
    }

    public MemberCommandSubmitter nodes() {
        return nodes;
    }

    public ReplicatedLog log() {
        ReplicatedLog opened = log;
        if (opened == null) {
            throw new IllegalStateException(record.name() + " has no log yet");
        }
        return opened;
    }

    @Override
    public String toString() {
        return record.name();
    }
}
