package org.trestle.deploy.failover;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.client.TestClient;

/** Chats at 20 messages per second with a user whose node is partitioned. Each message must be delivered, stored or returned. */
final class ChatAcrossPartition {
    private static final int BEFORE = 20;
    private static final int MESSAGES = 120;
    private static final long EVERY_MILLIS = 50;

    /** Messages handled in the last second before the partition are duplicated if their acknowledgement was lost. */
    private static final int MAX_DUPLICATES = 20;

    private ChatAcrossPartition() {}

    /** Partitions a node or reconnects it. */
    interface Cut {
        void apply(int node, boolean cut) throws IOException, InterruptedException;
    }

    static void assertNoMessageLost(ProcessCluster cluster, Cut cut) throws Exception {
        NodeProcess cutOff = cluster.follower();
        int number = cluster.nodes().indexOf(cutOff) + 1;
        List<NodeProcess> others =
                cluster.nodes().stream().filter(node -> node != cutOff).toList();
        try (TestClient alice = TestClient.login(others.get(0), "alice", "alice's password", "desk")) {
            TestClient bob = TestClient.loginManaged(cutOff, "bob", "bob's password", "phone");
            CountDownLatch begun = new CountDownLatch(BEFORE);
            CountDownLatch all = new CountDownLatch(MESSAGES);
            List<String> sent = new ArrayList<>();
            AtomicInteger next = new AtomicInteger();
            ScheduledExecutorService timer = Executors.newScheduledThreadPool(2);
            try {
                timer.scheduleAtFixedRate(
                        () -> {
                            if (sent.size() < MESSAGES) {
                                String id = cutOff + "-to-bob-" + sent.size();
                                send(alice, bob.jid(), id);
                                sent.add(id);
                                begun.countDown();
                                all.countDown();
                            }
                        },
                        0,
                        EVERY_MILLIS,
                        TimeUnit.MILLISECONDS);
                timer.scheduleAtFixedRate(
                        () -> send(bob, alice.jid(), cutOff + "-to-alice-" + next.getAndIncrement()),
                        0,
                        EVERY_MILLIS,
                        TimeUnit.MILLISECONDS);
                assertTrue(begun.await(60, TimeUnit.SECONDS));
                cut.apply(number, true);
                assertTrue(all.await(60, TimeUnit.SECONDS));
            } finally {
                timer.shutdownNow();
                assertTrue(timer.awaitTermination(60, TimeUnit.SECONDS));
            }
            Await.untilTrue(
                    Await.TIMEOUT,
                    () -> cutOff + " is lost: " + cluster.status(others.get(0)),
                    () -> cluster.status(others.get(0)).contains("2 of 3 up"));
            Set<String> taken = bob.acknowledged();
            bob.cut();
            cut.apply(number, false);
            cluster.awaitHealthy();
            try (TestClient later = TestClient.login(others.get(1), "bob", "bob's password", "phone")) {
                awaitEach("from alice, delivered, stored or returned", sent, bob, later, alice);
                awaitEach("from bob, accepted by " + cutOff + " and delivered", taken, alice);
            }
        }
    }

    private static void send(TestClient from, String to, String id) {
        try {
            from.messageWithId(to, id);
        } catch (Exception closed) {
            // The node has fenced itself. A message that was not sent does not count as lost.
        }
    }

    private static void awaitEach(String what, Iterable<String> ids, TestClient... where) {
        List<String> wanted = new ArrayList<>();
        ids.forEach(wanted::add);
        List<String> found = new ArrayList<>();
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "all " + wanted.size() + " messages " + what + "; missing: "
                        + wanted.stream().filter(id -> !found.contains(id)).toList(),
                () -> {
                    found.clear();
                    for (TestClient client : where) {
                        found.addAll(client.ids());
                    }
                    return found.containsAll(wanted);
                });
        found.retainAll(wanted);
        int duplicates = found.size() - new HashSet<>(found).size();
        assertTrue(duplicates <= MAX_DUPLICATES, duplicates + " duplicates among " + wanted.size() + " " + what);
    }
}
