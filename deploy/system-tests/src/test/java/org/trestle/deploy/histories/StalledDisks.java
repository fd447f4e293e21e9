package org.trestle.deploy.histories;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.time.Duration;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;

/** Freezes the disk of a node while a history is recorded, and checks what users and operators of the others see. */
final class StalledDisks {
    /** The node whose store directory is on a disk of its own. It founds the cluster, so it is the first leader. */
    static final int STORE = 1;

    /** The node whose whole data directory is on a disk of its own. */
    static final int DATA = 3;

    private final ProcessCluster cluster;
    private final StoredContent content;
    private final NodeDisks disks;

    StalledDisks(ProcessCluster cluster, StoredContent content, NodeDisks disks) {
        this.cluster = cluster;
        this.content = content;
        this.disks = disks;
    }

    /** Freezes the node's disk, and returns when the other nodes serve without it. */
    void freeze(int number) throws IOException {
        NodeProcess stalled = cluster.node(number);
        NodeProcess other = cluster.node(number % 3 + 1);
        disks.storeDisk(number).freeze();
        long started = System.nanoTime();
        Await.untilTrue(Await.TIMEOUT, () -> other + " reports the stall: " + cluster.status(other), () -> {
            String status = cluster.status(other);
            return status.contains("2 of 3 up") && status.matches("(?s).*" + stalled + " [^\\n]*DISK STALLED.*");
        });
        cluster.leaderExcept(stalled, Await.TIMEOUT);
        content.store(other);
        System.out.println("histories: " + other + " accepted a login, a PEP item and an upload "
                + Duration.ofNanos(System.nanoTime() - started).toMillis() + " ms after the disk of " + stalled
                + " stalled");
        String alarm = "a disk of the node " + stalled + " makes no progress";
        Await.untilTrue(
                Await.TIMEOUT,
                () -> other + " raises the alarm",
                () -> String.valueOf(other.tryCommand("xmpp", "alarms")).contains(alarm));
        Await.untilTrue(Await.TIMEOUT, () -> stalled + " refuses clients", () -> !stalled.listens());
        String own = cluster.status(stalled);
        assertTrue(own.contains("Notice: the disk that holds " + stalled.directory()), own);
    }

    void thaw(int number) throws IOException, InterruptedException {
        disks.storeDisk(number).thaw();
    }
}
