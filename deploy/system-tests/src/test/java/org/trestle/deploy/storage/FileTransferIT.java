package org.trestle.deploy.storage;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.HttpsURLConnection;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.client.RawClient;
import org.trestle.deploy.support.client.WebApi;
import org.trestle.testing.SeaweedFs;

/** Follows files through a three-node cluster: uploads, the SOCKS5 proxy, the loss of a node, and the move to S3. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("system")
final class FileTransferIT {
    private static final String PASSWORD = "green tea 42";
    private static final String ANN = "ann@" + ProcessCluster.DOMAIN;

    private final TestResources closing = new TestResources();
    private final byte[] content = new byte[12 << 20];
    private ProcessCluster cluster;

    @BeforeAll
    void start() throws Exception {
        new Random(363).nextBytes(content);
        cluster = ProcessCluster.onLoopback().withCheapJava();
        closing.add(cluster);
        cluster.form();
        cluster.addUser("ann", PASSWORD);
    }

    @AfterAll
    void stop() {
        closing.close();
    }

    private RawClient login(int node) throws IOException {
        RawClient client = RawClient.tls(cluster.node(node), "127.0.0.1");
        closing.add(client);
        client.login(ProcessCluster.DOMAIN, "ann", PASSWORD);
        return client;
    }

    private static String ask(RawClient client, String type, String subdomain, String payload) throws IOException {
        client.write(
                "<iq type='" + type + "' id='q' to='" + subdomain + ProcessCluster.DOMAIN + "'>" + payload + "</iq>");
        return client.await("(?s)<iq [^>]*/>|<iq .*?</iq>");
    }

    private HttpsURLConnection request(int number, String method, String path) throws IOException {
        NodeProcess node = cluster.node(number);
        HttpsURLConnection connection =
                (HttpsURLConnection) URI.create("https://" + node.address() + ":" + node.sharedPort() + path)
                        .toURL()
                        .openConnection();
        connection.setSSLSocketFactory(WebApi.TLS);
        connection.setHostnameVerifier((host, session) -> true);
        connection.setReadTimeout(60_000);
        connection.setRequestMethod(method);
        return connection;
    }

    /** Requests a slot on one node and uses it on another. Returns the file's path. */
    private String upload(int slotNode, int putNode) throws IOException {
        String slot = ask(
                login(slotNode),
                "get",
                "upload.",
                "<request xmlns='urn:xmpp:http:upload:0' filename='a b.jpg' size='" + content.length + "'/>");
        String path = URI.create(RawClient.attribute(slot, "url")).getRawPath();
        HttpsURLConnection put = request(putNode, "PUT", path);
        put.setRequestProperty("Authorization", slot.replaceFirst(".*>(Bearer \\w+)<.*", "$1"));
        put.setDoOutput(true);
        put.setFixedLengthStreamingMode(content.length);
        put.getOutputStream().write(content);
        assertEquals(201, put.getResponseCode());
        return path;
    }

    private void assertServed(String path, int... nodes) throws IOException {
        for (int node : nodes) {
            try (InputStream in = request(node, "GET", path).getInputStream()) {
                assertArrayEquals(content, in.readAllBytes());
            }
        }
    }

    private static long copies(NodeProcess node) {
        File[] groups = node.directory().resolve("uploads").toFile().listFiles();
        return groups == null
                ? 0
                : Stream.of(groups)
                        .flatMap(group -> Stream.ofNullable(group.list()))
                        .mapToLong(names -> names.length)
                        .sum();
    }

    @Test
    @Order(1)
    void advertisesTheServicesAndRefusesBadRequests() throws Exception {
        RawClient ann = login(1);
        String items = ask(ann, "get", "", "<query xmlns='http://jabber.org/protocol/disco#items'/>");
        assertTrue(
                items.contains("upload." + ProcessCluster.DOMAIN) && items.contains("proxy." + ProcessCluster.DOMAIN),
                items);
        assertTrue(ask(ann, "get", "upload.", "<query xmlns='http://jabber.org/protocol/disco#info'/>")
                .contains("<value>104857616</value>"));
        for (Map.Entry<String, String> size : Map.of(
                        "104857617",
                        "file-too-large",
                        "9".repeat(25),
                        "file-too-large",
                        "0",
                        "bad-request",
                        "-1",
                        "bad-request",
                        "1.5",
                        "bad-request")
                .entrySet()) {
            String reply = ask(
                    ann,
                    "get",
                    "upload.",
                    "<request xmlns='urn:xmpp:http:upload:0' filename='a' size='" + size.getKey() + "'/>");
            assertTrue(reply.contains(size.getValue()), reply);
        }
        cluster.node(1).command("xmpp", "anonymous", "enable", ProcessCluster.DOMAIN);
        cluster.node(1).command("xmpp", "reach", "open", ProcessCluster.DOMAIN, "all");
        try (RawClient guest = RawClient.tls(cluster.node(2), "127.0.0.1")) {
            guest.login(ProcessCluster.DOMAIN, null, "");
            assertTrue(ask(guest, "get", "upload.", "<request xmlns='urn:xmpp:http:upload:0' filename='a' size='1'/>")
                    .contains("<forbidden"));
            assertTrue(ask(guest, "get", "proxy.", "<query xmlns='http://jabber.org/protocol/bytestreams'/>")
                    .contains("<forbidden"));
        }
    }

    @Test
    @Order(2)
    void relaysBetweenTwoNodesAfterAnActivationOnTheThird() throws Exception {
        RawClient ann = login(3);
        String host = ask(ann, "get", "proxy.", "<query xmlns='http://jabber.org/protocol/bytestreams'/>");
        assertEquals(cluster.node(3).address(), RawClient.attribute(host, "host"));
        assertEquals(cluster.node(3).sharedPort(), Integer.parseInt(RawClient.attribute(host, "port")));
        String hash = HexFormat.of()
                .formatHex(MessageDigest.getInstance("SHA-1")
                        .digest(("s1" + ann.jid() + "bob@example.com/phone").getBytes(UTF_8)));
        try (Socket target = connectToProxy(1, hash);
                Socket requester = connectToProxy(2, hash)) {
            String reply = ask(
                    ann,
                    "set",
                    "proxy.",
                    "<query xmlns='http://jabber.org/protocol/bytestreams' sid='s1'><activate>Bob@example.com/phone</activate></query>");
            assertEquals("result", RawClient.attribute(reply, "type"));
            FutureTask<byte[]> received =
                    new FutureTask<>(() -> target.getInputStream().readAllBytes());
            new Thread(received).start();
            requester.getOutputStream().write(content);
            requester.shutdownOutput();
            assertArrayEquals(content, received.get());
        }
    }

    @Test
    @Order(2)
    void revokingTheRecipientsLoginsEndsARunningTransfer() throws Exception {
        cluster.addUser("bob", PASSWORD);
        RawClient bob = RawClient.tls(cluster.node(1), "127.0.0.1");
        closing.add(bob);
        bob.login(ProcessCluster.DOMAIN, "bob", PASSWORD);
        RawClient ann = login(3);
        String hash = HexFormat.of()
                .formatHex(MessageDigest.getInstance("SHA-1").digest(("s2" + ann.jid() + bob.jid()).getBytes(UTF_8)));
        try (Socket target = connectToProxy(1, hash);
                Socket requester = connectToProxy(2, hash)) {
            String reply = ask(
                    ann,
                    "set",
                    "proxy.",
                    "<query xmlns='http://jabber.org/protocol/bytestreams' sid='s2'><activate>" + bob.jid()
                            + "</activate></query>");
            assertEquals("result", RawClient.attribute(reply, "type"));
            requester.getOutputStream().write(1);
            assertEquals(1, target.getInputStream().read());

            cluster.node(3).command("xmpp", "user", "revoke", "bob@" + ProcessCluster.DOMAIN);
            requester.getOutputStream().write(2);
            assertThrows(SocketException.class, () -> target.getInputStream().read());
        }
    }

    private Socket connectToProxy(int node, String hash) throws IOException {
        Socket socket =
                new Socket(cluster.node(node).address(), cluster.node(node).sharedPort());
        socket.setSoTimeout(60_000);
        socket.getOutputStream().write(("\5\1\0\5\1\0\3(" + hash + "\0\0").getBytes(UTF_8));
        assertEquals(0, socket.getInputStream().readNBytes(49)[3]);
        return socket;
    }

    @Test
    @Order(3)
    void aFileSurvivesItsNodeMovesToS3AndIsDeletedWithItsAccount(@TempDir Path directory) throws Exception {
        String path = upload(1, 3);
        cluster.node(3).kill();
        assertServed(path, 1, 2);

        try (SeaweedFs s3 = new SeaweedFs(directory)) {
            NodeProcess node = cluster.leaderExcept(cluster.node(3), Await.TIMEOUT);
            node.commandWithInput(
                    SeaweedFs.SECRET_KEY + "\n",
                    "xmpp",
                    "upload",
                    "s3",
                    "enable",
                    s3.url() + "/chat",
                    SeaweedFs.ACCESS_KEY,
                    "--secret-file",
                    "-");
            Await.untilTrue(
                    Await.TIMEOUT,
                    () -> "the file is in S3: " + node.tail(),
                    () -> node.command("xmpp", "upload", "status").contains("0 on the nodes' disks, 1 in S3"));
            assertServed(path, 1, 2);
            assertServed(upload(2, 1), 2);
            Await.untilTrue(
                    Await.TIMEOUT,
                    () -> "the local copies are deleted",
                    () -> copies(cluster.node(1)) + copies(cluster.node(2)) == 0);
        }

        String duringOutage = upload(1, 1);
        assertServed(duringOutage, 2);
        assertTrue(cluster.node(1).command("xmpp", "alarms").contains("S3 storage is unavailable"));
        cluster.node(1).command("xmpp", "user", "del", ANN);
        assertServed(duringOutage, 2); // An encrypted message may link it.
        cluster.node(1).command("xmpp", "upload", "del", ANN, "--force");
        assertEquals(404, request(2, "GET", duringOutage).getResponseCode());
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "the account's files are deleted",
                () -> copies(cluster.node(1)) + copies(cluster.node(2)) == 0);
        cluster.nodes()
                .forEach(node ->
                        assertEquals(List.of(), node.logged(Pattern.quote(SeaweedFs.SECRET_KEY) + "|internal error")));
    }
}
