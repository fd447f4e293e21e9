package org.trestle.deploy;

import java.net.InetAddress;
import java.security.Security;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.igniterealtime.smack.inttest.SmackIntegrationTestFramework;
import org.igniterealtime.smack.inttest.XmppConnectionDescriptor;
import org.igniterealtime.smack.inttest.XmppConnectionManager;
import org.jivesoftware.smack.XMPPConnection;
import org.jivesoftware.smack.XMPPConnectionRegistry;
import org.jivesoftware.smack.packet.Presence;
import org.jivesoftware.smack.tcp.XMPPTCPConnection;
import org.jivesoftware.smack.tcp.XMPPTCPConnectionConfiguration;
import org.jivesoftware.smackx.bytestreams.socks5.Socks5Proxy;
import org.jivesoftware.smackx.omemo.signal.SignalOmemoService;

/**
 * Runs Smack's integration tests, and distributes their connections round-robin over the nodes listed in a system
 * property.
 */
public final class SinttestMain {
    static final String NODES = "trestle.sinttest.addresses";
    static final String CONNECTION = "listeners-first";

    private static final Duration ANSWER_TIME = Duration.ofMillis(500);

    private SinttestMain() {}

    public static void main(String[] arguments) throws Exception {
        List<InetAddress> nodes = new ArrayList<>();
        for (String address : System.getProperty(NODES).split(",")) {
            nodes.add(InetAddress.getByName(address));
        }
        AtomicInteger made = new AtomicInteger();
        Supplier<InetAddress> next = () -> nodes.get(made.getAndIncrement() % nodes.size());
        offer("tcp", XMPPTCPConnection.class, next); // Some tests require exactly this class.
        offer(CONNECTION, SinttestConnection.class, next);
        Security.addProvider(new BouncyCastleProvider()); // Smack's OMEMO code does not work with the JDK's AES-GCM.
        SignalOmemoService.acknowledgeLicense();
        SignalOmemoService.setup();
        Socks5Proxy.setLocalSocks5ProxyEnabled(false); // File transfers must use the server's proxy.
        XMPPConnectionRegistry.addConnectionCreationListener(SinttestMain::answerRequestsBeforeDisconnecting);
        SmackIntegrationTestFramework.main(arguments);
    }

    /**
     * Smack answers requests, such as roster pushes, on other threads. If it disconnects meanwhile, it writes the answer ahead of
     * the stream header of its next connection. Smack does not reveal when it has answered, so this allows time for it.
     */
    private static void answerRequestsBeforeDisconnecting(XMPPConnection connection) {
        connection.addPresenceInterceptor(
                presence -> LockSupport.parkNanos(ANSWER_TIME.toNanos()),
                presence -> presence.getType() == Presence.Type.unavailable && presence.getTo() == null);
    }

    private static void offer(String name, Class<? extends XMPPTCPConnection> kind, Supplier<InetAddress> node)
            throws Exception {
        XmppConnectionManager.addConnectionDescriptor(
                XmppConnectionDescriptor.buildWith(kind, XMPPTCPConnectionConfiguration.class)
                        .withNickname(name)
                        .applyExtraConfiguration(connection -> connection.setHostAddress(node.get()))
                        .build());
    }
}
