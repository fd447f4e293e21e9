package org.trestle.deploy.histories;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.HttpsURLConnection;
import org.trestle.deploy.history.HistoryEvent.EventType;
import org.trestle.deploy.history.HistoryFile;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.client.DirectTls;
import org.trestle.deploy.support.client.RawClient;
import org.trestle.deploy.support.client.WebApi;

/** A user who publishes PEP items and uploads files while a history is recorded, and later reads them through each node. */
public final class StoredContent {
    public static final String USER = "keeper";
    public static final String PASSWORD = "password of keeper";

    private static final String PUBSUB = "http://jabber.org/protocol/pubsub";
    private static final String NOTES = "urn:example:notes";
    private static final String MISSING = "missing";
    private static final int UPLOAD_BYTES = 20_000;

    private final HistoryFile history;
    private final Random random;
    private final List<String> paths = new ArrayList<>();

    public StoredContent(HistoryFile history, long seed) {
        this.history = history;
        this.random = new Random(seed);
    }

    /** Logs in, and stores one PEP item and one file. It retries, because a slow host can fence a node at any time. */
    public void store(NodeProcess node) {
        int number = paths.size();
        byte[] content = new byte[UPLOAD_BYTES];
        random.nextBytes(content);
        String note = HexFormat.of().formatHex(content, 0, 100);
        paths.add(retry(node + " stores a PEP item and a file", () -> {
            try (RawClient client = login(node)) {
                publish(client, number, note);
                history.write(USER, node.name(), EventType.STORED, "item-" + number, hash(note.getBytes(UTF_8)));
                return upload(client, node, content);
            }
        }));
        history.write(USER, node.name(), EventType.STORED, "upload-" + number, hash(content));
    }

    /** Records what the node returns for everything that was stored. */
    public void read(NodeProcess node) {
        for (int i = 0; i < paths.size(); i++) {
            String path = paths.get(i);
            history.write(USER, node.name(), EventType.FINDS, "upload-" + i, retry(node + " serves " + path, () -> {
                HttpsURLConnection get = request(node, "GET", path);
                if (get.getResponseCode() == 404) {
                    return MISSING;
                }
                try (InputStream in = get.getInputStream()) {
                    return hash(in.readAllBytes());
                }
            }));
        }
        retry(node + " returns the PEP items", () -> {
            try (RawClient client = login(node)) {
                for (int i = 0; i < paths.size(); i++) {
                    history.write(USER, node.name(), EventType.FINDS, "item-" + i, readItem(client, i));
                }
                return "";
            }
        });
    }

    private static String readItem(RawClient client, int number) throws IOException {
        String reply = ask(
                client,
                "type='get'",
                "<pubsub xmlns='%s'><items node='%s'><item id='%d'/></items></pubsub>"
                        .formatted(PUBSUB, NOTES, number));
        Matcher note = Pattern.compile(">([0-9a-f]+)</note>").matcher(reply);
        return note.find() ? hash(note.group(1).getBytes(UTF_8)) : MISSING;
    }

    private static void publish(RawClient client, int number, String note) throws IOException {
        String reply = ask(client, "type='set'", """
                <pubsub xmlns='%1$s'><publish node='%2$s'><item id='%3$d'><note xmlns='%2$s'>%4$s</note></item></publish>\
                <publish-options><x xmlns='jabber:x:data' type='submit'>\
                <field var='FORM_TYPE'><value>%1$s#publish-options</value></field>\
                <field var='pubsub#max_items'><value>max</value></field></x></publish-options></pubsub>\
                """.formatted(PUBSUB, NOTES, number, note));
        if (reply.contains("<error")) {
            throw new IOException(reply);
        }
    }

    private static String upload(RawClient client, NodeProcess node, byte[] content) throws IOException {
        String slot = ask(
                client,
                "type='get' to='upload." + ProcessCluster.DOMAIN + "'",
                "<request xmlns='urn:xmpp:http:upload:0' filename='file' size='" + content.length + "'/>");
        String path = URI.create(RawClient.attribute(slot, "url")).getRawPath();
        HttpsURLConnection put = request(node, "PUT", path);
        put.setRequestProperty("Authorization", slot.replaceFirst(".*>(Bearer \\w+)<.*", "$1"));
        put.setDoOutput(true);
        put.getOutputStream().write(content);
        if (put.getResponseCode() != 201) {
            throw new IOException("the upload got the status " + put.getResponseCode());
        }
        return path;
    }

    private static RawClient login(NodeProcess node) throws IOException {
        RawClient client = new RawClient(
                new DirectTls("xmpp-client").createSocket(),
                "0.0.0.0",
                new InetSocketAddress(node.address(), node.clientPort()));
        try {
            client.login(ProcessCluster.DOMAIN, USER, PASSWORD);
            return client;
        } catch (IOException refused) {
            client.close();
            throw refused;
        }
    }

    private static String ask(RawClient client, String attributes, String payload) throws IOException {
        client.write("<iq " + attributes + " id='q'>" + payload + "</iq>");
        String reply = client.await("(?s)<iq [^>]*/>|<iq .*?</iq>");
        if (reply.contains("type='wait'")) {
            throw new IOException(reply);
        }
        return reply;
    }

    private static HttpsURLConnection request(NodeProcess node, String method, String path) throws IOException {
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

    private interface Attempt {
        String run() throws IOException;
    }

    private static String retry(String goal, Attempt attempt) {
        IOException[] last = {null};
        return Await.until(Await.TIMEOUT, () -> goal + ": " + last[0], () -> {
            try {
                return attempt.run();
            } catch (IOException failure) {
                last[0] = failure;
                Fault.pause(500);
                return null;
            }
        });
    }

    private static String hash(byte[] content) {
        return UUID.nameUUIDFromBytes(content).toString();
    }
}
