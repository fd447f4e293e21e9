package org.trestle.deploy.clients;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import javax.net.SocketFactory;
import org.jivesoftware.smack.ConnectionListener;
import org.jivesoftware.smack.ReconnectionManager;
import org.jivesoftware.smack.XMPPConnection;
import org.jivesoftware.smack.filter.MessageWithBodiesFilter;
import org.jivesoftware.smack.packet.Message;
import org.jivesoftware.smack.tcp.XMPPTCPConnection;
import org.jivesoftware.smack.tcp.XMPPTCPConnectionConfiguration;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.client.TestClient;

/** Sends each line of its input as a message with Smack. {@link LineSender} describes the arguments and the output. */
final class SmackLineSender extends SocketFactory implements ConnectionListener {
    private final String fallback;
    private volatile String server;
    private volatile boolean isOnline;

    private SmackLineSender(String server, String fallback) {
        this.server = server;
        this.fallback = fallback;
    }

    public static void main(String[] arguments) throws Exception {
        SmackLineSender sender = new SmackLineSender(arguments[2], arguments[arguments.length - 1]);
        XMPPTCPConnection connection = new XMPPTCPConnection(XMPPTCPConnectionConfiguration.builder()
                .setXmppAddressAndPassword(arguments[0], System.getenv("PASSWORD"))
                .setHostAddress(InetAddress.getLoopbackAddress())
                .setSocketFactory(sender)
                .setCustomX509TrustManager(new TestClient.AnyCertificate())
                .setHostnameVerifier((host, session) -> true)
                .build());
        connection.addConnectionListener(sender);
        connection.addSyncStanzaListener(
                stanza -> System.out.println("received " + ((Message) stanza).getBody()),
                MessageWithBodiesFilter.INSTANCE);
        ReconnectionManager reconnection = ReconnectionManager.getInstanceFor(connection);
        reconnection.setFixedDelay(1);
        reconnection.enableAutomaticReconnection();
        connection.connect().login();
        BufferedReader lines = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            Await.untilTrue(Await.TIMEOUT, () -> "Smack is connected", () -> sender.isOnline);
            connection.sendStanza(connection
                    .getStanzaFactory()
                    .buildMessageStanza()
                    .to(arguments[1])
                    .ofType(Message.Type.chat)
                    .setBody(line)
                    .build());
        }
        connection.disconnect();
    }

    @Override
    public void authenticated(XMPPConnection connection, boolean resumed) {
        server = fallback;
        isOnline = true;
        System.out.println(resumed ? "resumed" : "online");
    }

    @Override
    public void connectionClosedOnError(Exception failure) {
        isOnline = false;
    }

    /** Stands in for the DNS records through which Smack would find the next node. */
    @Override
    public Socket createSocket() {
        return new Socket() {
            @Override
            public void connect(SocketAddress configured, int timeout) throws IOException {
                String[] parts = server.split(":", 2);
                super.connect(new InetSocketAddress(parts[0], Integer.parseInt(parts[1])), timeout);
            }
        };
    }

    @Override
    public Socket createSocket(String host, int port) {
        throw new UnsupportedOperationException("Smack connects its sockets itself");
    }

    @Override
    public Socket createSocket(InetAddress host, int port) {
        throw new UnsupportedOperationException("Smack connects its sockets itself");
    }

    @Override
    public Socket createSocket(String host, int port, InetAddress local, int localPort) {
        throw new UnsupportedOperationException("Smack connects its sockets itself");
    }

    @Override
    public Socket createSocket(InetAddress host, int port, InetAddress local, int localPort) {
        throw new UnsupportedOperationException("Smack connects its sockets itself");
    }
}
