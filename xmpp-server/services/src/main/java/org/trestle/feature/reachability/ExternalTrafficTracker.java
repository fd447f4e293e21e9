package org.trestle.feature.reachability;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.turn.relay.AllocationView;
import org.trestle.turn.relay.FiveTuple;
import org.trestle.turn.relay.RelayEventListener;
import org.trestle.turn.relay.RelayRefusal;
import org.trestle.turn.relay.Transport;
import org.trestle.xmpp.stream.LoginListener;
import org.trestle.xmpp.stream.UserEventListener;

/**
 * Records the latest traffic from addresses outside the firewall. There is only one entry for each kind of traffic and
 * listening port, so memory use is bounded. Connections, logins and allocations are recorded, but individual packets
 * are not. Thread-safe and lock-free.
 */
public final class ExternalTrafficTracker implements RelayEventListener {
    /** The TURN account of the outside probe. */
    public static final String PROBE_ACCOUNT = "outside-probe";

    /** The TURN account of the browser's relay check. */
    public static final String RELAY_CHECK_ACCOUNT = "relay-check";

    /** A test that fails also reaches some ports, so only its report counts as evidence, and not its traffic. */
    private static final Set<String> TEST_ACCOUNTS = Set.of(PROBE_ACCOUNT, RELAY_CHECK_ACCOUNT);

    /**
     * The size of the hash table of TURN requests over UDP that received an authentication challenge but did not lead
     * to an allocation. On a collision, the newer request replaces the older one, which only makes a diagnosis less
     * specific.
     */
    private static final int REQUEST_SLOTS = 64;

    private static final int MAX_HOST_LENGTH = 253;

    private final ReachabilityConfig config;
    private final LongSupplier nanos;
    private final Map<Key, Entry> latest = new ConcurrentHashMap<>();
    private final AtomicReferenceArray<@Nullable Challenge> challenges = new AtomicReferenceArray<>(REQUEST_SLOTS);
    private volatile Predicate<InetAddress> isOwn = address -> false;
    private volatile String relayAddress = "";

    private record Key(ExternalTrafficObservation.Kind kind, int port) {}

    private record Entry(InetAddress source, String detail, long nanos) {}

    private record Challenge(FiveTuple client, long nanos) {}

    /** @param nanos a monotonic clock */
    public ExternalTrafficTracker(ReachabilityConfig config, LongSupplier nanos) {
        this.config = config;
        this.nanos = nanos;
    }

    /**
     * Sets the test for the addresses of the cluster and of this host. Traffic from them does not count as outside traffic,
     * even if they are public, because it has passed no firewall. The test must not block.
     */
    public void exclude(Predicate<InetAddress> isOwn) {
        this.isOwn = isOwn;
    }

    public boolean isOutside(InetAddress address) {
        return !config.inside().contains(address) && !isOwn.test(address);
    }

    /** Records a TCP connection to one of this node's listening ports. */
    public void connected(InetAddress client, int port) {
        if (isOutside(client)) {
            record(ExternalTrafficObservation.Kind.CONNECTION, port, client, "");
        }
    }

    /** Returns a listener that records successful logins and passes everything on. */
    public LoginListener observing(LoginListener next) {
        return new LoginListener() {
            @Override
            public void refused(InetSocketAddress peer, @Nullable String address, String cause, String description) {
                next.refused(peer, address, cause, description);
            }

            @Override
            public void stanzaRefused(InetSocketAddress peer, @Nullable String sender, String description) {
                next.stanzaRefused(peer, sender, description);
            }

            @Override
            public UserEventListener userEvents() {
                return next.userEvents();
            }

            @Override
            public LoginListener ofComponents() {
                return next.ofComponents();
            }

            @Override
            public void admitted(InetSocketAddress peer, String address, boolean secured) {
                InetAddress client = peer.getAddress();
                if (client != null) {
                    record(
                            isOutside(client)
                                    ? ExternalTrafficObservation.Kind.OUTSIDE_LOGIN
                                    : ExternalTrafficObservation.Kind.INSIDE_LOGIN,
                            0,
                            client,
                            "");
                }
                next.admitted(peer, address, secured);
            }
        };
    }

    public void unpublishedHost(InetAddress client, String host) {
        record(
                ExternalTrafficObservation.Kind.JOIN_HOST,
                0,
                client,
                host.substring(0, Math.min(host.length(), MAX_HOST_LENGTH)));
    }

    /**
     * Records that a client sent a correct Host header for the web page for joining calls. If the last wrong Host
     * header ({@link ExternalTrafficObservation.Kind#JOIN_HOST}) came from the same client, that observation is discarded.
     */
    public void publishedHost(InetAddress client) {
        latest.computeIfPresent(
                new Key(ExternalTrafficObservation.Kind.JOIN_HOST, 0),
                (key, entry) -> entry.source().equals(client) ? null : entry);
    }

    @Override
    public void opened(AllocationView allocation) {
        FiveTuple client = allocation.client();
        allocation.relayed().stream()
                .findFirst()
                .ifPresent(relayed -> relayAddress = NetUtil.toAddressString(relayed.ip()));
        InetAddress source = client.client().ip();
        if (client.transport() == Transport.UDP) {
            challenges.set(slot(client), null);
        }
        if (isOutside(source)
                && client.transport() != Transport.DTLS
                && !TEST_ACCOUNTS.contains(allocation.account())) {
            ExternalTrafficObservation.Kind kind = client.transport() == Transport.UDP
                    ? ExternalTrafficObservation.Kind.TURN_UDP
                    : ExternalTrafficObservation.Kind.TURN_TCP;
            record(kind, client.server().port(), source, relayAddress);
        }
    }

    @Override
    public void receivedFromPeer(InetAddress peer, String account) {
        if (isOutside(peer) && !TEST_ACCOUNTS.contains(account)) {
            record(ExternalTrafficObservation.Kind.RELAY_RANGE, 0, peer, relayAddress);
        }
    }

    @Override
    public void refused(FiveTuple client, @Nullable String username, RelayRefusal reason, String detail) {
        if (reason == RelayRefusal.CHALLENGE && client.transport() == Transport.UDP) {
            challenges.set(slot(client), new Challenge(client, nanos.getAsLong()));
        }
    }

    @Override
    public void closed(AllocationView allocation, String why) {}

    private static int slot(FiveTuple client) {
        return Math.floorMod(
                Long.hashCode(client.client().high() ^ client.client().low()), REQUEST_SLOTS);
    }

    private void record(ExternalTrafficObservation.Kind kind, int port, InetAddress source, String detail) {
        latest.put(new Key(kind, port), new Entry(source, detail, nanos.getAsLong()));
    }

    /** Returns the traffic that is recent enough to count as evidence. */
    List<ExternalTrafficObservation> recent() {
        long now = nanos.getAsLong();
        List<ExternalTrafficObservation> all = new ArrayList<>();
        latest.forEach((key, entry) -> all.add(new ExternalTrafficObservation(
                key.kind(),
                key.port(),
                NetUtil.toAddressString(entry.source()),
                entry.detail(),
                Duration.ofNanos(Math.max(0, now - entry.nanos())))));
        for (int i = 0; i < REQUEST_SLOTS; i++) {
            Challenge challenge = challenges.get(i);
            if (challenge != null) {
                all.add(new ExternalTrafficObservation(
                        ExternalTrafficObservation.Kind.UNFINISHED_REQUEST,
                        challenge.client().server().port(),
                        NetUtil.toAddressString(challenge.client().client().ip()),
                        "",
                        Duration.ofNanos(Math.max(0, now - challenge.nanos()))));
            }
        }
        all.removeIf(sighting -> sighting.age().compareTo(config.lifetime()) > 0);
        return all;
    }
}
