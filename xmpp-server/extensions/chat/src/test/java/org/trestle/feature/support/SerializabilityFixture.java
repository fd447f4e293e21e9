package org.trestle.feature.support;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.trestle.cluster.api.NodeId;
import org.trestle.feature.pubsub.PubSubClient;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.server.TestCluster;

/** Checks that two operations which are decided from the same state on two nodes end as they do in one of their serial orders. */
public abstract class SerializabilityFixture {
    /** Starts on a node, and returns the means to wait for its result. */
    public interface Action {
        Callable<String> start(int node) throws Exception;
    }

    public interface Setup {
        void run() throws Exception;
    }

    public record Operation(String name, Action action) {}

    public TestCluster cluster;

    /** Distinguishes the names of each trial. It is removed from the results. */
    public String trial = "";

    private final Map<String, PubSubClient> clients = new HashMap<>();
    private int trials;

    @BeforeEach
    void startCluster() throws Exception {
        cluster = new TestCluster(2).withReplication();
    }

    @AfterEach
    void stopCluster() throws Exception {
        cluster.close();
    }

    /** Returns an operation whose result is that it has succeeded, or the message of its failure. */
    public static Operation onStore(String name, IntFunction<CompletionStage<?>> change) {
        return new Operation(name, node -> {
            CompletionStage<String> result = change.apply(node)
                    .thenApply(done -> "done")
                    .exceptionally(failure -> failure.getCause().getMessage());
            return () -> TestCluster.await(result);
        });
    }

    /** Connects the users of this trial to both nodes. */
    public void connect() throws Exception {
        for (PubSubClient earlier : clients.values()) {
            earlier.peer.closeStream();
        }
        for (String user : List.of("alice", "bob")) {
            for (int node = 0; node < 2; node++) {
                clients.put(user + node, new PubSubClient(cluster.node(node).client(user + trial, "r" + node)));
            }
        }
    }

    public PubSubClient client(int node, String user) {
        return clients.get(user + node);
    }

    public BareJid account(String user) {
        return BareJid.of(user + trial + "@" + TestCluster.DOMAIN);
    }

    /** Returns an IQ set whose result is its error, if it has one. */
    public Operation request(String user, Supplier<Object> to, Supplier<String> xml) {
        return new Operation(user + " to " + to.get() + ": " + xml.get(), node -> {
            PubSubClient client = client(node, user);
            String id = client.send(Iq.Type.SET, to.get(), xml.get());
            return () -> {
                Iq response = client.response(id);
                return response.isError() ? response.content().xml() : "done";
            };
        });
    }

    /** Tries every pair of the operations. */
    public void assertSerializable(Setup setup, Callable<Object> state, Operation... operations) throws Exception {
        List<String> anomalies = new ArrayList<>();
        boolean orderMatters = false;
        for (int one = 0; one < operations.length; one++) {
            for (int other = one + 1; other < operations.length; other++) {
                List<Operation> pair = List.of(operations[one], operations[other]);
                List<String> serial =
                        List.of(outcome(setup, state, pair, 0, false), outcome(setup, state, pair, 1, false));
                orderMatters |= !serial.get(0).equals(serial.get(1));
                for (int first = 0; first < 2; first++) {
                    String raced = outcome(setup, state, pair, first, true);
                    if (!serial.contains(raced)) {
                        anomalies.add(raced + " is none of " + serial);
                    }
                }
            }
        }
        assertEquals("", String.join("\n", anomalies));
        assertTrue(orderMatters, "no two operations affect each other");
    }

    /** Runs each operation on the node of its index. */
    private String outcome(Setup setup, Callable<Object> state, List<Operation> pair, int first, boolean isRaced)
            throws Exception {
        trial = "-trial" + ++trials;
        setup.run();
        int second = 1 - first;
        NodeId overtaken = cluster.node(second).id;
        Callable<String> pending = null;
        if (isRaced) {
            cluster.log().stall(overtaken);
            pending = pair.get(second).action.start(second);
            awaitDecision(second);
        }
        Map<String, Object> results = new TreeMap<>();
        results.put(pair.get(first).name, pair.get(first).action.start(first).call());
        if (pending == null) {
            pending = pair.get(second).action.start(second);
        } else {
            cluster.log().release(overtaken);
        }
        results.put(pair.get(second).name, pending.call());
        return (results + " " + state.call()).replace(trial, "");
    }

    /** Waits until the operation on a node has submitted its change, or has found that there is none. */
    public void awaitDecision(int node) throws Exception {
        cluster.settle();
    }
}
