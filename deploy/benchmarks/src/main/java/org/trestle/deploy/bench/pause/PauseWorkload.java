package org.trestle.deploy.bench.pause;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.trestle.deploy.bench.ResultUnits;
import org.trestle.deploy.bench.ServerProcess;
import org.trestle.deploy.bench.Workload;
import org.trestle.deploy.bench.server.TrestleXmppServer;

/**
 * A fault hits the leader, the active instance of a bridge, or both. The leader serves a user and that instance or its connector. Each of
 * the two exchanges messages with a partner on another node. Its pause is the longest time between two arrivals in either direction.
 */
enum PauseWorkload implements Workload<TrestleXmppServer> {
    CRASH("Crash of the node", Fault.CRASH, Fault.NONE),
    POWER_LOSS("Power loss of the node", Fault.POWER_LOSS, Fault.NONE),
    DRAIN("Drain of the node", Fault.DRAIN, Fault.NONE),
    BRIDGE_POWER_LOSS("Power loss of the active bridge", Fault.NONE, Fault.POWER_LOSS),
    BRIDGE_DRAIN("Drain of the active bridge", Fault.NONE, Fault.DRAIN),
    COMMON_POWER_LOSS("Power loss of the node and the active bridge", Fault.POWER_LOSS, Fault.POWER_LOSS),
    DIRECT_CRASH("Crash of a direct bridge's node", Fault.CRASH, Fault.NONE),
    DIRECT_POWER_LOSS("Power loss of a direct bridge's node", Fault.POWER_LOSS, Fault.NONE),
    DIRECT_DRAIN("Drain of a direct bridge's node", Fault.DRAIN, Fault.NONE);

    private enum Fault {
        NONE,
        CRASH,
        POWER_LOSS,
        DRAIN
    }

    private final String title;
    private final Fault ofNode;
    private final Fault ofBridge;

    PauseWorkload(String title, Fault ofNode, Fault ofBridge) {
        this.title = title;
        this.ofNode = ofNode;
        this.ofBridge = ofBridge;
    }

    /** Returns whether the bridge has one connection to a node, and no connector. */
    boolean isDirect() {
        return this == DIRECT_CRASH || this == DIRECT_POWER_LOSS || this == DIRECT_DRAIN;
    }

    @Override
    public String title() {
        return title;
    }

    @Override
    public String unit() {
        return ResultUnits.BRIDGE_PAUSE;
    }

    @Override
    public Sample run(TrestleXmppServer cluster) throws IOException {
        int leader = cluster.console().leader();
        ServerProcess connector =
                isDirect() ? new ServerProcess() : cluster.startConnector(PauseTraffic.BRIDGE, leader);
        ServerProcess standby = new ServerProcess();
        try (PauseTraffic traffic = new PauseTraffic(cluster, leader)) {
            if (isDirect()) {
                traffic.connectDirectly();
            } else {
                traffic.connect();
            }
            if (ofBridge != Fault.NONE) {
                standby = cluster.startStandbyConnector(PauseTraffic.BRIDGE, leader + 1);
                traffic.addStandby();
            }
            traffic.exchange();
            if (!traffic.usesTheLeader()) {
                throw new IOException("the leadership, the user or the bridge has moved before the fault");
            }
            traffic.forgetGaps();
            if (ofBridge == Fault.POWER_LOSS) {
                traffic.silenceActiveInstance();
            }
            CompletableFuture<Void> injected = CompletableFuture.runAsync(() -> inject(cluster, leader, connector));
            while (!injected.isDone()) {
                traffic.sendNext();
            }
            if (injected.isCompletedExceptionally()) {
                throw new IOException("the fault could not be injected: "
                        + injected.handle((done, failure) -> failure).join());
            }
            traffic.exchange();
            return traffic.finish();
        } finally {
            connector.stop();
            standby.stop();
            repair(cluster, leader);
        }
    }

    private void inject(TrestleXmppServer cluster, int node, ServerProcess connector) {
        long nodeProcess = cluster.processes().get(node);
        try {
            if (ofNode == Fault.CRASH) {
                ProcessHandle.of(nodeProcess).ifPresent(ProcessHandle::destroyForcibly);
            } else if (ofNode == Fault.DRAIN) {
                cluster.console().run("trestle", node, "node", "drain", "on", "--wait");
            } else if (ofBridge == Fault.DRAIN) {
                cluster.console().run(node, "callbridge", "switch", PauseTraffic.BRIDGE_NAME, "--force");
            } else {
                List<Long> machine = new ArrayList<>(ofBridge == Fault.POWER_LOSS ? connector.ids() : List.of());
                if (ofNode == Fault.POWER_LOSS) {
                    machine.add(nodeProcess);
                }
                PowerLoss.cut(machine);
            }
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    private void repair(TrestleXmppServer cluster, int node) throws IOException {
        PowerLoss.restore();
        if (ofNode == Fault.DRAIN) {
            cluster.console().run("trestle", node, "node", "drain", "off");
        } else if (ofNode != Fault.NONE) {
            cluster.restart(node);
        }
        cluster.console().prepareArchives(cluster.processes().size());
    }
}
