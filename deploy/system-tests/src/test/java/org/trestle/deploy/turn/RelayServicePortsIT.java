package org.trestle.deploy.turn;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Ports;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.client.RelayedCall;

/** Even with {@code peers.loopback = true}, the relay refuses the ports of its node's own services as peers. */
@Timeout(200)
@Tag("system")
final class RelayServicePortsIT {
    @Test
    void refusesEveryPortOfTheNode(@TempDir Path directory) throws Exception {
        List<String> addresses = List.of("127.0.0.1");
        int base = Ports.free(NodeProcess.PORTS + 4, addresses);
        int web = base + NodeProcess.PORTS;
        int http = web + 1;
        int ssh = web + 2;
        int unused = web + 3;
        try (TestResources closing = new TestResources()) {
            NodeProcess node = new NodeProcess(directory.resolve("n1"), "node1", "127.0.0.1", base, List.of());
            closing.add(node::kill);
            node.configure("trestle.listen { web = %d, http = %d, ssh = %d }".formatted(web, http, ssh));
            node.start();
            node.awaitConsole();
            node.commandWithInput(
                    "caller's password\n", "turn", "credentials", "add", "caller", "--password-file", "-");
            try (RelayedCall call = RelayedCall.open(node, "caller", "caller's password")) {
                assertEquals(0, call.bindChannelToLoopback(unused));
                for (int port : List.of(
                        node.clientPort(),
                        node.componentPort(),
                        node.clusterPort(),
                        node.sharedPort(),
                        web,
                        http,
                        ssh)) {
                    assertEquals(403, call.bindChannelToLoopback(port), "port " + port);
                }
            }
        }
    }
}
