package org.trestle.feature.bytestreams;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.buffer.ByteBuf;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.handler.codec.socksx.SocksVersion;
import io.netty.handler.ssl.SslContext;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.CredentialRevocations;
import org.trestle.auth.accounts.LoginCredential;
import org.trestle.base.budget.ConcurrencyLimiter;
import org.trestle.base.budget.LimitedResource;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.MemberQuery;
import org.trestle.cluster.api.NodeId;
import org.trestle.net.EnumMetricCounters;
import org.trestle.net.ListenerConnectionLimiter;
import org.trestle.net.port.SharedPortProtocol;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaErrorException;

/**
 * The SOCKS5 proxy (XEP-0065). It accepts connections and pairs the two that present the same hash. The two clients and
 * the activation request may reach three different nodes, so activation queries all nodes for the connections, and data
 * travels between nodes in RPCs. Thread-safe.
 */
public final class SocksProxy implements SharedPortProtocol, AutoCloseable {
    public static final LimitedResource SOCKS_CONNECTIONS = LimitedResource.count(
                    "socks-connections", "connections to the SOCKS5 proxy", LimitedResource.HOSTILE_PEERS)
            .withHeap(3, 5);

    /** The address at which clients reach the SOCKS5 proxy. */
    public record StreamHost(String host, int port) {}

    /** The login of a party to a transfer. {@code account} is its bare JID. */
    public record Login(String account, LoginCredential credential) {}

    static final int MAX_PENDING_PER_ADDRESS = 32;

    /**
     * The maximum number of proxy connections on one node for the bytestreams that one account has activated. Each
     * bytestream has two connections.
     */
    static final int MAX_CONNECTIONS_PER_ACCOUNT = 32;

    private static final String FIND = "socks-find";
    private static final String DELIVER = "socks-deliver";
    private static final int MIN_CONNECTIONS = 4 * MAX_CONNECTIONS_PER_ACCOUNT;
    private static final int PIECES_PER_CONNECTION = 6;

    /** How much a connection reads and forwards at a time. A small heap gets smaller pieces, not fewer connections. */
    static final int PIECE_BYTES =
            (int) Math.min(64 << 10, SOCKS_CONNECTIONS.heapBytes() / MIN_CONNECTIONS / PIECES_PER_CONNECTION);

    private static final int CONNECTION_BYTES = PIECES_PER_CONNECTION * PIECE_BYTES;

    final Timers timers;
    final Counter relayedBytes;
    final ProxySettingsStore settings;

    private final Cluster cluster;
    private final CredentialRevocations revocations;
    private final DefaultAddress defaultAddress;
    private final ListenerConnectionLimiter admission;
    private final Counter refusals;
    private final SecureRandom random = new SecureRandom();
    private final Map<Long, ProxyConnection> connections = new ConcurrentHashMap<>();
    private final Map<String, List<ProxyConnection>> pending = new ConcurrentHashMap<>();
    private final ConcurrencyLimiter byAccount = new ConcurrencyLimiter(MAX_CONNECTIONS_PER_ACCOUNT);
    private final ConcurrencyLimiter activations = new ConcurrencyLimiter(MAX_CONNECTIONS_PER_ACCOUNT);

    /** Supplies the address to advertise while none is configured. */
    public interface DefaultAddress {
        /**
         * Returns the proxy address to advertise, or null if this node has no HTTPS port. {@code outside} is true for a
         * client that is connected through an edge proxy.
         */
        @Nullable
        StreamHost get(boolean outside);
    }

    public SocksProxy(Cluster cluster, DefaultAddress defaultAddress, Timers timers, MeterRegistry registry) {
        this.cluster = cluster;
        this.revocations = new CredentialRevocations(cluster.tables());
        this.defaultAddress = defaultAddress;
        this.timers = timers;
        this.settings = new ProxySettingsStore(cluster.tables());
        int maxConnections = (int) (SOCKS_CONNECTIONS.heapBytes() / CONNECTION_BYTES);
        this.admission = new ListenerConnectionLimiter(
                maxConnections,
                MAX_PENDING_PER_ADDRESS,
                new EnumMetricCounters<>(ListenerConnectionLimiter.Event.class));
        this.refusals =
                ResourceBudget.observe(SOCKS_CONNECTIONS, admission::connections, () -> maxConnections, registry);
        this.relayedBytes = Counter.builder("socks.relayed").baseUnit("bytes").register(registry);
        cluster.rpc().register(FIND, hash -> CompletableFuture.completedFuture(findHere(new String(hash, UTF_8))));
        cluster.rpc()
                .register(
                        DELIVER,
                        request -> deliver(ProxyMessage.decode(request))
                                .thenApply(reply -> reply.name().getBytes(UTF_8)));
    }

    /** Returns whether the proxy is advertised and accepts connections. */
    public boolean isOffered() {
        return settings.get().enabled() && (settings.get().address() != null || defaultAddress.get(false) != null);
    }

    /** @param outside whether the client is connected through an edge proxy in the DMZ */
    public StreamHost address(boolean outside) {
        StreamHost configured = settings.get().address();
        return configured != null ? configured : Objects.requireNonNull(defaultAddress.get(outside));
    }

    Cluster cluster() {
        return cluster;
    }

    int connections() {
        return connections.size();
    }

    @Override
    public String name() {
        return "socks";
    }

    @Override
    public String unavailableTag() {
        return "no-socks";
    }

    @Override
    public List<String> protocols() {
        return List.of();
    }

    @Override
    public boolean limitsItsBuffers() {
        return true;
    }

    @Override
    public SslContext tls() {
        throw new IllegalStateException("the SOCKS5 proxy must not be the first service of a port");
    }

    @Override
    public boolean matchesWithoutAlpn(@Nullable String serverName, String address) {
        return false;
    }

    @Override
    public Boolean recognizes(ByteBuf bytes) {
        return bytes.getByte(bytes.readerIndex()) == SocksVersion.SOCKS5.byteValue();
    }

    @Override
    public @Nullable CompletionStage<Void> takeOver(Channel channel, Caller caller) {
        if (caller.encrypted() || admission.closed() || !isOffered()) {
            return null;
        }
        ListenerConnectionLimiter.Ticket ticket = admission.admit(caller.peer(), channel::close);
        if (ticket == null) {
            refusals.increment();
            channel.close();
        } else {
            ProxyConnection connection = new ProxyConnection(this, channel, ticket, random.nextLong());
            connections.put(connection.id(), connection);
            channel.config().setRecvByteBufAllocator(new AdaptiveRecvByteBufAllocator(64, 1024, PIECE_BYTES));
            channel.pipeline().addLast(new SocksHandshake(connection::register), connection);
            channel.closeFuture().addListener(closed -> {
                connection.onClosed();
            });
        }
        return CompletableFuture.completedFuture(null);
    }

    void remove(ProxyConnection connection) {
        connections.remove(connection.id());
    }

    boolean addPending(String hash, ProxyConnection connection) {
        return pending.merge(
                        hash,
                        List.of(connection),
                        (known, added) -> known.size() == 1 ? List.of(known.get(0), connection) : known)
                .contains(connection);
    }

    void removePending(@Nullable String hash, ProxyConnection connection) {
        if (hash != null) {
            pending.computeIfPresent(hash, (key, known) -> {
                List<ProxyConnection> others = known.stream()
                        .filter(each -> each.id() != connection.id())
                        .toList();
                return others.isEmpty() ? null : others;
            });
        }
    }

    /** Counts a connection against an account, and returns false if the account is at its limit. */
    boolean charge(String account) {
        return byAccount.tryAcquire(account);
    }

    /** Returns whether the login of a party to this transfer has been revoked, or its account deleted. */
    boolean isRevoked(ProxyMessage.Pairing pairing) {
        return pairing.logins().stream()
                .anyMatch(login -> revocations.isRevokedOrDeleted(login.account(), login.credential()));
    }

    void discharge(String account) {
        byAccount.release(account);
    }

    private byte[] findHere(String hash) {
        List<ProxyConnection> found = pending.getOrDefault(hash, List.of());
        ByteBuffer ids = ByteBuffer.allocate(Long.BYTES * found.size());
        found.forEach(connection -> ids.putLong(connection.id()));
        return ids.array();
    }

    private CompletionStage<ProxyMessage.Reply> deliver(ProxyMessage message) {
        ProxyConnection connection = connections.get(message.connection());
        return connection == null
                ? CompletableFuture.completedFuture(ProxyMessage.Reply.GONE)
                : connection.receive(message);
    }

    /** Sends a request to a proxy connection on any node. If that node is unreachable, the reply is {@code GONE}. */
    CompletionStage<ProxyMessage.Reply> send(ProxyMessage.Address to, ProxyMessage.Kind kind, byte[] payload) {
        ProxyMessage message = new ProxyMessage(kind, to.connection(), payload);
        return to.node().equals(cluster.self())
                ? deliver(message)
                : cluster.rpc()
                        .callBulk(to.node(), DELIVER, message.encode())
                        .thenApply(reply -> ProxyMessage.Reply.valueOf(new String(reply, UTF_8)))
                        .exceptionally(unreachable -> ProxyMessage.Reply.GONE);
    }

    /**
     * Starts relaying between the two SOCKS5 connections that presented this hash, even if they are on different nodes.
     *
     * @param logins the logins of the local parties. The transfer ends when one of them is revoked.
     */
    public CompletionStage<Void> activate(String hash, BareJid account, List<Login> logins) {
        if (!activations.tryAcquire(account.toString())) {
            return refuse(ProxyMessage.Reply.LIMIT);
        }
        CompletionStage<Void> done = find(hash).thenCompose(found -> switch (found.size()) {
            case 0 -> refuse(StanzaError.Condition.ITEM_NOT_FOUND, "no connection to the proxy matches this stream");
            case 1 -> refuse(StanzaError.Condition.NOT_ALLOWED, "only one party is connected to the proxy");
            case 2 -> join(found.get(0), found.get(1), account.toString(), logins);
            default -> refuse(StanzaError.Condition.NOT_ALLOWED, "more than two connections match this stream");
        });
        return done.whenComplete((result, failure) -> activations.release(account.toString()));
    }

    private CompletionStage<List<ProxyMessage.Address>> find(String hash) {
        // No stream can be relayed through a node that does not answer, so its connections do not count.
        return MemberQuery.servers(cluster.members())
                .withoutWaitingForDownMembers()
                .ask(node -> node.equals(cluster.self())
                        ? CompletableFuture.completedFuture(findHere(hash))
                        : cluster.rpc().call(node, FIND, hash.getBytes(UTF_8)))
                .thenApply(replies -> replies.answers(missing -> {}).stream()
                        .sorted(Comparator.comparing(answer -> !answer.id().equals(cluster.self())))
                        .flatMap(answer -> addresses(answer.id(), answer.value()).stream())
                        .toList());
    }

    private static List<ProxyMessage.Address> addresses(NodeId node, byte[] ids) {
        List<ProxyMessage.Address> all = new ArrayList<>();
        for (ByteBuffer buffer = ByteBuffer.wrap(ids); buffer.remaining() >= Long.BYTES; ) {
            all.add(new ProxyMessage.Address(node, buffer.getLong()));
        }
        return all;
    }

    /** Pairs both connections before it starts either, so that no bytes arrive at a connection that is not ready. */
    private CompletionStage<Void> join(
            ProxyMessage.Address one, ProxyMessage.Address other, String account, List<Login> logins) {
        byte[] nothing = new byte[0];
        return require(one, ProxyMessage.Kind.PAIR, new ProxyMessage.Pairing(other, account, logins).encode())
                .thenCompose(first -> require(
                                other, ProxyMessage.Kind.PAIR, new ProxyMessage.Pairing(one, account, logins).encode())
                        .thenCompose(second -> require(one, ProxyMessage.Kind.START, nothing))
                        .thenCompose(started -> require(other, ProxyMessage.Kind.START, nothing))
                        .whenComplete((started, failure) -> {
                            if (failure != null) {
                                send(one, ProxyMessage.Kind.RESET, nothing);
                            }
                        }));
    }

    private CompletionStage<Void> require(ProxyMessage.Address to, ProxyMessage.Kind kind, byte[] payload) {
        return send(to, kind, payload)
                .thenCompose(reply ->
                        reply == ProxyMessage.Reply.OK ? CompletableFuture.completedFuture(null) : refuse(reply));
    }

    private static CompletionStage<Void> refuse(ProxyMessage.Reply reply) {
        return reply == ProxyMessage.Reply.LIMIT
                ? refuse(
                        StanzaError.Condition.RESOURCE_CONSTRAINT,
                        "you have too many transfers in progress; retry when one has ended")
                : refuse(StanzaError.Condition.NOT_ALLOWED, "a party has disconnected from the proxy");
    }

    private static CompletionStage<Void> refuse(StanzaError.Condition condition, String text) {
        return CompletableFuture.failedFuture(new StanzaErrorException(condition, text));
    }

    @Override
    public void close() {
        admission.close();
        connections.values().forEach(ProxyConnection::reset);
    }
}
