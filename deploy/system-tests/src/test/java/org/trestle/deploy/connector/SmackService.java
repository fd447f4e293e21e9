package org.trestle.deploy.connector;

import java.io.InputStream;
import java.net.InetAddress;
import java.nio.file.Files;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.jivesoftware.smack.ConnectionListener;
import org.jivesoftware.smack.iqrequest.AbstractIqRequestHandler;
import org.jivesoftware.smack.iqrequest.IQRequestHandler;
import org.jivesoftware.smack.packet.IQ;
import org.jivesoftware.smack.packet.Stanza;
import org.jivesoftware.smack.tcp.XMPPTCPConnection;
import org.jivesoftware.smack.tcp.XMPPTCPConnectionConfiguration;
import org.jivesoftware.smackx.ping.packet.Ping;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.ConnectorProcess;

/**
 * A service that logs in through a connector with Smack, as Jicofo and the Videobridge do. It keeps Smack's defaults, so it
 * requires STARTTLS and verifies the certificate and its name. It never reconnects.
 */
final class SmackService implements AutoCloseable {
    private final XMPPTCPConnection connection;
    private final List<String> failures = new CopyOnWriteArrayList<>();

    /** @param listener receives all stanzas in the order of the stream; pings are answered */
    SmackService(
            ConnectorProcess connector, String account, String password, boolean managed, Consumer<Stanza> listener)
            throws Exception {
        String user = account.substring(0, account.indexOf('@'));
        connection = new XMPPTCPConnection(XMPPTCPConnectionConfiguration.builder()
                .setXmppDomain(account.substring(user.length() + 1))
                .setHostAddress(InetAddress.getByName("127.0.0.1"))
                .setPort(connector.clientPort())
                .setCustomX509TrustManager(trusting(connector))
                .setUsernameAndPassword(user, password)
                .setResource(user)
                .build());
        connection.setReplyTimeout(Await.TIMEOUT.toMillis());
        connection.setUseStreamManagement(managed);
        connection.setUseStreamManagementResumption(managed);
        connection.addSyncStanzaListener(listener::accept, stanza -> true);
        connection.registerIQRequestHandler(
                new AbstractIqRequestHandler(Ping.ELEMENT, Ping.NAMESPACE, IQ.Type.get, IQRequestHandler.Mode.sync) {
                    @Override
                    public IQ handleIQRequest(IQ request) {
                        listener.accept(request);
                        return IQ.createResultIQ(request);
                    }
                });
        connection.addConnectionListener(new ConnectionListener() {
            @Override
            public void connectionClosedOnError(Exception failure) {
                failures.add(String.valueOf(failure.getMessage()));
            }
        });
    }

    private static X509TrustManager trusting(ConnectorProcess connector) throws Exception {
        KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        try (InputStream pem = Files.newInputStream(connector.certificate())) {
            store.setCertificateEntry(
                    "connector", CertificateFactory.getInstance("X.509").generateCertificate(pem));
        }
        TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(store);
        return (X509TrustManager) factory.getTrustManagers()[0];
    }

    SmackService login() throws Exception {
        connection.connect().login();
        return this;
    }

    XMPPTCPConnection connection() {
        return connection;
    }

    /** Returns Smack's message for each time that the connection has failed. */
    List<String> failures() {
        return List.copyOf(failures);
    }

    @Override
    public void close() {
        connection.instantShutdown();
    }
}
