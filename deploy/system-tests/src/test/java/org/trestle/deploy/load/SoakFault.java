package org.trestle.deploy.load;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.Namespaces;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.client.MessageTracker;

/** The faults of a soak run. Each ends with all nodes running and connected. */
enum SoakFault {
    STOP("a node is stopped and started") {
        @Override
        void apply(Environment scene) throws IOException, InterruptedException {
            NodeProcess node = scene.anyButFirst();
            node.stop();
            scene.pause(3000);
            node.start();
        }
    },
    KILL("a node is killed and started") {
        @Override
        void apply(Environment scene) throws IOException, InterruptedException {
            NodeProcess node = scene.anyButFirst();
            scene.kill(node);
            scene.pause(3000);
            node.start();
        }
    },
    FREEZE("a node is paused for a while") {
        @Override
        void apply(Environment scene) throws IOException, InterruptedException {
            NodeProcess node = scene.any();
            node.freeze();
            scene.pause(8000);
            node.thaw();
        }
    },
    CUT("a node is partitioned for a while") {
        @Override
        void apply(Environment scene) throws IOException, InterruptedException {
            int number = scene.cluster().nodes().indexOf(scene.any()) + 1;
            scene.network().setLinkUp(number, false);
            scene.pause(8000);
            scene.network().setLinkUp(number, true);
        }
    },
    RESTART_TWO("all are killed, and two are started: they must serve without the third") {
        @Override
        void apply(Environment scene) throws IOException, InterruptedException {
            List<NodeProcess> order = scene.inAnyOrder();
            for (NodeProcess node : order) {
                scene.kill(node);
            }
            order.get(0).start();
            scene.pause(1500);
            order.get(1).start();
            scene.awaitServing(order.subList(0, 2));
            order.get(2).start();
        }
    },
    RESTART_ALL("all are stopped or killed, and started") {
        @Override
        void apply(Environment scene) throws IOException, InterruptedException {
            boolean kill = scene.random().nextBoolean();
            for (NodeProcess node : scene.inAnyOrder()) {
                if (kill) {
                    scene.kill(node);
                } else {
                    node.stop();
                }
            }
            for (NodeProcess node : scene.inAnyOrder()) {
                node.start();
                scene.pause(1000);
            }
        }
    };

    /** Allows three JVMs to start on a busy host. */
    private static final Duration LIMIT = Duration.ofMinutes(10);

    /** The environment in which a fault is applied. */
    record Environment(ProcessCluster cluster, Namespaces network, MessageTracker tracker, Random random) {
        void kill(NodeProcess node) throws IOException, InterruptedException {
            node.kill();
            tracker.killed(node);
        }

        NodeProcess any() {
            return cluster.nodes().get(random.nextInt(3));
        }

        /** The first node keeps its process, because a restart would hide a leak. */
        NodeProcess anyButFirst() {
            return cluster.nodes().get(1 + random.nextInt(2));
        }

        List<NodeProcess> inAnyOrder() {
            List<NodeProcess> nodes = new ArrayList<>(cluster.nodes());
            Collections.shuffle(nodes, random);
            return nodes;
        }

        void pause(int maxMillis) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(random.nextInt(maxMillis)));
        }

        /** Waits until the nodes are ready. A connected majority must recover, whatever happened before. */
        void awaitServing(List<NodeProcess> nodes) {
            for (NodeProcess node : nodes) {
                Await.untilTrue(
                        LIMIT,
                        () -> node + " serves; " + cluster.status(node) + node.tail(),
                        () -> node.state().matches("LEADER|FOLLOWER"));
            }
        }
    }

    private final String description;

    SoakFault(String description) {
        this.description = description;
    }

    String description() {
        return description;
    }

    boolean restartsAllNodes() {
        return this == RESTART_TWO || this == RESTART_ALL;
    }

    abstract void apply(Environment scene) throws IOException, InterruptedException;
}
