package org.trestle.deploy.histories;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.trestle.deploy.support.Namespaces;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Shell;
import org.trestle.deploy.support.TestResources;

/** Gives the nodes the disks that the faults of a history need, and cuts their power. */
final class NodeDisks {
    private static final int SMALL_DISK_MIB = 500;
    private static final int DISK_MIB = 2048;

    private final ProcessCluster cluster;

    /** The disks of each node, in the order in which they are mounted. */
    private final Map<Integer, List<LoopDisk>> disks = new HashMap<>();

    /** Mounts the disks, before the nodes start. */
    NodeDisks(ProcessCluster cluster, List<Fault> faults, Random random, TestResources closing)
            throws IOException, InterruptedException {
        this.cluster = cluster;
        boolean losesPower = faults.contains(Fault.POWER_CUT) || faults.contains(Fault.BLACKOUT);
        Random losses = losesPower ? random : null;
        for (int node = 1; node <= cluster.nodes().size(); node++) {
            Path data = Files.createDirectories(cluster.node(node).directory());
            boolean isSmall = node == Fault.Environment.DISK;
            List<LoopDisk> own = new ArrayList<>();
            if (losesPower || (node == StalledDisks.DATA && faults.contains(Fault.STALL_DATA))) {
                own.add(closing.add(new LoopDisk(data, isSmall ? SMALL_DISK_MIB : DISK_MIB, losses)));
            } else if (isSmall) {
                Shell.run(
                        "mount", "-t", "tmpfs", "-o", "size=" + SMALL_DISK_MIB + "m,mode=700", "none", data.toString());
                closing.add(() -> Shell.run("umount", "--lazy", data.toString()));
            }
            if (node == StalledDisks.STORE && faults.contains(Fault.STALL_STORE)) {
                own.add(closing.add(new LoopDisk(data.resolve("store"), DISK_MIB, losses)));
            }
            disks.put(node, own);
        }
    }

    /** Returns the disk that holds a node's store. */
    LoopDisk storeDisk(int node) {
        return disks.get(node).get(disks.get(node).size() - 1);
    }

    /**
     * Stops these nodes at one moment during a flush, without closing their connections, and leaves their links down. Their
     * disks are mounted again without the page cache, and without a part of the blocks that they had not yet stored.
     */
    void cutPower(Namespaces network, List<Integer> nodes) throws IOException, InterruptedException {
        List<LoopDisk> affected =
                nodes.stream().flatMap(node -> disks.get(node).stream()).toList();
        int lostBlocks = 0;
        try {
            for (LoopDisk disk : affected) {
                disk.cache().schedulePowerCut(nodes.stream().map(cluster::node).toList());
            }
            for (LoopDisk disk : affected) {
                lostBlocks += disk.cache().awaitPowerCut();
            }
            for (int node : nodes) {
                network.setLinkUp(node, false);
            }
        } finally {
            for (LoopDisk disk : affected) {
                disk.cache().killNodes();
            }
        }
        for (int node : nodes) {
            cluster.node(node).kill();
            disks.get(node).get(0).close();
        }
        for (LoopDisk disk : affected) {
            disk.mount();
        }
        System.out.println("histories: the disks' caches lost " + lostBlocks + " blocks");
    }
}
