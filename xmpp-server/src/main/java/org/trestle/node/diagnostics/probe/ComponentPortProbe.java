package org.trestle.node.diagnostics.probe;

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
import org.trestle.net.SubjectAltNames;
import org.trestle.xmpp.xml.XmlWriter;

/**
 * Connects to a node as a call bridge does, and disconnects before the XEP-0114 handshake, because a completed
 * handshake would displace the connected call bridge. Blocks for at most two seconds.
 */
final class ComponentPortProbe {
    private static final int TIMEOUT_MILLIS = 900;
    private static final int MAX_HEADER_BYTES = 4096;

    /** Matches the descriptive text of a stream error (RFC 6120, section 4.9.2). */
    private static final Pattern REASON = Pattern.compile("<text[^>]*>([^<]+)</text>");

    private final String jid;
    private final String domain;
    private final List<ProbeStep> steps = new ArrayList<>();

    private ComponentPortProbe(String jid, String domain) {
        this.jid = jid;
        this.domain = domain;
    }

    /**
     * Connects to a component port, and returns the result of each connection step. The probe stops at the first step
     * that fails.
     *
     * @param jid the JID of the call bridge, such as {@code cb1.example.com}
     * @param domain the domain that the call bridge belongs to
     * @param host the target of the SRV record
     */
    static List<ProbeStep> at(String jid, String domain, String host, InetAddress address, int port) {
        ComponentPortProbe probe = new ComponentPortProbe(jid, domain);
        String target = host + " (" + address.getHostAddress() + " port " + port + ")";
        try (Socket plain = new Socket()) {
            plain.setSoTimeout(TIMEOUT_MILLIS);
            try {
                plain.connect(new InetSocketAddress(address, port), TIMEOUT_MILLIS);
            } catch (IOException refused) {
                String hint = refused instanceof ConnectException
                        ? "; a node also refuses while it is draining or has no quorum"
                        : "";
                return List.of(ProbeStep.failed(
                        "tcp", target + " does not accept connections: " + refused.getMessage() + hint));
            }
            probe.steps.add(ProbeStep.done("tcp", target + " accepts connections"));
            probe.negotiate(plain, host, port, target);
        } catch (IOException broken) {
            probe.steps.add(ProbeStep.failed("stream", target + " closed the connection: " + broken.getMessage()));
        }
        return probe.steps;
    }

    private void negotiate(Socket plain, String host, int port, String target) throws IOException {
        try (SSLSocket socket =
                (SSLSocket) inspectingContext().getSocketFactory().createSocket(plain, host, port, true)) {
            try {
                socket.startHandshake();
            } catch (IOException refused) {
                steps.add(ProbeStep.failed("tls", target + " failed the TLS handshake: " + refused.getMessage()));
                return;
            }
            X509Certificate shown = (X509Certificate) socket.getSession().getPeerCertificates()[0];
            steps.add(ProbeStep.done(
                    "tls", target + " negotiated " + socket.getSession().getProtocol()));
            steps.add(names(shown, host, target));
            steps.add(openStream(socket, target));
        }
    }

    /** Call bridges expect both the domain and the host name in the certificate. */
    private ProbeStep names(X509Certificate shown, String host, String target) {
        List<String> missing = new ArrayList<>();
        for (String name : List.of(domain, host)) {
            if (!SubjectAltNames.covers(shown, name)) {
                missing.add(name);
            }
        }
        Instant end = shown.getNotAfter().toInstant();
        if (!missing.isEmpty()) {
            return ProbeStep.failed(
                    ProbeStep.CERTIFICATE,
                    "the certificate of " + target + " is for " + String.join(", ", SubjectAltNames.of(shown))
                            + ", not for " + String.join(" and ", missing));
        }
        if (end.isBefore(Instant.now())) {
            return ProbeStep.failed(
                    ProbeStep.CERTIFICATE, "the certificate of " + target + " has expired (" + end + ")");
        }
        return ProbeStep.done(
                ProbeStep.CERTIFICATE, "its certificate is for " + domain + " and " + host + ", until " + end);
    }

    private ProbeStep openStream(Socket socket, String target) throws IOException {
        OutputStream out = socket.getOutputStream();
        out.write(("<?xml version='1.0'?><stream:stream xmlns='jabber:component:accept'"
                        + " xmlns:stream='http://etherx.jabber.org/streams'" + XmlWriter.attribute("to", jid) + ">")
                .getBytes(StandardCharsets.UTF_8));
        out.flush();
        StringBuilder answer = new StringBuilder();
        InputStream in = socket.getInputStream();
        byte[] part = new byte[MAX_HEADER_BYTES];
        while (answer.indexOf(" id=") < 0 && answer.length() < MAX_HEADER_BYTES) {
            int length = in.read(part);
            if (length < 0) {
                break;
            }
            answer.append(new String(part, 0, length, StandardCharsets.UTF_8));
        }
        out.write("</stream:stream>".getBytes(StandardCharsets.UTF_8));
        out.flush();
        if (answer.indexOf("jabber:component:accept") < 0) {
            return ProbeStep.failed("stream", target + " is not a port for call bridges");
        }
        if (answer.indexOf("<stream:error") < 0) {
            return ProbeStep.done("stream", target + " opens a stream for " + jid);
        }
        Matcher why = REASON.matcher(answer);
        return ProbeStep.failed(
                "stream",
                target + " refuses " + jid
                        + (why.find() ? ": " + why.group(1) : " because it does not serve " + domain));
    }

    /** Accepts any certificate in order to inspect it. No secret is sent over this connection. */
    private static SSLContext inspectingContext() throws IOException {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, new TrustManager[] {new AcceptAnyCertificate()}, new SecureRandom());
            return context;
        } catch (GeneralSecurityException impossible) {
            throw new IOException("this Java runtime does not support TLS", impossible);
        }
    }

    private static final class AcceptAnyCertificate implements X509TrustManager {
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
