package org.trestle.deploy.accounts;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.client.RawClient;

/** One login with SASL2, Bind 2 and FAST, which Smack does not support. The node must allow plaintext on loopback. */
final class FastClient implements AutoCloseable {
    private static final String MECHANISM = "HT-SHA-256-NONE";

    private final RawClient client;
    private final NodeProcess node;
    private final String user;
    private final String response;

    private FastClient(NodeProcess node, String user, String mechanism, String initial) throws IOException {
        this.node = node;
        this.user = user;
        Socket socket = new Socket(node.address(), node.clientPort());
        socket.setSoTimeout(90_000);
        client = new RawClient(socket);
        String request = "<stream:stream to='" + ProcessCluster.DOMAIN
                + "' version='1.0' xmlns='jabber:client' xmlns:stream='http://etherx.jabber.org/streams'>"
                + "<authenticate xmlns='urn:xmpp:sasl:2' mechanism='" + mechanism + "'><initial-response>"
                + Base64.getEncoder().encodeToString(bytes(initial)) + "</initial-response><user-agent id='phone'/>"
                + (mechanism.equals(MECHANISM)
                        ? ""
                        : "<bind xmlns='urn:xmpp:bind:0'/><request-token xmlns='urn:xmpp:fast:0' mechanism='"
                                + MECHANISM + "'/>")
                + "</authenticate>";
        client.write(request);
        response = client.await("(?s)<(success|failure) .*?</\\1>");
    }

    /** Logs in with the password, binds a resource and requests a token. */
    static FastClient logIn(NodeProcess node, String user, String password) throws IOException {
        return new FastClient(node, user, "PLAIN", "\0" + user + "\0" + password);
    }

    /** Returns "success", or the condition with which the login has failed. */
    String outcome() {
        return response.startsWith("<success") ? "success" : response.replaceAll("<failure [^>]*><([a-z-]+).*", "$1");
    }

    /** Returns how long the issued token is valid, or zero if none was issued. */
    Duration tokenLifetime() {
        Matcher expiry = Pattern.compile("expiry='([^']+)'").matcher(response);
        return expiry.find() ? Duration.between(Instant.now(), Instant.parse(expiry.group(1))) : Duration.ZERO;
    }

    /** Returns whether the issued token authenticates on a new connection. */
    boolean tokenWorks() throws Exception {
        Matcher token = Pattern.compile(" token='([^']+)'").matcher(response);
        assertTrue(token.find(), response);
        Mac mac = Mac.getInstance("HmacSHA256");
        mac.init(new SecretKeySpec(bytes(token.group(1)), "HmacSHA256"));
        String proof = new String(mac.doFinal(bytes("Initiator")), StandardCharsets.ISO_8859_1);
        try (FastClient again = new FastClient(node, user, MECHANISM, user + "\0" + proof)) {
            return again.outcome().equals("success");
        }
    }

    void awaitStreamError() throws IOException {
        client.await("<stream:error>");
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }

    @Override
    public void close() {
        client.close();
    }
}
