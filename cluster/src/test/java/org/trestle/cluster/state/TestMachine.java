package org.trestle.cluster.state;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.NodeId;

/** A state machine without a log. Commands are applied directly, one per entry. */
final class TestMachine {
    static final NodeId A = new NodeId("00000000000000a1");
    static final NodeId B = new NodeId("00000000000000b2");
    static final NodeId C = new NodeId("00000000000000c3");

    final ClusterState state = new ClusterState(Long.MAX_VALUE);
    private long index;

    /** A and B are up, in the epochs 1 and 2. */
    static TestMachine withTwoNodes() {
        TestMachine machine = new TestMachine();
        machine.up(A, 1);
        machine.up(B, 2);
        return machine;
    }

    StateMachineResult apply(Command command) {
        index++;
        return StateMachineResult.decode(state.apply(index, CommandCodec.encode(command)));
    }

    StateMachineResult.Status status(Command command) {
        return apply(command).status();
    }

    StateMachineResult up(NodeId node, int host) {
        return apply(new Command.NodeUp(member(node, host)));
    }

    StateMachineResult.Status bind(NodeId node, String resource, String session) {
        return status(new Command.Bind(node, state.epochs().epoch(node), "alice@x", resource, session, new byte[0]));
    }

    StateMachineResult.Status attach(NodeId node, String connection) {
        return status(new Command.Attach(node, state.epochs().epoch(node), "cb1.x", connection));
    }

    StateMachineResult.Status put(String key, String value) {
        return status(
                new Command.Write(Change.of().put("users", key, utf8(value)).build()));
    }

    static MemberRecord member(NodeId node, int host) {
        return new MemberRecord(
                node, "node" + host, new NodeAddress("10.0.0." + host, 5290), new NodeAddress("10.0.0." + host, 5222));
    }

    static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    static byte[] snapshot(ClusterState state) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        state.snapshot(new DataOutputStream(bytes));
        return bytes.toByteArray();
    }

    static void restore(ClusterState state, long index, byte[] snapshot) throws IOException {
        state.restore(index, new DataInputStream(new ByteArrayInputStream(snapshot)));
    }
}
