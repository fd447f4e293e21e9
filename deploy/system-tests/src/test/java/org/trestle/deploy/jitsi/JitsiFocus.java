package org.trestle.deploy.jitsi;

import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jivesoftware.smack.ConnectionConfiguration.DnssecMode;
import org.jivesoftware.smack.ConnectionListener;
import org.jivesoftware.smack.SmackException;
import org.jivesoftware.smack.XMPPException;
import org.jivesoftware.smack.packet.Message;
import org.jivesoftware.smack.packet.Presence;
import org.jivesoftware.smack.packet.Stanza;
import org.jivesoftware.smack.roster.Roster;
import org.jivesoftware.smack.tcp.XMPPTCPConnection;
import org.jivesoftware.smack.tcp.XMPPTCPConnectionConfiguration;
import org.jivesoftware.smack.util.DNSUtil;
import org.jivesoftware.smack.util.dns.DNSResolver;
import org.jivesoftware.smack.util.rce.RemoteConnectionEndpointLookupFailure;
import org.jivesoftware.smackx.muc.MultiUserChatManager;
import org.jxmpp.jid.impl.JidCreate;
import org.jxmpp.jid.parts.Resourcepart;
import org.minidns.dnsname.DnsName;
import org.minidns.record.SRV;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.client.TestClient;

/**
 * A focus that reconnects as Jicofo does. It uses Smack, knows one host name with the addresses of all nodes, and retries every
 * two seconds. A stream error or a new session would end its meetings.
 */
final class JitsiFocus implements ConnectionListener, AutoCloseable {
    private static final Duration RETRY_DELAY = Duration.ofSeconds(2);

    private final DNSResolver systemResolver = DNSUtil.getDNSResolver();
    private final ScheduledExecutorService retries = Executors.newSingleThreadScheduledExecutor();
    private final List<String> messages = new CopyOnWriteArrayList<>();
    private final List<String> faults = new CopyOnWriteArrayList<>();
    private final AtomicInteger resumptions = new AtomicInteger();
    private final XMPPTCPConnection connection;

    JitsiFocus(List<NodeProcess> nodes, String domain, String password) throws IOException {
        List<InetAddress> addresses = new ArrayList<>();
        for (NodeProcess node : nodes) {
            addresses.add(InetAddress.getByName(node.address()));
        }
        connection = new XMPPTCPConnection(XMPPTCPConnectionConfiguration.builder()
                .setXmppDomain("auth." + domain)
                .setHost("xmpp." + domain)
                .setPort(nodes.get(0).clientPort())
                .setCustomX509TrustManager(new TestClient.AnyCertificate())
                .setHostnameVerifier((host, session) -> true)
                .setUsernameAndPassword("focus", password)
                .setResource("focus")
                .setSendPresence(false)
                .build());
        connection.setReplyTimeout(Await.TIMEOUT.toMillis());
        connection.setUseStreamManagement(true);
        connection.setUseStreamManagementResumption(true);
        Roster.getInstanceFor(connection).setRosterLoadedAtLogin(false);
        connection.addSyncStanzaListener(this::received, stanza -> true);
        connection.addConnectionListener(this);
        DNSUtil.setDNSResolver(new FixedResolver(addresses));
    }

    /** Logs in and creates the meeting. */
    void open(String room) throws Exception {
        connection.connect().login();
        MultiUserChatManager.getInstanceFor(connection)
                .getMultiUserChat(JidCreate.entityBareFrom(room))
                .createOrJoin(Resourcepart.from("focus"));
    }

    private void received(Stanza stanza) {
        if (stanza instanceof Message message && message.getBody() != null) {
            messages.add(message.getBody());
        } else if (stanza instanceof Presence presence && !presence.isAvailable()) {
            faults.add(presence.toString());
        }
    }

    @Override
    public void connectionClosedOnError(Exception cause) {
        if (cause instanceof XMPPException.StreamErrorException) {
            faults.add(cause.toString());
        }
        scheduleRetry();
    }

    private void scheduleRetry() {
        retries.schedule(this::reconnect, RETRY_DELAY.toMillis(), TimeUnit.MILLISECONDS);
    }

    private void reconnect() {
        if (connection.isAuthenticated()) {
            return;
        }
        try {
            connection.connect().login();
            if (connection.streamWasResumed()) {
                resumptions.incrementAndGet();
            } else {
                faults.add("the focus has a new session");
            }
        } catch (IOException | SmackException | XMPPException refused) {
            scheduleRetry();
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
        }
    }

    List<String> messages() {
        return List.copyOf(messages);
    }

    /** Departures that the focus saw, and whatever would have ended its meetings. */
    List<String> faults() {
        return List.copyOf(faults);
    }

    int resumptions() {
        return resumptions.get();
    }

    @Override
    public void close() {
        connection.removeConnectionListener(this);
        retries.shutdownNow();
        connection.instantShutdown();
        DNSUtil.setDNSResolver(systemResolver);
    }

    private static final class FixedResolver extends DNSResolver {
        private final List<InetAddress> addresses;

        FixedResolver(List<InetAddress> addresses) {
            super(false);
            this.addresses = addresses;
        }

        @Override
        protected Collection<SRV> lookupSrvRecords0(
                DnsName name, List<RemoteConnectionEndpointLookupFailure> failures, DnssecMode mode) {
            return List.of();
        }

        @Override
        protected List<InetAddress> lookupHostAddress0(
                DnsName name, List<RemoteConnectionEndpointLookupFailure> failures, DnssecMode mode) {
            return addresses;
        }
    }
}
