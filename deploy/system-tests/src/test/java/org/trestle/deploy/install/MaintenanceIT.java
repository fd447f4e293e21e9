package org.trestle.deploy.install;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.deploy.install.MaintainedCluster.Change.CHART_UPGRADE;
import static org.trestle.deploy.install.MaintainedCluster.Change.JAVA_UPDATE;
import static org.trestle.deploy.install.MaintainedCluster.Change.NEW_CERTIFICATE;
import static org.trestle.deploy.install.MaintainedCluster.Change.NEW_SECRET;
import static org.trestle.deploy.install.MaintainedCluster.Change.PACKAGE_UPGRADE;
import static org.trestle.deploy.install.MaintainedCluster.Change.PLAYBOOK_UPGRADE;
import static org.trestle.deploy.install.MaintainedCluster.Change.REGENERATED_FILE;
import static org.trestle.deploy.install.MaintainedCluster.Change.RELOAD;
import static org.trestle.deploy.install.MaintainedCluster.Outcome.APPLIED;
import static org.trestle.deploy.install.MaintainedCluster.Outcome.ENDS_THE_CALL;
import static org.trestle.deploy.install.MaintainedCluster.Outcome.PENDING;
import static org.trestle.deploy.install.MaintainedCluster.Outcome.REFUSED;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.trestle.deploy.install.MaintainedCluster.Change;
import org.trestle.deploy.install.MaintainedCluster.Outcome;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.TestResources;

/**
 * Crosses the routine changes with the states in which operators make them. A change must take effect, be refused, or say what is
 * pending. The cluster must then survive a further failure, unless it has said beforehand that it would not.
 *
 * <p>The pairs share a cluster until one fails. {@code -Dtrestle.pairs=REGEX} selects pairs of a method by their names.
 */
@Tag("alone")
@Timeout(1200)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class MaintenanceIT {
    private enum State {
        HEALTHY,
        NODE_DOWN,
        CALL
    }

    private record Row(Change change, Outcome healthy, Outcome nodeDown, Outcome call) {
        Outcome in(State state) {
            return switch (state) {
                case HEALTHY -> healthy;
                case NODE_DOWN -> nodeDown;
                case CALL -> call;
            };
        }
    }

    private static final List<Row> TABLE = List.of(
            new Row(JAVA_UPDATE, PENDING, PENDING, PENDING),
            new Row(RELOAD, PENDING, PENDING, PENDING),
            new Row(REGENERATED_FILE, APPLIED, APPLIED, APPLIED),
            new Row(NEW_SECRET, APPLIED, APPLIED, APPLIED),
            new Row(NEW_CERTIFICATE, APPLIED, APPLIED, APPLIED),
            new Row(PACKAGE_UPGRADE, APPLIED, REFUSED, ENDS_THE_CALL),
            new Row(PLAYBOOK_UPGRADE, APPLIED, REFUSED, ENDS_THE_CALL),
            new Row(CHART_UPGRADE, APPLIED, REFUSED, ENDS_THE_CALL));

    private final TestResources closing = new TestResources();
    private Path scratch;

    /** The cluster that the last pair has left healthy, if any. */
    private @Nullable MaintainedCluster shared;

    @BeforeAll
    void useDirectory(@TempDir Path directory) {
        scratch = directory;
    }

    @AfterAll
    void cleanUp() {
        closing.close();
    }

    static Stream<Arguments> changesWithoutARestart() {
        return pairs(JAVA_UPDATE, RELOAD, REGENERATED_FILE, NEW_SECRET, NEW_CERTIFICATE);
    }

    static Stream<Arguments> upgradesOfMachines() {
        return pairs(PACKAGE_UPGRADE, PLAYBOOK_UPGRADE);
    }

    static Stream<Arguments> upgradesOfPods() {
        return pairs(CHART_UPGRADE);
    }

    private static Stream<Arguments> pairs(Change... changes) {
        return TABLE.stream()
                .filter(row -> List.of(changes).contains(row.change()))
                .flatMap(row -> Stream.of(State.values())
                        .filter(state ->
                                (row.change() + " " + state).matches(System.getProperty("trestle.pairs", ".*")))
                        .map(state -> Arguments.of(row.change(), state, row.in(state))));
    }

    @ParameterizedTest
    @MethodSource
    @Tag("release")
    void changesWithoutARestart(Change change, State state, Outcome expected) throws Exception {
        check(change, state, expected);
    }

    @ParameterizedTest
    @MethodSource
    @Tag("release")
    @Tag("extended")
    void upgradesOfMachines(Change change, State state, Outcome expected) throws Exception {
        check(change, state, expected);
    }

    @ParameterizedTest
    @MethodSource
    @Tag("kubernetes")
    void upgradesOfPods(Change change, State state, Outcome expected) throws Exception {
        check(change, state, expected);
    }

    private MaintainedCluster takeCluster(boolean needsPods) throws Exception {
        MaintainedCluster cluster = shared;
        shared = null;
        if (cluster != null && (cluster instanceof MaintainedPods) == needsPods) {
            return cluster;
        }
        closing.close();
        Path directory = Files.createTempDirectory(scratch, "cluster");
        return needsPods ? new MaintainedPods(directory, closing) : new MaintainedMachines(directory, closing);
    }

    private void check(Change change, State state, Outcome expected) throws Exception {
        MaintainedCluster cluster = takeCluster(change == CHART_UPGRADE);
        Process call = state == State.CALL ? startCall(cluster) : null;
        if (state == State.NODE_DOWN) {
            cluster.failThirdNode();
            cluster.awaitStatus("2 of 3 up");
        }

        assertEquals(expected, cluster.apply(change));

        if (call != null) {
            if (expected == ENDS_THE_CALL) {
                assertTrue(call.waitFor(Await.TIMEOUT.toSeconds(), TimeUnit.SECONDS), "the call has ended");
            } else {
                assertTrue(
                        call.isAlive() && cluster.run("trestle node status").contains("Relayed calls: 1"),
                        "the call continues");
            }
            call.destroyForcibly().waitFor();
        }
        cluster.awaitStatus(state == State.NODE_DOWN ? "2 of 3 up; may lose 0 more" : "3 of 3 up; may lose 1 more");
        cluster.survivesAFurtherFailure(state != State.NODE_DOWN);
        cluster.repair();
        cluster.awaitStatus("3 of 3 up");
        shared = cluster;
    }

    private Process startCall(MaintainedCluster cluster) throws Exception {
        cluster.run("echo " + MaintainedCluster.PASSWORD + " | trestle turn credentials add caller --password-file -");
        Path output = scratch.resolve("call");
        Process call = new ProcessBuilder(cluster.asClient(
                        Programs.PYTHON,
                        "system-tests/src/test/python/relayed_call.py",
                        cluster.address(),
                        "caller",
                        MaintainedCluster.PASSWORD))
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        closing.add(call::destroyForcibly);
        Await.untilTrue(
                Await.TIMEOUT, () -> "the call starts", () -> output.toFile().length() > 0);
        assertTrue(Files.readString(output).startsWith("relaying"), Files.readString(output));
        return call;
    }
}
