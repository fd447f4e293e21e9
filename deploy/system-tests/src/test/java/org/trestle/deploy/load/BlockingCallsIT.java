package org.trestle.deploy.load;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.jivesoftware.smackx.mam.MamManager;
import org.jivesoftware.smackx.muc.MultiUserChat;
import org.jivesoftware.smackx.muc.MultiUserChatManager;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.jxmpp.jid.impl.JidCreate;
import org.jxmpp.jid.parts.Resourcepart;
import org.trestle.deploy.connector.SlixmppComponent;
import org.trestle.deploy.edge.HostService;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.ConnectorProcess;
import org.trestle.deploy.support.EdgeProcess;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.client.RelayedCall;
import org.trestle.deploy.support.client.RestartTraffic;
import org.trestle.deploy.support.client.TestClient;
import org.trestle.deploy.support.client.WebApi;

/**
 * Runs nodes with their relays, an edge, a call bridge and a connector under the {@link BlockingCallAgent}, from the
 * formation of a cluster to the loss of a node. No event loop may block.
 */
@Timeout(400)
@Tag("system")
final class BlockingCallsIT {
    private static final String ROOM = "room@conference." + ProcessCluster.DOMAIN;

    private final TestResources closing = new TestResources();

    @TempDir
    Path directory;

    /** This also reports the calls of a run that has failed halfway. */
    @AfterEach
    void assertNoCallWasRecorded() throws IOException {
        closing.close();
        String stacks = Files.readString(directory.resolve("report"));
        System.out.println(stacks);
        assertTrue(stacks.isEmpty(), stacks);
    }

    @Test
    void noEventLoopBlocks() throws Exception {
        Path report = directory.resolve("report");
        String agent = "JAVA_TOOL_OPTIONS=" + BlockingCallAgent.javaOptions(report);
        Path observed = distributionWith(agent, directory);
        ProcessCluster cluster = closing.add(ProcessCluster.onLoopback().withCheapJava());
        // The agent slows the start, so only the first leader and the last survivor have it.
        List.of(1, 3).forEach(number -> cluster.node(number).useDistribution(observed));
        cluster.form();
        NodeProcess node = cluster.node(1);

        closing.add(new RestartTraffic(cluster));
        useRoomsAndArchives(node);
        useTheWebAndTheRelay(node);
        openStream(closing.add(new EdgeProcess(observed, node)));
        connectComponent(cluster, List.of("env", agent));
        startBridge(node, List.of("env", agent), directory);

        RestartTraffic.drain(node);
        node.stop();
        cluster.node(2).kill();
        cluster.node(3).awaitLogged("fenced", Await.TIMEOUT);
    }

    /** Returns a stand-in for the distribution, whose launcher sets an environment variable. */
    private static Path distributionWith(String variable, Path directory) throws IOException {
        Path launcher = Files.createDirectory(directory.resolve("bin")).resolve("trestle");
        Files.writeString(
                launcher,
                "#!/bin/sh\nexec env '%s' '%s/bin/trestle' \"$@\"\n".formatted(variable, NodeProcess.DISTRIBUTION));
        Files.setPosixFilePermissions(launcher, PosixFilePermissions.fromString("rwx------"));
        return directory;
    }

    private void useRoomsAndArchives(NodeProcess node) throws Exception {
        node.commandWithInput("dave\n", "xmpp", "user", "add", "dave@" + ProcessCluster.DOMAIN, "--password-file", "-");
        TestClient dave = closing.add(TestClient.login(node, "dave", "dave", "desk"));
        dave.roster();
        MultiUserChat room =
                MultiUserChatManager.getInstanceFor(dave.connection()).getMultiUserChat(JidCreate.entityBareFrom(ROOM));
        room.create(Resourcepart.from("dave")).makeInstant();
        room.sendMessage("hello");
        room.leave();
        MamManager archive = MamManager.getInstanceFor(dave.connection());
        assertTrue(archive.isSupported());
        archive.queryMostRecentPage(dave.bare(), 10);
    }

    private static void useTheWebAndTheRelay(NodeProcess node) throws IOException {
        node.commandWithInput("a long password\n", "user", "add", "operator", "admin", "--password-file", "-");
        WebApi web = new WebApi(node, "operator", "a long password");
        for (String path : List.of("/health/ready", "/metrics", "/api/openapi.json")) {
            web.get(path);
        }
        node.command("turn", "credentials", "caller", "secret", "trestle");
        try (RelayedCall call = RelayedCall.open(node, "caller", "secret")) {
            assertEquals(0, call.code());
        }
    }

    private static void openStream(EdgeProcess edge) throws IOException {
        // An edge opens its public ports only when a node has connected to it.
        try (Socket client = Await.until(Await.TIMEOUT, () -> "the edge accepts clients", () -> tryConnect(edge))) {
            client.setSoTimeout((int) Await.TIMEOUT.toMillis());
            client.getOutputStream()
                    .write(("<stream:stream xmlns='jabber:client' xmlns:stream='http://etherx.jabber.org/streams' to='"
                                    + ProcessCluster.DOMAIN + "' version='1.0'>")
                            .getBytes(UTF_8));
            assertEquals('<', client.getInputStream().read());
        }
    }

    private static Socket tryConnect(EdgeProcess edge) {
        try {
            return new Socket(edge.clients().getAddress(), edge.clients().getPort());
        } catch (IOException refused) {
            return null;
        }
    }

    private void connectComponent(ProcessCluster cluster, List<String> wrapper) throws Exception {
        String secret = cluster.addBridge("cb3");
        ConnectorProcess connector = closing.add(new ConnectorProcess(cluster.node(1), "connector", "cb3"));
        connector.start(wrapper);
        Programs.needPythonModule("slixmpp");
        closing.add(new SlixmppComponent(
                        connector.componentPort(), "cb3." + ProcessCluster.DOMAIN, secret, (from, type, id) -> {}))
                .await("connected");
    }

    private void startBridge(NodeProcess node, List<String> wrapper, Path directory) throws IOException {
        node.command("bridge", "init");
        Path config = node.directory().resolve("bridge.conf");
        Files.writeString(config, Files.readString(config) + "\ntrestle.bridge.media = mesh\n");
        HostService bridge =
                new HostService(wrapper, directory.resolve("bridge.log"), "bridge", "--config", config.toString());
        closing.add(bridge::kill);
        bridge.start();
        bridge.awaitReady();
    }
}
