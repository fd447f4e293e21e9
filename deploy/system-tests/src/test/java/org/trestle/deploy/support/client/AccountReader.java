package org.trestle.deploy.support.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.HttpsURLConnection;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;

/** A session that reads and writes the stored data of one account through one node. It sends no presence. */
public final class AccountReader implements AutoCloseable {
    private static final String PUBSUB = "<pubsub xmlns='http://jabber.org/protocol/pubsub'>";
    private static final Pattern RESULT = Pattern.compile("(?s)<result xmlns='urn:xmpp:mam:2'.*?</result>");
    private static final Pattern BODY = Pattern.compile("<body>([^<]*)</body>");

    private final NodeProcess node;
    private final RawClient client;

    public AccountReader(NodeProcess node, String user, String password) throws IOException {
        this.node = node;
        this.client = RawClient.tls(node, "0.0.0.0");
        client.login(ProcessCluster.DOMAIN, user, password);
    }

    /** Sends an IQ, and returns everything up to the end of its result. An empty {@code to} addresses the account. */
    public String ask(String type, String to, String payload) throws IOException {
        return ask(client, type, to, payload);
    }

    private static String ask(RawClient client, String type, String to, String payload) throws IOException {
        client.write("<iq type='" + type + "' id='stored'" + (to.isEmpty() ? "" : " to='" + to + "'") + ">" + payload
                + "</iq>");
        String answer = client.await("(?s)^.*?<iq [^>]*id='stored'[^>]*?(/>|>.*?</iq>)");
        assertEquals("result", RawClient.attribute(answer.substring(answer.lastIndexOf("<iq ")), "type"), answer);
        return new String(answer.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
    }

    /** Returns the ID, the time and the body of each message in the archive of the account or of a room. */
    public List<String> archive(String room) throws IOException {
        return archive(client, room);
    }

    /** Reads an archive through a client that has logged in. */
    public static List<String> archive(RawClient client, String room) throws IOException {
        List<String> messages = new ArrayList<>();
        String after = "";
        while (true) {
            String page = ask(
                    client,
                    "set",
                    room,
                    "<query xmlns='urn:xmpp:mam:2'><set xmlns='http://jabber.org/protocol/rsm'><max>250</max>" + after
                            + "</set></query>");
            for (Matcher result = RESULT.matcher(page); result.find(); ) {
                String id = RawClient.attribute(result.group(), "id");
                Matcher body = BODY.matcher(result.group());
                messages.add(id + " " + RawClient.attribute(result.group(), "stamp")
                        + (body.find() ? " " + body.group(1) : ""));
                after = "<after>" + id + "</after>";
            }
            if (page.contains("complete='true'")) {
                return messages;
            }
        }
    }

    public void publish(String pepNode, String text) throws IOException {
        ask(
                "set",
                "",
                PUBSUB + "<publish node='" + pepNode + "'><item id='current'><note xmlns='urn:example:notes'>" + text
                        + "</note></item></publish></pubsub>");
    }

    /** Returns the XML of the items of a node at a publish-subscribe service, or of a PEP node. */
    public String items(String service, String pubSubNode) throws IOException {
        String answer = ask("get", service, PUBSUB + "<items node='" + pubSubNode + "'/></pubsub>");
        return answer.substring(answer.lastIndexOf("<items"));
    }

    /** Uploads a file, and returns the path of its URL. */
    public String upload(byte[] content) throws IOException {
        String slot = ask(
                "get",
                "upload." + ProcessCluster.DOMAIN,
                "<request xmlns='urn:xmpp:http:upload:0' filename='file.bin' size='" + content.length + "'/>");
        String path = URI.create(RawClient.attribute(slot, "url")).getRawPath();
        HttpsURLConnection put = connect(path);
        put.setRequestMethod("PUT");
        put.setRequestProperty(
                "Authorization", slot.replaceFirst("(?s).*<header name='Authorization'>([^<]*)<.*", "$1"));
        put.setDoOutput(true);
        put.getOutputStream().write(content);
        assertEquals(201, put.getResponseCode());
        return path;
    }

    /** Downloads a file from this session's node, and returns its SHA-256 hash. */
    public String download(String path) throws IOException {
        try (InputStream content = connect(path).getInputStream()) {
            return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(content.readAllBytes()));
        } catch (NoSuchAlgorithmException missing) {
            throw new IllegalStateException(missing);
        }
    }

    private HttpsURLConnection connect(String path) throws IOException {
        HttpsURLConnection connection =
                (HttpsURLConnection) URI.create("https://" + node.address() + ":" + node.sharedPort() + path)
                        .toURL()
                        .openConnection();
        connection.setSSLSocketFactory(WebApi.TLS);
        connection.setHostnameVerifier((host, session) -> true);
        connection.setReadTimeout((int) Await.TIMEOUT.toMillis());
        connection.setRequestProperty("Connection", "close");
        return connection;
    }

    @Override
    public void close() throws IOException {
        try (client) {
            client.write("</stream:stream>");
        }
    }
}
