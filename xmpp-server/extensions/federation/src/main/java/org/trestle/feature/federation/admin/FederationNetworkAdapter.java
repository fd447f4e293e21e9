package org.trestle.feature.federation.admin;

import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.function.BiFunction;
import org.trestle.admin.dns.DnsResolver;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.feature.federation.FederationSettings;
import org.trestle.feature.federation.connect.RemoteServerDialer;
import org.trestle.feature.federation.stream.FederationTls;
import org.trestle.net.Dialer;
import org.trestle.net.buffer.ConnectionResourceBudgets;
import org.trestle.runtime.config.ProxyProtocolConfig;
import org.trestle.runtime.ports.ListenAddresses;

/** Gives the federation service access to the node's DNS resolvers, certificates and edge proxies. Thread-safe. */
public final class FederationNetworkAdapter implements RemoteServerDialer, AutoCloseable {
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);
    private static final int MAX_QUEUED_LOOKUPS = 4096;

    private final ExecutorService lookups = BoundedExecutors.create("trestle-federation-dns", 1, MAX_QUEUED_LOOKUPS);
    private final int port;
    private final ProxyProtocolConfig proxies;
    private final RemoteXmppServerResolver lookup;
    private final FederationTls tls;
    private final BiFunction<InetSocketAddress, EventLoop, CompletionStage<Channel>> edges;

    /**
     * @param port the port for other servers, or 0 if this node only connects to them
     * @param edges connects to an address through an edge
     */
    public FederationNetworkAdapter(
            int port,
            ProxyProtocolConfig proxies,
            DnsResolver resolver,
            FederationTls tls,
            BiFunction<InetSocketAddress, EventLoop, CompletionStage<Channel>> edges) {
        this.port = port;
        this.proxies = proxies;
        this.lookup = new RemoteXmppServerResolver(resolver, lookups);
        this.tls = tls;
        this.edges = edges;
    }

    /** Returns the federation settings for this node's XMPP server, which listens on the given addresses. */
    public FederationSettings settings(ListenAddresses listening, ConnectionResourceBudgets buffers) {
        return new FederationSettings(
                listening.addresses().stream()
                        .filter(any -> port != 0)
                        .map(address -> new InetSocketAddress(address, port))
                        .toList(),
                tls,
                this,
                buffers,
                proxies.rules());
    }

    @Override
    public CompletionStage<List<Target>> targets(String domain) {
        return lookup.targets(domain);
    }

    @Override
    public CompletionStage<List<InetAddress>> addresses(String host) {
        return lookup.addresses(host);
    }

    @Override
    public CompletionStage<Channel> connect(InetSocketAddress address, boolean throughEdge, EventLoop loop) {
        return throughEdge ? edges.apply(address, loop) : Dialer.connect(address, loop, CONNECT_TIMEOUT);
    }

    @Override
    public void close() {
        lookups.shutdownNow();
    }
}
