package org.trestle.deploy;

import java.net.InetAddress;
import java.security.Security;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.igniterealtime.smack.inttest.SmackIntegrationTestFramework;
import org.igniterealtime.smack.inttest.XmppConnectionDescriptor;
import org.igniterealtime.smack.inttest.XmppConnectionManager;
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
        SmackIntegrationTestFramework.main(arguments);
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
