package org.trestle.deploy.clients;

import java.net.InetAddress;
import java.security.Security;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.logging.Logger;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.igniterealtime.smack.inttest.SmackIntegrationTestFramework;
import org.igniterealtime.smack.inttest.XmppConnectionDescriptor;
import org.igniterealtime.smack.inttest.XmppConnectionManager;
import org.jivesoftware.smack.XMPPConnection;
import org.jivesoftware.smack.XMPPConnectionRegistry;
import org.jivesoftware.smack.roster.Roster;
import org.jivesoftware.smack.roster.RosterLoadedListener;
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

    /** The field keeps the logger, and thereby its filter, from being collected. */
    private static final Logger FRAMEWORK_LOG = Logger.getLogger(SmackIntegrationTestFramework.class.getName());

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
        XMPPConnectionRegistry.addConnectionCreationListener(SinttestConnection::discardLateAnswers);
        reloadRostersBeforeEachTest();
        SmackIntegrationTestFramework.main(arguments);
    }

    /**
     * A test that resets the contacts removes only the entries that Smack's copy of the roster has. The push for the previous test's last
     * change may still be on its way, because that test has waited only for the other connection. The framework has no hook
     * between tests other than its log.
     */
    private static void reloadRostersBeforeEachTest() {
        List<XMPPConnection> connections = new CopyOnWriteArrayList<>();
        XMPPConnectionRegistry.addConnectionCreationListener(connections::add);
        FRAMEWORK_LOG.setFilter(record -> {
            if (record.getMessage().endsWith(" Start")) {
                connections.stream().filter(XMPPConnection::isAuthenticated).forEach(SinttestMain::reloadRoster);
            }
            return true;
        });
    }

    private static void reloadRoster(XMPPConnection connection) {
        Roster roster = Roster.getInstanceFor(connection);
        CompletableFuture<Void> loaded = new CompletableFuture<>();
        RosterLoadedListener listener = new RosterLoadedListener() {
            @Override
            public void onRosterLoaded(Roster same) {
                loaded.complete(null);
            }

            @Override
            public void onRosterLoadingFailed(Exception failure) {
                loaded.completeExceptionally(failure);
            }
        };
        roster.addRosterLoadedListener(listener);
        try {
            roster.reload();
            loaded.get(connection.getReplyTimeout(), TimeUnit.MILLISECONDS);
        } catch (Exception failure) {
            throw new IllegalStateException("cannot reload the roster of " + connection.getUser(), failure);
        } finally {
            roster.removeRosterLoadedListener(listener);
        }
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
