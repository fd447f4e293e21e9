package org.trestle.turn.net;

import io.netty.buffer.PooledByteBufAllocator;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.TransportAddress;
import org.trestle.base.budget.Principal;
import org.trestle.turn.policy.AccountQuotas;
import org.trestle.turn.relay.AlternateServers;
import org.trestle.turn.relay.NonceSecret;
import org.trestle.turn.relay.PeerPolicy;
import org.trestle.turn.relay.PortPool;
import org.trestle.turn.relay.Relay;
import org.trestle.turn.relay.RelayClock;
import org.trestle.turn.relay.RelayCounters;
import org.trestle.turn.relay.RelayCredentials;
import org.trestle.turn.relay.RelayEventListener;
import org.trestle.turn.relay.RelayRefusal;
import org.trestle.turn.relay.RelaySettings;
import org.trestle.turn.stun.LongTermKey;
import org.trestle.turn.stun.PasswordAlgorithm;

/** A relay on loopback that has one user and allows every peer. */
final class TestRelay implements AutoCloseable {

    static final String REALM = "trestle.test";
    static final String USER = "bench";
    static final String PASSWORD = "secret";
    static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
    private static final int SECONDS = 90;

    final RelayServer server;
    final InetSocketAddress udp;
    final InetSocketAddress tcp;

    /** Starts a relay on free ports, with relayed ports starting at {@code firstPort}. */
    TestRelay(int loops, NetLimits limits, @Nullable TurnTls tls, int firstPort) throws Exception {
        this(settings(loops, limits, 0), tls, firstPort);
    }

    TestRelay(NetSettings settings, @Nullable TurnTls tls, int firstPort) throws Exception {
        SecureRandom random = new SecureRandom();
        PortPool ports = new PortPool(firstPort, firstPort + 3_999, random);
        NonceSecret secret = new NonceSecret(random, System.nanoTime());
        AccountQuotas quotas = new AccountQuotas(
                new AccountQuotas.Limits(1_000_000, 1_000_000, AccountQuotas.Limits.DEFAULT_PER_ADDRESS, 0, 0));
        InetAddress relayed = settings.relayIpv4() != null ? settings.relayIpv4() : settings.relayIpv6();
        RelaySettings relay = settings(TransportAddress.of(relayed, 0));
        server = RelayServer.start(
                        settings,
                        tls,
                        (loop, sockets, neighbours, executor) -> new Relay.Dependencies(
                                relay,
                                sockets,
                                ports,
                                secret,
                                new OneUser(),
                                new EveryPeer(),
                                quotas,
                                AlternateServers.NONE,
                                neighbours,
                                RelayEventListener.NONE,
                                RelayClock.SYSTEM,
                                PooledByteBufAllocator.DEFAULT))
                .toCompletableFuture()
                .get(SECONDS, TimeUnit.SECONDS);
        udp = port(NetSettings.Kind.UDP);
        tcp = port(NetSettings.Kind.TCP);
    }

    static NetSettings settings(int loops, NetLimits limits, int port) {
        InetSocketAddress any = new InetSocketAddress(LOOPBACK, port);
        return new NetSettings(
                List.of(
                        new NetSettings.Listener(NetSettings.Kind.UDP, any),
                        new NetSettings.Listener(NetSettings.Kind.TCP, any)),
                LOOPBACK,
                null,
                loops,
                NetSettings.DEFAULT_SOCKET_BUFFER,
                true,
                limits,
                address -> false);
    }

    private InetSocketAddress port(NetSettings.Kind kind) {
        return server.listeners().stream()
                .filter(listener -> listener.kind() == kind)
                .findFirst()
                .orElseThrow()
                .address();
    }

    long count(NetCounters.Count count) {
        return server.netCounters().stream().mapToLong(c -> c.get(count)).sum();
    }

    long count(RelayCounters.Count count) {
        return server.relayCounters().stream().mapToLong(c -> c.get(count)).sum();
    }

    @Override
    public void close() throws Exception {
        server.stop("the test is over").toCompletableFuture().get(SECONDS, TimeUnit.SECONDS);
    }

    /** Every peer may be reached. */
    private static final class EveryPeer implements PeerPolicy {
        @Override
        public @Nullable String denialReason(long high, long low, int port, boolean tcp) {
            return null;
        }

        @Override
        public boolean dependsOnPort(long high, long low) {
            return false;
        }

        @Override
        public long version() {
            return 0;
        }
    }

    /** Knows one user. */
    private static final class OneUser implements RelayCredentials {
        private final KnownUser known =
                new KnownUser(USER, Principal.component(USER), List.of(new Password()), List.of(), Long.MAX_VALUE);

        @Override
        public LookupResult byName(byte[] username) {
            return USER.equals(new String(username, StandardCharsets.UTF_8)) ? known : unknown();
        }

        @Override
        public LookupResult byHash(byte[] userHash) {
            return unknown();
        }

        private static LookupResult unknown() {
            return new UnknownUser(RelayRefusal.UNKNOWN_USER, "", List.of());
        }
    }

    /** The password of that user. */
    private static final class Password implements RelayCredentials.Key {
        private final byte[] md5 = LongTermKey.of(PasswordAlgorithm.MD5, USER, REALM, PASSWORD);
        private final byte[] sha256 = LongTermKey.of(PasswordAlgorithm.SHA_256, USER, REALM, PASSWORD);

        @Override
        public String label() {
            return "the password";
        }

        @Override
        public byte[] bytes(PasswordAlgorithm algorithm) {
            return algorithm == PasswordAlgorithm.MD5 ? md5 : sha256;
        }
    }

    private static RelaySettings settings(TransportAddress publicAddress) {
        boolean ipv4 = publicAddress.isIpv4();
        return new RelaySettings(
                REALM,
                ipv4 ? publicAddress : null,
                ipv4 ? null : publicAddress,
                600,
                3600,
                600,
                128,
                128,
                64,
                0,
                true,
                true,
                1000);
    }
}
