package org.trestle.deploy.install;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.deploy.bench.ResultUnits;
import org.trestle.deploy.bench.ServerProcess;
import org.trestle.deploy.bench.Workload;
import org.trestle.deploy.bench.client.ChatRoom;
import org.trestle.deploy.bench.client.ClientEndpoint;
import org.trestle.deploy.bench.client.LoadGenerator;
import org.trestle.deploy.bench.client.TrafficDriver;
import org.trestle.deploy.bench.server.TrestleXmppServer;
import org.trestle.deploy.bench.stress.BusyNeighbors;
import org.trestle.deploy.bench.stress.NeighborWorkload;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.Shell;
import org.trestle.deploy.support.TestResources;

/**
 * Runs copies of the package's units under systemd, beside programs that saturate the processors and the disk. Like an
 * unprivileged container, the machine may lower neither nice values nor OOM scores, so only the weights protect the services.
 */
@Tag("system")
@Tag("alone")
@Timeout(600)
final class BusyNeighborIT {
    private static final int WARM_UP_SECONDS = 15;
    private static final int BUSY_SECONDS = 30;
    private static final int MAX_P99_MILLIS = 250;
    private static final Path JAVA_HOME = Path.of(System.getProperty("java.home"));
    private static final String RUN_AS_UNIT = "system-tests/src/test/sh/run-as-unit";

    private final TestResources closing = new TestResources();
    private List<String> enter;

    /** The machine's own files are in memory, and a temporary directory may be too. */
    private Path disk;

    @BeforeEach
    void boot(@TempDir Path scratch) throws Exception {
        Programs.need("systemd-nspawn");
        disk = ServerProcess.recreateDirectory(Path.of("target/busy-neighbor").toAbsolutePath());
        Path root = RootOverlay.mount(Files.createDirectory(scratch.resolve("root")), closing);
        Shell.run("cp", "-rT", "src/package/systemd", root + "/usr/lib/systemd/system");
        Shell.run("cp", RUN_AS_UNIT, root + "/usr/bin");
        SystemdContainer machine = SystemdContainer.bootWithWeights(
                root,
                scratch.resolve("boot.log"),
                "--drop-capability=CAP_SYS_NICE,CAP_SYS_RESOURCE",
                "--bind=" + disk,
                "--bind-ro=" + JAVA_HOME,
                "--bind-ro="
                        + JAVA_HOME.resolve("conf/net.properties").toRealPath().getParent(),
                "--bind-ro=" + JAVA_HOME.resolve("lib/security/cacerts").toRealPath(),
                "--bind-ro=" + NodeProcess.DISTRIBUTION);
        assumeTrue(machine != null, "systemd does not start in a container here");
        enter = closing.add(machine).wrapper();
        run("useradd --system trestle");
    }

    @AfterEach
    void cleanUp() {
        closing.close();
    }

    @Test
    void neighborsCauseNoFailoverAndRaiseAnAlarmOnlyWithoutTheWeights() throws Exception {
        // The optimizing compilers of three young nodes would occupy a small host for minutes.
        run("systemctl set-environment TRESTLE_JAVA_OPTS=-XX:TieredStopAtLevel=1 JAVA_HOME=" + JAVA_HOME);
        TrestleXmppServer cluster = NeighborWorkload.cluster(NodeProcess.DISTRIBUTION, disk.resolve("cluster"));
        cluster.wrapNodes(node -> asUnit("trestle.service", "node" + node));
        closing.add(cluster::stop);
        cluster.start();

        Workload.Sample incidents = new NeighborWorkload(this::inSlice, WARM_UP_SECONDS, BUSY_SECONDS).run(cluster);
        System.out.println("measured: " + incidents);
        String alarms = cluster.console().run(0, "alarms", "--json");
        starve(cluster);

        assertEquals(0, incidents.value(), incidents.note());
        assertFalse(alarms.contains("of the processors") || alarms.contains("\"overloaded\""), alarms);
        assertTrue(
                incidents.secondary().stream()
                        .anyMatch(result ->
                                result.unit().equals(ResultUnits.BRIDGE_PROBE) && result.value() < MAX_P99_MILLIS),
                incidents::toString);
    }

    /** Takes most of the slice's weight away, and awaits the alarm. */
    private void starve(TrestleXmppServer cluster) throws Exception {
        Path log = cluster.directory().resolve("log0");
        int earlier = read(log).length();
        try (LoadGenerator generator = new LoadGenerator(LoadGenerator.LOOPBACK_NETWORK, 1000);
                BusyNeighbors neighbors = new BusyNeighbors(disk.resolve("neighbors"))) {
            TrafficDriver senders = new TrafficDriver(generator, List.of());
            senders.add(
                    ChatRoom.interleave(
                            ChatRoom.open(generator, "starved", generator.login(ClientEndpoint.tcp(cluster), 30), 5)),
                    200);
            generator.onIncident((kind, description) -> {});
            neighbors.start(this::inSlice);
            run("systemctl set-property --runtime trestle.slice CPUWeight=30");
            senders.pace(200);
            Await.untilTrue(
                    Await.TIMEOUT,
                    () -> "the host is blamed: " + read(log),
                    () -> read(log).indexOf("starved by its host", earlier) >= 0);
        }
        String alarms = cluster.console().run(0, "alarms");
        System.out.println(alarms);
        assertTrue(alarms.contains("is starved by its host: other programs"), alarms);
        assertFalse(read(log).substring(earlier).contains("reduce their traffic"), () -> read(log));
    }

    @Test
    void aNodeThatWantsAllProcessorsLeavesJanusAndTheBridgeTheirShares() throws Exception {
        int processors = Runtime.getRuntime().availableProcessors();
        Files.writeString(
                disk.resolve("spin"), "for i in $(seq $1); do while :; do :; done & done; touch /tmp/spinning; wait");
        spin(asUnit("trestle.service", "node"), 16 * processors);
        spin(asUnit("trestle-janus@.service", "janus@1"), 2 * processors);
        spin(asUnit("trestle-bridge.service", "bridge"), 2 * processors);
        run("until [ $(find /tmp -name spinning | wc -l) = 3 ]; do sleep 0.2; done");

        List<Double> seconds = run("""
                usage() { for unit in node janus@1 bridge; do
                  for pid in $(cat $(findmnt -nfo TARGET -t cgroup2)$(systemctl show -P ControlGroup $unit)/cgroup.procs); do
                    echo /proc/$pid/schedstat
                  done | xargs awk '{ sum += $1 } END { print sum / 1e9 }'
                done; }
                usage; sleep 3; usage
                """).lines().map(Double::valueOf).toList();
        double node = seconds.get(3) - seconds.get(0);
        double janus = seconds.get(4) - seconds.get(1);
        double bridge = seconds.get(5) - seconds.get(2);
        String measured = "CPU seconds: node %.2f, Janus %.2f, bridge %.2f".formatted(node, janus, bridge);
        System.out.println("measured: " + measured);
        // The weights give 1 : 2 : 2, and the numbers of processes would give 8 : 1 : 1.
        assertTrue(janus > node && bridge > node && node > janus / 5, measured);
    }

    private void spin(List<String> wrapper, int processes) throws IOException {
        ServerProcess process = new ServerProcess();
        closing.add(process::kill);
        List<String> command = Stream.concat(
                        wrapper.stream(), Stream.of("/bin/sh", disk + "/spin", Integer.toString(processes)))
                .toList();
        process.start(new ProcessBuilder(command), disk.resolve("spin.log"));
    }

    private static String read(Path log) {
        try {
            return Files.readString(log);
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    private List<String> asUnit(String unit, String name) {
        return inMachine("run-as-unit", unit, name, disk.toString(), NodeProcess.DISTRIBUTION.toString());
    }

    /** The explicit weight is the default one. It gives the service a group of its own with cgroup v1 too. */
    private List<String> inSlice(String slice, String name) {
        return inMachine(
                "systemd-run",
                "--quiet",
                "--pipe",
                "--collect",
                "--slice=" + slice,
                "--unit=" + name,
                "--property=CPUWeight=100");
    }

    private List<String> inMachine(String... command) {
        return Stream.of(enter, SystemdMachines.ENVIRONMENT, List.of(command))
                .flatMap(List::stream)
                .toList();
    }

    private String run(String script) throws IOException, InterruptedException {
        return Shell.run(inMachine("sh", "-ec", script).toArray(String[]::new));
    }
}
