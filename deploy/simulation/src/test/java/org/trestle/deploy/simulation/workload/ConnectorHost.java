package org.trestle.deploy.simulation.workload;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.buffer.ByteBuf;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.ComponentAddresses;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.time.SystemTimers;
import org.trestle.bridge.connector.SimulatedConnector;
import org.trestle.bridge.link.ClientLink;
import org.trestle.bridge.link.ComponentLink;
import org.trestle.bridge.link.FailoverLink;
import org.trestle.bridge.link.KnownNodes;
import org.trestle.bridge.link.NodeDialer;
import org.trestle.bridge.link.NodeSocket;
import org.trestle.bridge.link.ProgramMonitor;
import org.trestle.bridge.link.ProgramPolicy;
import org.trestle.bridge.link.StreamFailure;
import org.trestle.deploy.simulation.cluster.SimCluster;
import org.trestle.deploy.simulation.cluster.SimNode;
import org.trestle.deploy.simulation.runtime.SimHost;
import org.trestle.deploy.simulation.runtime.SimLoop;
import org.trestle.deploy.simulation.runtime.World;
import org.trestle.protocol.connector.NodeList;
import org.trestle.protocol.connector.Readiness;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;

/** A machine with a connector, and with a program that starts afresh whenever its stream ends. It can be paused and cut off. */
public final class ConnectorHost implements NodeDialer, ClientLink.LoginListener, ProgramMonitor.Program {
    private static final Duration GIVE_UP_AFTER = Duration.ofSeconds(60);

    /** Like Jicofo, the program waits this long before it connects again. */
    private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

    /** One stream of the program, which the cluster has accepted at this time. */
    public record Term(String name, long sinceNanos) {}

    private final World world;
    private final Jid address;
    private final SimHost host;
    private final SimDialer network;
    private final FailoverLink.Environment environment;
    private final BiConsumer<Term, Stanza> inbox;
    private final Set<String> unreachable = new HashSet<>();
    private final List<Socket> sockets = new ArrayList<>();
    private final List<Runnable> unread = new ArrayList<>();

    private FailoverLink link;
    private ProgramMonitor monitor;
    private boolean hangs;
    private @Nullable Term term;
    private int terms;
    private boolean hasExited;

    ConnectorHost(World world, SimCluster cluster, String name, Jid address, BiConsumer<Term, Stanza> inbox) {
        this.world = world;
        this.address = address;
        this.inbox = inbox;
        host = new SimHost(world, name, 1);

        network = new SimDialer(world, cluster);
        List<NodeAddress> nodes = new ArrayList<>(network.addresses());
        Collections.rotate(nodes, world.random().nextInt(nodes.size()));
        KnownNodes known = new KnownNodes(
                new KnownNodes.Configured(nodes, nodes, List.of(), null, null), new NodeList(List.of()), list -> {});
        String instance = name.replace('.', '-'); // A lease request cannot name an instance with a dot.
        environment =
                new FailoverLink.Environment(new SystemTimers(host.control()), this, known, GIVE_UP_AFTER, instance);
    }

    public String name() {
        return host.name();
    }

    SimLoop loop() {
        return host.control();
    }

    FailoverLink.Environment environment() {
        return environment;
    }

    Jid address() {
        return address;
    }

    /** Returns null unless the program believes that it is active. */
    public @Nullable Term term() {
        return term;
    }

    /** Returns how often the current link has continued on another connection. */
    int failovers() {
        int[] count = {0};
        host.control().runNow(() -> count[0] = link.status().failovers());
        return count[0];
    }

    /** Returns the one of these nodes to which the link sends. */
    public SimNode sendingNode(List<SimNode> nodes) {
        String[] address = {""};
        host.control().runNow(() -> address[0] = link.status().node().host());
        return nodes.stream()
                .filter(node -> node.address().getHostAddress().equals(address[0]))
                .findAny()
                .orElseThrow();
    }

    public void start() {
        host.control().execute(() -> {
            if (link != null && link.isOpen()) {
                world.fail("the program of " + name() + " runs twice");
            }
            hasExited = false;
            link = address instanceof DomainJid domain
                    ? new ComponentLink(
                            environment,
                            domain,
                            DomainJid.of(ComponentAddresses.parent(domain.domain())),
                            Component.SECRET,
                            false,
                            this)
                    : new ClientLink(
                            environment,
                            DomainJid.of(address.domain()),
                            name(),
                            Base64.getEncoder().encodeToString(address.local().getBytes(UTF_8)),
                            this);
            link.start();
        });
    }

    /** Ends an active program, and starts it again a few seconds later. */
    public void restartProgram() {
        host.control().execute(() -> {
            if (term != null) {
                term = null;
                hasExited = true;
                link.finish(address instanceof FullJid || world.chance(50))
                        .thenRun(() -> world.after(3_000, 4_000, this::start));
            }
        });
    }

    /** Stops or continues the program, while its connector keeps running. */
    public void hang(boolean on) {
        host.control().execute(() -> {
            hangs = on;
            List<Runnable> events = List.copyOf(unread);
            unread.clear();
            events.forEach(this::runInProgram);
        });
    }

    private void runInProgram(Runnable event) {
        if (hangs) {
            unread.add(event);
        } else {
            event.run();
        }
    }

    public void pause(boolean on) {
        world.trace(() -> name() + (on ? " is paused" : " continues"));
        host.pause(on);
    }

    /** Delays all packets to and from these nodes, and delivers those that have waited for any other. */
    public void cutOffFrom(List<SimNode> nodes) {
        world.trace(() -> name() + " is cut off from " + nodes);
        unreachable.clear();
        nodes.forEach(node -> unreachable.add(node.address().getHostAddress()));
        List.copyOf(sockets).forEach(Socket::flush);
    }

    /** Sends a stanza if the program is running, and believes that it is active. */
    void send(Function<Term, Stanza> stanza) {
        if (host.isRunning()) {
            host.control().execute(() -> {
                if (!hangs && term != null && !link.send(stanza.apply(term))) {
                    world.fail("the buffer of " + name() + " is full");
                }
            });
        }
    }

    @Override
    public void authenticated() {
        ((ClientLink) link)
                .bind(Iq.of(
                        Iq.Type.SET,
                        null,
                        null,
                        "bind",
                        Element.of("bind", Namespaces.BIND)
                                .child("resource", address.resource())
                                .build()));
    }

    @Override
    public void refused(Element failure) {
        world.fail("the login of " + name() + " was refused: " + failure);
    }

    @Override
    public void bound(Iq answer) {
        if (answer.isError()) {
            hasExited = true;
            link.close();
            environment.timers().after(RETRY_DELAY, this::start);
        }
    }

    @Override
    public void connected() {
        if (term == null) {
            term = new Term(name() + "-" + ++terms, world.nanos());
            world.trace(() -> term + " begins");
            monitor = new ProgramMonitor(link, address, new ProgramPolicy(() -> SimulatedConnector.TIMEOUTS), this);
            monitor.start();
        }
    }

    @Override
    public void received(Stanza stanza) {
        inbox.accept(term, stanza);
        if (stanza instanceof Iq iq && iq.isRequest()) {
            answer(iq);
        }
        monitor.delivered(stanza);
    }

    @Override
    public void ping(Iq request) {
        answer(request);
    }

    private void answer(Iq request) {
        Term asked = term;
        environment
                .timers()
                .after(
                        world.between(1, 500),
                        () -> runInProgram(() -> {
                            if (term == asked && !monitor.consumes(request.result())) {
                                link.send(request.result());
                            }
                        }));
    }

    @Override
    public boolean isThrottled() {
        return !link.isWritable();
    }

    @Override
    public int maxUnconfirmedBytes() {
        return Integer.MAX_VALUE;
    }

    @Override
    public Readiness readiness() {
        return Readiness.RESPONSIVE;
    }

    @Override
    public void yieldRequested() {
        monitor.stop();
        link.finish(address instanceof FullJid);
        failed(new StreamFailure("connection-timeout", ""));
    }

    /** A link that has yielded may fail while it finishes. Its program has ended by then, and must not start a second time. */
    @Override
    public void failed(StreamFailure failure) {
        if (!hasExited && !link.isOpen()) {
            term = null;
            hasExited = true;
            runInProgram(() -> environment.timers().after(RETRY_DELAY, this::start));
        }
    }

    @Override
    public NodeSocket connect(NodeAddress node, Port port, String domain, NodeSocket.Listener listener) {
        Socket socket = new Socket(node.host(), listener);
        sockets.add(socket);
        socket.transmit(() -> socket.wire = network.connect(node, port, domain, socket));
        return socket;
    }

    /** Keeps the packets of both directions during a partition, as TCP's retransmissions do. */
    private final class Socket implements NodeSocket, NodeSocket.Listener {
        private final String node;
        private final NodeSocket.Listener listener;
        private final Deque<Runnable> packets = new ArrayDeque<>();
        private NodeSocket wire;
        private boolean isClosed;

        Socket(String node, NodeSocket.Listener listener) {
            this.node = node;
            this.listener = listener;
        }

        void transmit(Runnable packet) {
            packets.add(packet);
            flush();
        }

        void flush() {
            while (!unreachable.contains(node) && !packets.isEmpty()) {
                packets.remove().run();
            }
        }

        private void report(Runnable event) {
            transmit(() -> host.control().execute(() -> {
                if (!isClosed) {
                    event.run();
                }
            }));
        }

        @Override
        public void connected() {
            report(listener::connected);
        }

        @Override
        public void received(ByteBuf bytes) {
            report(() -> listener.received(bytes));
        }

        @Override
        public void closed(String reason, boolean refused) {
            report(() -> listener.closed(reason, refused));
        }

        @Override
        public void write(byte[] bytes) {
            transmit(() -> wire.write(bytes));
        }

        @Override
        public void startTls() {}

        @Override
        public boolean isClusterMember() {
            return true;
        }

        /** The link keeps the input that arrives during a pause. */
        @Override
        public void reading(boolean on) {}

        @Override
        public void close() {
            isClosed = true;
            transmit(() -> wire.close());
        }

        /** The earlier packets may still arrive, which is the worst case for fencing. */
        @Override
        public void abort() {
            transmit(() -> wire.abort());
        }
    }
}
