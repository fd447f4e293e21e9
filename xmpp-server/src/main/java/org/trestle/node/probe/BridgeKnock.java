package org.trestle.node.probe;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.trestle.net.HostNames;
import org.trestle.xmpp.xml.XmlWriter;

/**
 * Connects to a node as a call bridge does, and disconnects before the XEP-0114 handshake, because a completed
 * handshake would displace the connected call bridge. Blocks for at most two seconds.
 */
final class BridgeKnock {
    private static final int PATIENCE_MILLIS = 900;
    private static final int LONGEST_HEADER = 4096;

    /** Matches the descriptive text of a stream error (RFC 6120, section 4.9.2). */
    private static final Pattern REASON = Pattern.compile("<text[^>]*>([^<]+)</text>");

    private final String jid;
    private final String domain;
    private final List<Step> steps = new ArrayList<>();

    private BridgeKnock(String jid, String domain) {
        this.jid = jid;
        this.domain = domain;
    }

    /**
     * Returns the steps up to the first one that fails.
     *
     * @param jid the JID of the call bridge, such as {@code cb1.example.com}
     * @param domain the domain that the call bridge belongs to
     * @param host the target of the SRV record
     */
    static List<Step> at(String jid, String domain, String host, InetAddress address, int port) {
        BridgeKnock knock = new BridgeKnock(jid, domain);
        String place = host + " (" + address.getHostAddress() + " port " + port + ")";
        try (Socket plain = new Socket()) {
            plain.setSoTimeout(PATIENCE_MILLIS);
            try {
                plain.connect(new InetSocketAddress(address, port), PATIENCE_MILLIS);
            } catch (IOException refused) {
                String hint = refused instanceof ConnectException
                        ? "; a node also refuses while it is draining or has no quorum"
                        : "";
                return List.of(
                        Step.failed("tcp", place + " does not accept connections: " + refused.getMessage() + hint));
            }
            knock.steps.add(Step.done("tcp", place + " accepts connections"));
            knock.speak(plain, host, port, place);
        } catch (IOException broken) {
            knock.steps.add(Step.failed("stream", place + " closed the connection: " + broken.getMessage()));
        }
        return knock.steps;
    }

    private void speak(Socket plain, String host, int port, String place) throws IOException {
        try (SSLSocket socket = (SSLSocket) looking().getSocketFactory().createSocket(plain, host, port, true)) {
            try {
                socket.startHandshake();
            } catch (IOException refused) {
                steps.add(Step.failed("tls", place + " failed the TLS handshake: " + refused.getMessage()));
                return;
            }
            X509Certificate shown = (X509Certificate) socket.getSession().getPeerCertificates()[0];
            steps.add(Step.done(
                    "tls", place + " negotiated " + socket.getSession().getProtocol()));
            steps.add(names(shown, host, place));
            steps.add(greet(socket, place));
        }
    }

    /** Call bridges expect both the domain and the host name in the certificate. */
    private Step names(X509Certificate shown, String host, String place) {
        List<String> missing = new ArrayList<>();
        for (String name : List.of(domain, host)) {
            if (!HostNames.covers(shown, name)) {
                missing.add(name);
            }
        }
        Instant end = shown.getNotAfter().toInstant();
        if (!missing.isEmpty()) {
            return Step.failed(
                    Step.CERTIFICATE,
                    "the certificate of " + place + " is for " + String.join(", ", HostNames.of(shown)) + ", not for "
                            + String.join(" and ", missing));
        }
        if (end.isBefore(Instant.now())) {
            return Step.failed(Step.CERTIFICATE, "the certificate of " + place + " has expired (" + end + ")");
        }
        return Step.done(Step.CERTIFICATE, "its certificate is for " + domain + " and " + host + ", until " + end);
    }

    private Step greet(Socket socket, String place) throws IOException {
        OutputStream out = socket.getOutputStream();
        out.write(("<?xml version='1.0'?><stream:stream xmlns='jabber:component:accept'"
                        + " xmlns:stream='http://etherx.jabber.org/streams'" + XmlWriter.attribute("to", jid) + ">")
                .getBytes(StandardCharsets.UTF_8));
        out.flush();
        StringBuilder answer = new StringBuilder();
        InputStream in = socket.getInputStream();
        byte[] part = new byte[LONGEST_HEADER];
        while (answer.indexOf(" id=") < 0 && answer.length() < LONGEST_HEADER) {
            int length = in.read(part);
            if (length < 0) {
                break;
            }
            answer.append(new String(part, 0, length, StandardCharsets.UTF_8));
        }
        out.write("</stream:stream>".getBytes(StandardCharsets.UTF_8));
        out.flush();
        if (answer.indexOf("jabber:component:accept") < 0) {
            return Step.failed("stream", place + " is not a port for call bridges");
        }
        if (answer.indexOf("<stream:error") < 0) {
            return Step.done("stream", place + " opens a stream for " + jid);
        }
        Matcher why = REASON.matcher(answer);
        return Step.failed(
                "stream",
                place + " refuses " + jid
                        + (why.find() ? ": " + why.group(1) : " because it does not serve " + domain));
    }

    /** Accepts any certificate in order to inspect it. No secret is sent over this connection. */
    private static SSLContext looking() throws IOException {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, new TrustManager[] {new Looking()}, new SecureRandom());
            return context;
        } catch (GeneralSecurityException impossible) {
            throw new IOException("this Java runtime does not support TLS", impossible);
        }
    }

    private static final class Looking implements X509TrustManager {
        @Override
        public void checkClientTrusted(X509Certificate[] chain, String kind) {}

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String kind) {}

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
        }
    }
}
