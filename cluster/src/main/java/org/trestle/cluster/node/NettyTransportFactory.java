package org.trestle.cluster.node;

import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.loop.WatchedThread;
import org.trestle.base.time.Timers;
import org.trestle.cluster.membership.NonMemberClient;
import org.trestle.cluster.pki.TrustBundle;
import org.trestle.cluster.transport.ControlPlaneEventLoops;
import org.trestle.cluster.transport.JoinClient;
import org.trestle.cluster.transport.JoinPolicy;
import org.trestle.cluster.transport.JoinTlsAuthentication;
import org.trestle.cluster.transport.NettyTransport;
import org.trestle.cluster.transport.PeerTransport;
import org.trestle.cluster.transport.TlsCredential;
import org.trestle.cluster.transport.TransportIdentity;
import org.trestle.cluster.transport.TransportLimits;

/** Creates transports on the real network. */
final class NettyTransportFactory implements TransportFactory {
    private static final Duration JOIN_REQUEST_TIMEOUT = Duration.ofSeconds(20);

    private final EventLoopGroup loops;
    private final ControlPlaneEventLoops threads;
    private final Timers timers;
    private final MeterRegistry metrics;
    private final TransportLimits limits = TransportLimits.defaults();
    private final JoinClient client;

    NettyTransportFactory(EventLoopGroup loops, Timers timers, MeterRegistry metrics) {
        this.loops = loops;
        this.threads = new ControlPlaneEventLoops(loops);
        this.timers = timers.on(threads.control());
        this.metrics = metrics;
        this.client = new JoinClient(loops, timers, limits);
    }

    @Override
    public CompletionStage<Link> listen(TransportIdentity identity, InetSocketAddress bind, JoinHandler reception) {
        NettyTransport transport = new NettyTransport(identity, loops, threads, timers, limits, metrics);
        for (String subject : reception.subjects()) {
            transport.handleJoinRequest(
                    subject,
                    (guest, body) -> reception.answer(subject, body, guest.binding(), guest.certificate() != null));
        }
        transport.joinAdmission(new Invited(reception));
        return transport
                .start(new NodeAddress(bind.getHostString(), bind.getPort()))
                .thenApply(started -> new Link() {
                    @Override
                    public PeerTransport transport() {
                        return transport;
                    }

                    @Override
                    public CompletionStage<Void> close() {
                        return transport.close();
                    }
                });
    }

    @Override
    public EventLoop control() {
        return threads.control();
    }

    @Override
    public List<WatchedThread> watchedLoops() {
        return StreamSupport.stream(loops.spliterator(), false)
                .filter(WatchedThread.class::isInstance)
                .map(WatchedThread.class::cast)
                .toList();
    }

    @Override
    public NonMemberClient nonMemberClient() {
        return new NonMemberClient() {
            @Override
            public CompletionStage<byte[]> call(
                    NodeAddress member, String caFingerprint, String subject, UnaryOperator<byte[]> request) {
                return client.request(
                        member,
                        new JoinTlsAuthentication.Invited(caFingerprint),
                        subject,
                        request,
                        JOIN_REQUEST_TIMEOUT);
            }

            @Override
            public CompletionStage<byte[]> callUnverified(
                    NodeAddress node, String subject, UnaryOperator<byte[]> request) {
                return client.request(
                        node, new JoinTlsAuthentication.Unverified(), subject, request, JOIN_REQUEST_TIMEOUT);
            }

            @Override
            public CompletionStage<byte[]> callWithTrustBundle(
                    NodeAddress member, TlsCredential own, TrustBundle bundle, String subject, byte[] request) {
                JoinTlsAuthentication trust = new JoinTlsAuthentication.Trusted(own, bundle::contains);
                return client.request(member, trust, subject, binding -> request, JOIN_REQUEST_TIMEOUT);
            }
        };
    }

    @Override
    public void close() {
        client.close();
        threads.close();
    }

    private record Invited(JoinHandler reception) implements JoinPolicy {
        @Override
        public boolean open() {
            return reception.open();
        }

        @Override
        public @Nullable TlsCredential credential() {
            return reception.trust().credential();
        }

        @Override
        public boolean trusted(X509Certificate certificate) {
            return reception.trust().trusts(certificate);
        }
    }
}
