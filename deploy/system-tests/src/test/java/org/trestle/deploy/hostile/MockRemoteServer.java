package org.trestle.deploy.hostile;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.security.KeyStore;
import java.security.SecureRandom;
import java.security.cert.Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.client.RawClient;
import org.trestle.runtime.pki.CertificateSubject;
import org.trestle.runtime.pki.Certificates;

/**
 * Another XMPP server on the loopback address, for a domain and all its subdomains. It accepts the nodes' links with
 * direct TLS, and confirms every dialback key (XEP-0220).
 */
final class MockRemoteServer implements AutoCloseable {
    private static final Pattern START_TAG = Pattern.compile("<(db:result|db:verify|message|presence|iq) [^>]*>");

    private final ServerSocket listener;
    private final Queue<RawClient> links = new ConcurrentLinkedQueue<>();
    private final Consumer<String> received;

    /**
     * Starts the server, and allows it in the cluster of {@code node}.
     *
     * @param received gets the start tag of each stanza that the nodes send, on the thread of its link
     */
    MockRemoteServer(NodeProcess node, String domain, Consumer<String> received) throws Exception {
        this.received = received;
        listener = tls(domain).getServerSocketFactory().createServerSocket(0, 1024, InetAddress.getByName("127.0.0.1"));
        start(this::accept);
        node.command(
                "xmpp",
                "federation",
                "allow",
                domain,
                "--route",
                "127.0.0.1:" + listener.getLocalPort(),
                "--direct-tls",
                "--any-certificate");
    }

    /** Authenticates a connection to a node's port for other servers. Throws if the node refuses. */
    static void authenticate(RawClient stream, String from, String to) throws IOException {
        stream.write(header(from, to) + ">");
        stream.await("</stream:features>");
        stream.write("<db:result from='" + from + "' to='" + to + "'>key</db:result>");
        String answer = stream.await("<[\\w:]*result [^>]*>");
        if (!RawClient.attribute(answer, "type").equals("valid")) {
            throw new IOException("the node refused to authenticate " + from + ": " + answer);
        }
    }

    private static String header(String from, String to) {
        return "<stream:stream xmlns='jabber:server' xmlns:db='jabber:server:dialback' "
                + "xmlns:stream='http://etherx.jabber.org/streams' version='1.0' from='" + from + "' to='" + to + "'";
    }

    private void accept() throws IOException {
        while (true) {
            RawClient link = new RawClient(listener.accept());
            links.add(link);
            start(() -> serve(link));
        }
    }

    private void serve(RawClient link) throws IOException {
        try (link) {
            String header = link.await("<stream:stream [^>]*>");
            link.write(header(RawClient.attribute(header, "to"), RawClient.attribute(header, "from")) + " id='"
                    + UUID.randomUUID()
                    + "'><stream:features><dialback xmlns='urn:xmpp:features:dialback'/></stream:features>");
            while (true) {
                String tag = link.awaitTag(START_TAG);
                if (tag.startsWith("<db:")) {
                    link.write(tag.substring(0, tag.indexOf(' ')) + " from='" + RawClient.attribute(tag, "to")
                            + "' to='" + RawClient.attribute(tag, "from") + "' type='valid'"
                            + (tag.startsWith("<db:verify") ? " id='" + RawClient.attribute(tag, "id") + "'/>" : "/>"));
                } else {
                    received.accept(tag);
                }
            }
        }
    }

    private interface Task {
        void run() throws IOException;
    }

    private static void start(Task task) {
        Thread thread = new Thread(() -> {
            try {
                task.run();
            } catch (IOException closed) {
                // A node may close a link at any time, and the test closes the listener.
            }
        });
        thread.setDaemon(true);
        thread.start();
    }

    private static SSLContext tls(String domain) throws Exception {
        Certificates.KeyAndCertificate own =
                Certificates.selfSigned(CertificateSubject.of(List.of(domain)), Instant.now(), new SecureRandom());
        KeyStore store = KeyStore.getInstance("JKS");
        store.load(null, null);
        store.setKeyEntry(domain, own.key(), new char[0], new Certificate[] {own.certificate()});
        KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        keys.init(store, new char[0]);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(keys.getKeyManagers(), null, null);
        return context;
    }

    @Override
    public void close() throws IOException {
        listener.close();
        links.forEach(RawClient::close);
    }
}
