package org.trestle.cluster.node;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.membership.CrashPoint;
import org.trestle.cluster.sim.ClassPath;

/**
 * Runs a node in its own process and halts it, like kill -9, before the n-th step of a command. The arguments are the
 * data directory, the node number, the step, and one of: {@code leave}; {@code join} with a member's number and a
 * token; or {@code remove} with the ID of a dead member.
 */
final class HaltingNode {
    /** The exit code of a halted process. */
    static final int HALTED = 137;

    private HaltingNode() {}

    public static void main(String[] args) throws Exception {
        AtomicInteger left = new AtomicInteger(Integer.parseInt(args[2]));
        CrashPoint halt = step -> {
            if (left.getAndDecrement() == 0) {
                Runtime.getRuntime().halt(HALTED);
            }
        };
        LoopbackCluster nodes = new LoopbackCluster();
        int number = Integer.parseInt(args[1]);
        ClusterNode node = nodes.open(nodes.settings(Path.of(args[0]), number), halt);
        switch (args[3]) {
            case "join" ->
                LoopbackCluster.await(
                        node.join(LoopbackCluster.address(Integer.parseInt(args[4])), args[5], true, progress -> {}));
            case "leave" -> {
                nodes.until(() -> node.serving() ? "" : node.status().toString());
                LoopbackCluster.await(node.evacuate(true, progress -> {}));
            }
            case "remove" -> {
                NodeId dead = new NodeId(args[4]);
                nodes.sees(node, dead, false);
                LoopbackCluster.await(node.remove(dead, false, progress -> {}));
            }
            default -> throw new IllegalArgumentException(args[3]);
        }
        LoopbackCluster.await(node.close());
        Runtime.getRuntime().halt(0);
    }

    /** Runs the process to its end. Returns true if it was halted, and false if it completed the command. */
    static boolean halts(String... args) throws Exception {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "--add-opens=java.base/java.util.concurrent.atomic=ALL-UNNAMED",
                "--add-opens=java.base/java.util=ALL-UNNAMED",
                "-Dtrestle.test.network=" + LoopbackCluster.NETWORK,
                "-cp",
                ClassPath.ofTests(),
                HaltingNode.class.getName()));
        command.addAll(List.of(args));
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(new File(args[0] + ".out"))
                .start();
        if (!process.waitFor(240, TimeUnit.SECONDS)) {
            process.destroyForcibly();
            throw new AssertionError("still running after 240 s, see " + args[0] + ".out");
        }
        int ended = process.exitValue();
        if (ended != HALTED && ended != 0) {
            throw new AssertionError("ended with " + ended + ": " + Files.readString(Path.of(args[0] + ".out")));
        }
        return ended == HALTED;
    }
}
