package org.trestle.deploy.hostile;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.InputStream;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.HttpsURLConnection;
import org.jspecify.annotations.Nullable;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.client.RawClient;
import org.trestle.deploy.support.client.WebApi;

/** What a well-behaved account does besides chatting. Each method throws if the cluster refuses anything. */
public final class BystanderFeatures {
    static final String PUBLISHER = "erin@" + ProcessCluster.DOMAIN;
    static final String CALL_ID = "123000123";

    private static final String CALLS = "urn:trestle:calls:0";
    private static final String KEYS = "urn:xmpp:omemo:2:devices";
    private static final String PARTNER = "partner.test";
    private static final int FILE_BYTES = 1 << 20;

    private final ProcessCluster cluster;
    private final String downloadPath;
    private final BlockingQueue<String> partnerInput = new LinkedBlockingQueue<>();
    private final int serverPort;

    /** Publishes keys and large items, uploads a file, adds the account's space, and starts a well-behaved server. */
    BystanderFeatures(ProcessCluster cluster, int serverPort, TestResources closing) throws Exception {
        this.serverPort = serverPort;
        closing.add(new MockRemoteServer(cluster.node(1), PARTNER, partnerInput::add));
        this.cluster = cluster;
        cluster.addUser("erin", "erin");
        cluster.node(1).command("space", "add", "Bystanders", "--call-id", CALL_ID, "--passcode", "none");
        try (RawClient erin = login(cluster.node(1))) {
            publish(erin, KEYS, "current", "device");
            publish(erin, "pictures", "a", "x".repeat(200_000));
            publish(erin, "pictures", "b", "x".repeat(200_000));
            String slot = ask(
                    erin,
                    "get",
                    "upload." + ProcessCluster.DOMAIN,
                    "<request xmlns='urn:xmpp:http:upload:0' filename='a' size='" + FILE_BYTES + "'/>");
            downloadPath = URI.create(RawClient.attribute(slot, "url")).getRawPath();
            HttpsURLConnection put = request(cluster.node(1));
            put.setRequestMethod("PUT");
            put.setRequestProperty("Authorization", slot.replaceFirst("(?s).*>(Bearer \\w+)<.*", "$1"));
            put.setDoOutput(true);
            put.getOutputStream().write(new byte[FILE_BYTES]);
            assertEquals(201, put.getResponseCode());
        }
    }

    String downloadPath() {
        return downloadPath;
    }

    /**
     * Logs in, looks up keys, queries the archive, downloads the file, joins a call and exchanges messages with another
     * server, and records how long each took.
     */
    void use(int turn, Delays delays) throws IOException, InterruptedException {
        NodeProcess node = cluster.nodes().get(turn % cluster.nodes().size());
        long start = System.nanoTime();
        try (RawClient erin = login(node)) {
            start = delays.add("login", start);
            assertTrue(ask(erin, "get", PUBLISHER, pubsub("<items node='" + KEYS + "'/>"))
                    .contains(">device<"));
            start = delays.add("key lookup", start);
            ask(erin, "set", null, "<query xmlns='urn:xmpp:mam:2'/>");
            start = delays.add("archive query", start);
            try (InputStream file = request(node).getInputStream()) {
                assertEquals(FILE_BYTES, file.readAllBytes().length);
            }
            start = delays.add("download", start);
            String seat = joinCall(erin, CALL_ID);
            erin.write("<presence type='unavailable' to='" + seat + "'/>");
            erin.await("type=.unavailable");
            start = delays.add("call", start);
            chatWithPartner(node, erin);
            delays.add("federation", start);
        }
    }

    private void chatWithPartner(NodeProcess node, RawClient erin) throws IOException, InterruptedException {
        try (RawClient partner = RawClient.server(node, serverPort, "127.0.0.1")) {
            MockRemoteServer.authenticate(partner, PARTNER, ProcessCluster.DOMAIN);
            partner.write("<message from='pat@" + PARTNER + "/r' to='" + erin.jid() + "'><body>hello</body></message>");
            try {
                erin.await("<body>hello<");
            } catch (SocketTimeoutException missing) {
                throw new AssertionError(
                        node + " did not deliver the other server's message, and sent that server " + partnerInput
                                + "; its refusals:\n" + node.command("xmpp", "refusals"),
                        missing);
            }
        }
        erin.write("<message id='reply' to='pat@" + PARTNER + "/r'><body>hello</body></message>");
        String received = partnerInput.poll(1, TimeUnit.MINUTES);
        assertNotNull(received, "the other server receives the reply");
        assertEquals("reply", RawClient.attribute(received, "id"));
    }

    /** Joins the call of a space, and returns the participant's address in it. */
    public static String joinCall(RawClient client, String callId) throws IOException {
        String ticket =
                ask(client, "set", ProcessCluster.DOMAIN, "<admit xmlns='" + CALLS + "' call='" + callId + "'/>");
        String seat = RawClient.attribute(ticket, "jid") + "/" + RawClient.attribute(ticket, "nickname");
        client.write("<presence to='" + seat + "'><x xmlns='http://jabber.org/protocol/muc'/>"
                + "<nick xmlns='http://jabber.org/protocol/nick'>Someone</nick><ticket xmlns='" + CALLS + "'>"
                + RawClient.attribute(ticket, "ticket") + "</ticket></presence>");
        String answer = client.await("(?s)<joined|<error.*?</error>");
        if (!answer.equals("<joined")) {
            throw new IOException("the bridge refused to admit " + client.jid() + ": " + answer);
        }
        return seat;
    }

    public static String iq(String type, @Nullable String to, String payload) {
        return "<iq type='" + type + "' id='q'" + (to == null ? "" : " to='" + to + "'") + ">" + payload + "</iq>";
    }

    static String pubsub(String request) {
        return "<pubsub xmlns='http://jabber.org/protocol/pubsub'>" + request + "</pubsub>";
    }

    private static String ask(RawClient client, String type, @Nullable String to, String payload) throws IOException {
        client.write(iq(type, to, payload));
        String answer = client.await("(?s)<iq [^>]*/>|<iq .*?</iq>");
        if (!RawClient.attribute(answer, "type").equals("result")) {
            throw new IOException("the node refused a request of " + client.jid() + ": " + answer);
        }
        return answer;
    }

    private static void publish(RawClient client, String node, String id, String text) throws IOException {
        ask(
                client,
                "set",
                null,
                pubsub("<publish node='" + node + "'><item id='" + id + "'><value xmlns='urn:example'>" + text
                        + "</value></item></publish>"
                        + "<publish-options><x xmlns='jabber:x:data' type='submit'>"
                        + "<field var='FORM_TYPE'><value>http://jabber.org/protocol/pubsub#publish-options</value></field>"
                        + "<field var='pubsub#access_model'><value>open</value></field>"
                        + "<field var='pubsub#max_items'><value>2</value></field></x></publish-options>"));
    }

    private static RawClient login(NodeProcess node) throws IOException {
        RawClient client = RawClient.tls(node, "127.0.0.1");
        client.login(ProcessCluster.DOMAIN, "erin", "erin");
        return client;
    }

    private HttpsURLConnection request(NodeProcess node) throws IOException {
        HttpsURLConnection connection =
                (HttpsURLConnection) URI.create("https://" + node.address() + ":" + node.sharedPort() + downloadPath)
                        .toURL()
                        .openConnection();
        connection.setSSLSocketFactory(WebApi.TLS);
        connection.setHostnameVerifier((host, session) -> true);
        connection.setReadTimeout(60_000);
        // The node closes idle connections first when hostile visitors crowd it.
        connection.setRequestProperty("Connection", "close");
        return connection;
    }
}
