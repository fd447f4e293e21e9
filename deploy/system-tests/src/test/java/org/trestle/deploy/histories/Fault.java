package org.trestle.deploy.histories;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.trestle.deploy.backup.BackupFaults;
import org.trestle.deploy.backup.Rollback;
import org.trestle.deploy.failover.MachineSnapshot;
import org.trestle.deploy.history.HistoryEvent.EventType;
import org.trestle.deploy.history.HistoryFile;
import org.trestle.deploy.storage.StoreFaults;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.FakeTime;
import org.trestle.deploy.support.Namespaces;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.client.RestartTraffic;

/** A failure or a maintenance operation that hits a cluster of three nodes while a history is recorded. */
public enum Fault {
    KILL("is killed (`kill -9`), and started again", false) {
        @Override
        void begin(Environment scene, int node) throws IOException, InterruptedException {
            scene.kill(node);
        }

        @Override
        void end(Environment scene, int node) throws IOException {
            scene.cluster.node(node).start();
        }
    },
    POWER_CUT("loses power during a flush, and with it the page cache and half of its disk's cache", false) {
        @Override
        void begin(Environment scene, int node) throws IOException, InterruptedException {
            scene.cutPower(List.of(node));
        }

        @Override
        void end(Environment scene, int node) throws IOException, InterruptedException {
            scene.network.setLinkUp(node, true);
            scene.cluster.node(node).start();
        }
    },
    BLACKOUT("and both others lose power at the same moment, during a flush", false) {
        @Override
        void begin(Environment scene, int node) throws IOException, InterruptedException {
            scene.cutPower(List.of(1, 2, 3));
        }

        @Override
        void end(Environment scene, int node) throws IOException, InterruptedException {
            for (int each = 1; each <= 3; each++) {
                POWER_CUT.end(scene, each);
            }
        }
    },
    STOP("is paused (`SIGSTOP`), and then continues", false) {
        @Override
        void begin(Environment scene, int node) throws IOException, InterruptedException {
            scene.cluster.node(node).freeze();
        }

        @Override
        void end(Environment scene, int node) throws IOException, InterruptedException {
            scene.cluster.node(node).thaw();
        }
    },
    CUT("is partitioned from the other nodes, but not from its clients", true) {
        @Override
        void begin(Environment scene, int node) throws IOException, InterruptedException {
            scene.network.drop(node, true, "ip saddr " + scene.others(node));
            scene.network.drop(node, false, "ip daddr " + scene.others(node));
        }
    },
    DEAF("can send to the other nodes, but not receive from them", true) {
        @Override
        void begin(Environment scene, int node) throws IOException, InterruptedException {
            scene.network.drop(node, true, "ip saddr " + scene.others(node));
        }
    },
    MUTE("can receive from the other nodes, but not send to them", true) {
        @Override
        void begin(Environment scene, int node) throws IOException, InterruptedException {
            scene.network.drop(node, false, "ip daddr " + scene.others(node));
        }

        /**
         * A leader first becomes a follower of its successor, which is elected within two election timeouts and then
         * waits a full lease.
         */
        @Override
        long silentAfter(long lease) {
            return lease + lease / 8 + 2 * 3 * lease / 20;
        }
    },
    SPLIT("is partitioned from one other node", false) {
        @Override
        void begin(Environment scene, int node) throws IOException, InterruptedException {
            String other = scene.network.address(node % 3 + 1);
            scene.network.drop(node, true, "ip saddr " + other);
            scene.network.drop(node, false, "ip daddr " + other);
        }
    },
    UNPLUG("is disconnected from all nodes and clients", true) {
        @Override
        void begin(Environment scene, int node) throws IOException, InterruptedException {
            scene.network.setLinkUp(node, false);
        }

        @Override
        void end(Environment scene, int node) throws IOException, InterruptedException {
            scene.network.setLinkUp(node, true);
        }
    },
    LOSS("loses a fifth of all packets in both directions", false) {
        @Override
        void begin(Environment scene, int node) throws IOException, InterruptedException {
            scene.network.drop(node, true, "numgen random mod 100 < 20");
            scene.network.drop(node, false, "numgen random mod 100 < 20");
        }
    },
    DELAY("is behind a link of 400 kbit/s that queues packets for up to 0.8 s", false) {
        @Override
        void begin(Environment scene, int node) throws IOException, InterruptedException {
            scene.network.limitBandwidth(node, 400, LAG_MILLIS);
        }

        @Override
        void end(Environment scene, int node) throws IOException, InterruptedException {
            scene.network.removeBandwidthLimit(node);
        }
    },
    CLOCK("has a clock that jumps by between a minute and a year, and back", false) {
        @Override
        int node(Random random) {
            return Environment.CLOCK;
        }

        @Override
        void begin(Environment scene, int node) throws IOException {
            int seconds = List.of(60, 7_200, 3 * 86_400, 365 * 86_400).get(scene.random.nextInt(4));
            scene.time.add(scene.random.nextBoolean() ? seconds : -seconds);
        }

        @Override
        void end(Environment scene, int node) throws IOException {
            scene.time.add(0);
        }
    },
    CLOCK_RESTART("is killed, and starts with a clock that is wrong by between a minute and a year", false) {
        @Override
        int node(Random random) {
            return Environment.CLOCK;
        }

        @Override
        void begin(Environment scene, int node) throws IOException, InterruptedException {
            scene.kill(node);
            CLOCK.begin(scene, node);
            scene.cluster.node(node).start();
        }

        @Override
        void end(Environment scene, int node) throws IOException, InterruptedException {
            pause(5_000); // The users send messages through the node while its clock is wrong.
            CLOCK.end(scene, node);
        }
    },
    ROTATE_CA("replaces the cluster's CA and the keys of all nodes", false) {
        @Override
        void begin(Environment scene, int node) {
            scene.cluster.node(node).command("xmpp", "cluster", "ca", "rotate");
        }

        @Override
        void end(Environment scene, int node) {}
    },
    DISK("runs out of disk space and stops; space is freed, and it is started again", false) {
        @Override
        int node(Random random) {
            return Environment.DISK;
        }

        @Override
        void begin(Environment scene, int node) throws IOException {
            Path disk = scene.cluster.node(node).directory();
            try (RandomAccessFile file =
                    new RandomAccessFile(disk.resolve("fill").toFile(), "rw")) {
                byte[] block = new byte[1 << 20];
                while (disk.toFile().getUsableSpace() >= block.length) {
                    file.write(block);
                }
            }
        }

        @Override
        void end(Environment scene, int number) throws IOException {
            NodeProcess node = scene.cluster.node(number);
            Await.untilTrue(Await.TIMEOUT, () -> "the node stops:\n" + node.tail(), () -> !node.alive());
            Files.delete(node.directory().resolve("fill"));
            node.start();
        }
    },
    STALL_STORE("has its `store` directory frozen until the others serve without it", false) {
        @Override
        int node(Random random) {
            return StalledDisks.STORE;
        }

        @Override
        void begin(Environment scene, int node) throws IOException {
            scene.stalls.freeze(node);
        }

        @Override
        void end(Environment scene, int node) throws IOException, InterruptedException {
            scene.stalls.thaw(node);
        }
    },
    STALL_DATA("has its whole data directory frozen until the others serve without it", false) {
        @Override
        int node(Random random) {
            return StalledDisks.DATA;
        }

        @Override
        void begin(Environment scene, int node) throws IOException {
            scene.stalls.freeze(node);
        }

        @Override
        void end(Environment scene, int node) throws IOException, InterruptedException {
            scene.stalls.thaw(node);
        }
    },
    DAMAGED_PAGE("is restarted with a flipped bit in its store, which it must find and repair", false) {
        @Override
        void begin(Environment scene, int node) throws IOException, InterruptedException {
            StoreFaults.damagePage(scene.cluster.node(node), scene.random);
        }

        @Override
        void end(Environment scene, int node) {
            StoreFaults.verifyCopies(scene.cluster, node);
        }
    },
    CONCURRENT_COMMANDS("runs `xmpp store rebuild` at the same moment as both other nodes", false) {
        @Override
        void begin(Environment scene, int node) throws InterruptedException {
            StoreFaults.rebuildEverywhere(scene.cluster);
        }

        @Override
        void end(Environment scene, int node) {
            StoreFaults.verifyCopies(scene.cluster, node);
        }
    },
    KILLED_REBUILD("is killed while it rebuilds its store, and started again", false) {
        @Override
        void begin(Environment scene, int node) throws InterruptedException {
            StoreFaults.awaitCompleteCopies(scene.cluster);
            scene.cluster.node(node).command("xmpp", "store", "rebuild");
            scene.kill(node);
        }

        @Override
        void end(Environment scene, int node) throws IOException {
            scene.cluster.node(node).start();
            StoreFaults.verifyCopies(scene.cluster, node);
        }
    },
    DRAIN("is drained (`node drain --wait`) and put back into service", false) {
        @Override
        void begin(Environment scene, int node) {
            RestartTraffic.drain(scene.cluster.node(node));
        }

        @Override
        void end(Environment scene, int node) {
            scene.cluster.node(node).command("node", "undrain");
        }
    },
    RESTART("is stopped with `SIGTERM`, without a drain, and started again", false) {
        @Override
        void begin(Environment scene, int node) throws InterruptedException {
            scene.cluster.node(node).stop();
        }

        @Override
        void end(Environment scene, int node) throws IOException {
            scene.cluster.node(node).start();
        }
    },
    ROLLING("is drained, stopped and started, and then each of the others", false) {
        @Override
        void begin(Environment scene, int first) throws IOException, InterruptedException {
            for (int i = 0; i < 3; i++) {
                NodeProcess node = scene.cluster.node((first + i) % 3 + 1);
                RestartTraffic.drain(node);
                node.stop();
                node.start();
                scene.cluster.awaitHealthy();
            }
        }

        @Override
        void end(Environment scene, int node) {}
    },
    ROLLBACK("takes a backup; one user leaves the room and another joins; it rolls back to the backup", false) {
        @Override
        void begin(Environment scene, int node) throws IOException, InterruptedException {
            scene.rollback.run(scene.cluster.node(node));
        }

        @Override
        void end(Environment scene, int node) {
            scene.rollback.finish();
        }
    },
    INTERRUPTED_ROLLBACK(
            "runs a rollback of a reused name, which is killed halfway and repeated on another node", false) {
        @Override
        void begin(Environment scene, int node) throws IOException, InterruptedException {
            BackupFaults faults = new BackupFaults(scene.cluster, scene.history);
            faults.interruptRollback(node);
            faults.finish();
        }

        @Override
        void end(Environment scene, int node) {}
    },
    RESTORE("takes a backup under writes, which is restored to three new nodes and compared", false) {
        @Override
        void begin(Environment scene, int node) throws IOException, InterruptedException {
            BackupFaults faults = new BackupFaults(scene.cluster, scene.history);
            faults.restoreToNewNodes(node, HistoriesIT.USERS);
            faults.finish();
        }

        @Override
        void end(Environment scene, int node) {}
    },
    SNAPSHOT("is killed, and restored from a snapshot of its disk that is 3 s old", false) {
        @Override
        void begin(Environment scene, int node) throws IOException, InterruptedException {
            scene.restoreSnapshots(node);
        }

        @Override
        void end(Environment scene, int node) throws IOException {
            scene.cluster.node(node).start();
        }
    },
    TWO_SNAPSHOTS("and another are killed, and restored from snapshots of their disks that are 3 s old", false) {
        @Override
        void begin(Environment scene, int node) throws IOException, InterruptedException {
            scene.restoreSnapshots(node, scene.another(node));
        }

        @Override
        void end(Environment scene, int node) throws IOException, InterruptedException {
            DOUBLE_KILL.end(scene, node);
        }
    },
    CLONE("is cloned; the clone runs at another address until both it and the cluster report it", false) {
        @Override
        void begin(Environment scene, int node) throws IOException, InterruptedException {
            MachineSnapshot snapshot = MachineSnapshot.of(scene.cluster.node(node));
            NodeProcess clone = snapshot.startClone(scene.network.address(254));
            NodeProcess other = scene.cluster.node(node % 3 + 1);
            try {
                Await.untilTrue(
                        Await.TIMEOUT,
                        () -> other + " reports the clone",
                        () -> scene.cluster.status(other).contains("Clone: "));
            } finally {
                clone.kill();
            }
            ProcessCluster.delete(snapshot.files());
        }

        @Override
        void end(Environment scene, int node) {}
    },
    DOUBLE_KILL("is killed, and another one second later; both are started again", false) {
        @Override
        void begin(Environment scene, int node) throws IOException, InterruptedException {
            scene.kill(node);
            pause(1_000);
            scene.kill(scene.another(node));
            pause(2_000);
        }

        @Override
        void end(Environment scene, int node) throws IOException {
            for (NodeProcess each : scene.cluster.nodes()) {
                if (!each.alive()) {
                    each.start();
                }
            }
        }
    },
    KILL_PAUSE("is killed; within a second another is paused for 4 s, so that the quorum is lost", false) {
        @Override
        void begin(Environment scene, int node) throws IOException, InterruptedException {
            scene.kill(node);
            pause(scene.random.nextInt(1_000));
            scene.freeze(4_000, scene.another(node));
        }

        @Override
        void end(Environment scene, int node) throws IOException {
            scene.cluster.node(node).start();
        }
    },
    NO_QUORUM("loses its quorum for longer than the commit timeout: the other two are paused for 6.5 s", false) {
        @Override
        void begin(Environment scene, int node) throws IOException, InterruptedException {
            scene.freeze(6_500, node % 3 + 1, (node + 1) % 3 + 1);
        }

        @Override
        void end(Environment scene, int node) {}
    };

    /** The maximum queueing delay on a slow link. */
    private static final int LAG_MILLIS = 800;

    /**
     * The environment in which a fault is applied.
     *
     * @param time the clock of node {@link #CLOCK}
     */
    record Environment(
            ProcessCluster cluster,
            Namespaces network,
            Random random,
            FakeTime time,
            HistoryFile history,
            NodeDisks disks,
            StalledDisks stalls,
            Rollback rollback) {
        /** The node with an adjustable clock. */
        static final int CLOCK = 3;

        /** The node with a small separate disk. */
        static final int DISK = 2;

        private int another(int node) {
            return (node + random.nextInt(2)) % 3 + 1;
        }

        private void kill(int node) throws InterruptedException {
            history.write("director", cluster.node(node).name(), EventType.FAILS);
            cluster.node(node).kill();
        }

        private void cutPower(List<Integer> nodes) throws IOException, InterruptedException {
            nodes.forEach(node -> history.write("director", cluster.node(node).name(), EventType.FAILS));
            disks.cutPower(network, nodes);
        }

        private void restoreSnapshots(int... nodes) throws IOException, InterruptedException {
            List<MachineSnapshot> snapshots = new ArrayList<>();
            for (int node : nodes) {
                snapshots.add(MachineSnapshot.of(cluster.node(node)));
            }
            pause(3_000);
            for (int node : nodes) {
                kill(node);
            }
            for (MachineSnapshot snapshot : snapshots) {
                snapshot.restore();
            }
        }

        private void freeze(int millis, int... nodes) throws IOException, InterruptedException {
            for (int node : nodes) {
                cluster.node(node).freeze();
            }
            pause(millis);
            for (int node : nodes) {
                cluster.node(node).thaw();
            }
        }

        private String others(int node) {
            return "{ " + network.address(node % 3 + 1) + ", " + network.address((node + 1) % 3 + 1) + " }";
        }
    }

    private final String description;
    private final boolean alone;

    Fault(String description, boolean alone) {
        this.description = description;
        this.alone = alone;
    }

    /** Describes the fault, as the rest of a sentence whose subject is the node. */
    String description() {
        return description;
    }

    /** Returns whether the node loses its quorum and must therefore stop serving clients. */
    boolean losesQuorum() {
        return alone;
    }

    /** Returns the milliseconds after which the node must have stopped serving, if {@link #losesQuorum} is true. */
    long silentAfter(long lease) {
        return lease;
    }

    /** Selects the affected node. */
    int node(Random random) {
        return 1 + random.nextInt(3);
    }

    abstract void begin(Environment scene, int node) throws IOException, InterruptedException;

    void end(Environment scene, int node) throws IOException, InterruptedException {
        scene.network.dropNothing(node);
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Lets a fault last. Waiting for a condition is done with {@link Await}. */
    public static void pause(int millis) {
        long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
        for (long left = end - System.nanoTime(); left > 0; left = end - System.nanoTime()) {
            LockSupport.parkNanos(left);
        }
    }
}
