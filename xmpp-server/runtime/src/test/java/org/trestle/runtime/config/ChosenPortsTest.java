package org.trestle.runtime.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ChosenPortsTest {
    private static final String CLIENT = "trestle.listen.client";
    private static final String CLUSTER = "trestle.listen.cluster";

    @TempDir
    private Path data;

    private Options read() throws Exception {
        return ConfigFile.read(Files.writeString(
                data.resolve("node.conf"),
                "trestle.listen { address = 127.0.0.1, client = 0, cluster = 0, web = null }"));
    }

    private Options start() throws Exception {
        Options options = read();
        options.chosenPorts().restore(data, CLUSTER::equals);
        var _ = List.of(options.listenPort(CLIENT), options.listenPort(CLUSTER));
        options.chosenPorts().save(data);
        return options;
    }

    @Test
    void theNodeAdvertisesTheChosenPortsAndNullStillDisables() throws Exception {
        Options options = read();
        NodeConfig config = NodeConfig.read(options, data);
        assertEquals(
                Map.of(
                        CLIENT,
                        config.node().clientPort(),
                        CLUSTER,
                        config.node().clusterPort()),
                options.chosenPorts().byOption());
        assertEquals(config.listen(), config.advertised());
        assertNotEquals(config.listen().client(), config.listen().cluster());
        assertEquals(0, config.listen().web());
    }

    @Test
    void aReloadChangesNothing() throws Exception {
        Options running = start();
        Options reloaded = read().withChosenPortsOf(running);
        assertEquals(running.listenPort(CLIENT), reloaded.listenPort(CLIENT));
        assertEquals(List.of(), running.changedIn(reloaded));
    }

    @Test
    void aRestartKeepsThePortsAndReplacesOnlyAnOccupiedOneThatNobodyHasStored() throws Exception {
        Options first = start();
        assertEquals(first.chosenPorts().byOption(), start().chosenPorts().byOption());
        try (ServerSocket client = new ServerSocket(first.listenPort(CLIENT), 1, InetAddress.getLoopbackAddress());
                ServerSocket cluster =
                        new ServerSocket(first.listenPort(CLUSTER), 1, InetAddress.getLoopbackAddress())) {
            Options third = start();
            assertNotEquals(client.getLocalPort(), third.listenPort(CLIENT));
            assertEquals(cluster.getLocalPort(), third.listenPort(CLUSTER));
        }
    }

    @Test
    void fixedPortsNeedNoFile() throws Exception {
        new ChosenPorts().save(data);
        assertFalse(Files.exists(data.resolve("ports")));
    }

    @Test
    void aDamagedFileIsReported() throws Exception {
        Files.writeString(data.resolve("ports"), CLUSTER + " = 70000\n");
        Exception failure = assertThrows(ConfigurationException.class, this::start);
        assertTrue(String.valueOf(failure.getMessage()).endsWith("delete it to choose new ports"));
    }
}
