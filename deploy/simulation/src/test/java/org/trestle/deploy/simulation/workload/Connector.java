package org.trestle.deploy.simulation.workload;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;
import org.trestle.bridge.link.ClientLink;
import org.trestle.bridge.link.ComponentLink;
import org.trestle.bridge.link.FailoverLink;
import org.trestle.bridge.link.KnownNodes;
import org.trestle.bridge.link.StreamFailure;
import org.trestle.deploy.history.HistoryEvent.EventType;
import org.trestle.deploy.simulation.cluster.SimCluster;
import org.trestle.deploy.simulation.cluster.SimNode;
import org.trestle.deploy.simulation.runtime.World;
import org.trestle.protocol.connector.NodeList;
import org.trestle.protocol.connector.Readiness;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaParseResult;
import org.trestle.protocol.stanza.StanzaReader;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.protocol.xml.Token;
import org.trestle.protocol.xml.Tokenizer;
import org.trestle.protocol.xml.XmlLimits;

/**
 * An unmodified call bridge behind the connector's real link, as a component or with an account. It keeps no copy of what
 * it sends, and filters no duplicates.
 */
final class Connector extends Peer implements ClientLink.LoginListener {
    private static final Duration GIVE_UP_AFTER = Duration.ofSeconds(60);
    private static final String BIND = "<iq type='set' id='bind'><bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'>"
            + "<resource>phone</resource></bind></iq>";

    private final Inbox inbox;
    private final boolean isComponent;
    private final @Nullable String room;
    private final SimDialer dialer;
    private final FailoverLink.Environment environment;
    private final Tokenizer tokenizer = new Tokenizer(XmlLimits.AFTER_AUTHENTICATION);
    private final String label;

    /** What the bridge has written while the link was not writable. It waits in the local socket. */
    private final Deque<Runnable> unread = new ArrayDeque<>();

    /** The positions are the times at which the link has taken the stanzas. */
    private final AcknowledgementWaiters waiters = new AcknowledgementWaiters();

    private long allowanceBytes = Long.MAX_VALUE;
    private FailoverLink link;
    private SimDialer.Socket sessionSocket;
    private String requestMicros = "";

    /** @param room the room that the bridge stays in, or null */
    Connector(
            World world, History history, SimCluster cluster, Inbox inbox, boolean isComponent, @Nullable String room) {
        this(world, history, cluster, inbox, Workload.CONNECTOR, Component.NAME, isComponent, room);
    }

    /** @param label the first label of a component's domain */
    private Connector(
            World world,
            History history,
            SimCluster cluster,
            Inbox inbox,
            String name,
            String label,
            boolean isComponent,
            @Nullable String room) {
        super(world, history, cluster, name);
        this.label = label;
        this.room = room;
        this.inbox = inbox;
        this.isComponent = isComponent;
        dialer = new SimDialer(world, cluster, name);
        List<NodeAddress> nodes = new ArrayList<>(dialer.addresses());
        Collections.rotate(nodes, world.random().nextInt(nodes.size()));
        KnownNodes known = new KnownNodes(
                new KnownNodes.Configured(nodes, nodes, List.of(), null, null), new NodeList(List.of()), list -> {});
        environment = new FailoverLink.Environment(world.timers(), dialer, known, GIVE_UP_AFTER, name);
        tokenizer.append(bytes("<stream:stream xmlns='jabber:client' xmlns:stream='" + Namespaces.STREAM + "'>"));
        tokenizer.next();
    }

    /** Returns the gateway that is a {@link SlowRecipient}. */
    static Connector gateway(World world, History history, SimCluster cluster, Inbox inbox) {
        return new Connector(
                world,
                history,
                cluster,
                inbox,
                SlowRecipientWorkload.CONNECTOR_GATEWAY,
                SlowRecipient.GATEWAY_LABEL,
                true,
                null);
    }

    private static ByteBuf bytes(String xml) {
        return Unpooled.wrappedBuffer(xml.getBytes(StandardCharsets.UTF_8));
    }

    private Token.Child parse(ByteBuf xml) {
        tokenizer.append(xml);
        return (Token.Child) tokenizer.next();
    }

    private Stanza stanza(String xml) {
        return ((StanzaParseResult.Valid) StanzaReader.ofClient(null).read(parse(bytes(xml)))).stanza();
    }

    @Override
    String address() {
        return isComponent ? label + "." + cluster.domain() : name + "@" + cluster.domain() + "/phone";
    }

    @Override
    SimNode node() {
        return dialer.lastRead().node;
    }

    @Override
    SimNode anyNode() {
        return dialer.anyConnectedNode();
    }

    /** Returns the node to which the link sends, or any connected one while it has none. */
    SimNode sendingNode() {
        NodeAddress address = link.status().node();
        return address == null ? anyNode() : dialer.nodeAt(address);
    }

    int failovers() {
        return link.status().failovers();
    }

    @Override
    void start() {
        String login = Base64.getEncoder().encodeToString(name.getBytes(StandardCharsets.UTF_8));
        link = isComponent
                ? new ComponentLink(
                        environment,
                        DomainJid.of(address()),
                        DomainJid.of(cluster.domain()),
                        Component.SECRET,
                        world.chance(30),
                        this)
                : new ClientLink(environment, DomainJid.of(cluster.domain()), name, login, this);
        link.start();
    }

    @Override
    public void authenticated() {
        requestMicros = Long.toString(history.micros());
        ((ClientLink) link).bind((Iq) stanza(BIND));
    }

    @Override
    public void refused(Element failure) {
        world.fail("the connector's login was refused: " + failure);
    }

    @Override
    public void bound(Iq answer) {
        if (answer.isError()) {
            link.close();
            world.after(100, 300, this::start);
        } else {
            history.record(name, node(), EventType.BINDS, requestMicros);
            beginSession();
            send(ROSTER_REQUEST, null);
            send("<presence/>", null);
        }
    }

    @Override
    boolean isOccupant() {
        return room != null;
    }

    @Override
    public void connected() {
        if (room != null && !online) {
            history.record(name, node(), EventType.JOINS, Workload.ROOM);
            send(
                    "<presence from='" + address() + "' to='" + room + "/" + name
                            + "'><x xmlns='http://jabber.org/protocol/muc'><history maxstanzas='0'/></x></presence>",
                    null);
        }
        online = true;
        sessionSocket = dialer.lastRead();
    }

    @Override
    public Readiness readiness() {
        return Readiness.RESPONSIVE;
    }

    @Override
    public void received(Stanza stanza) {
        ByteBuf xml = Unpooled.buffer();
        stanza.encode(xml);
        allowanceBytes -= xml.readableBytes();
        inbox.receive(this, parse(xml).element());
        if (allowanceBytes <= 0) {
            link.reading(false);
        }
    }

    @Override
    void limitReading(int bytes) {
        allowanceBytes = Math.min(allowanceBytes, 0) + bytes;
        link.reading(allowanceBytes > 0);
    }

    @Override
    void readFreely() {
        allowanceBytes = Long.MAX_VALUE;
        link.reading(true);
    }

    @Override
    void stayAway(boolean on) {
        dialer.cutOff(on);
    }

    /** A component's stream must never end. A client logs in again, which the history rules report. */
    @Override
    public void failed(StreamFailure failure) {
        online = false;
        unread.clear();
        if (isComponent) {
            world.fail("the connector has closed the bridge's stream: " + failure);
        } else if (!isStopped()) {
            world.after(0, 300, this::start);
        }
    }

    @Override
    void send(String xml, History.@Nullable Sent sent) {
        history.acknowledgeAtOnce(sent);
        own.send(xml);
        unread.add(() -> {
            if (!link.send(stanza(xml))) {
                world.fail("the connector's buffer is full");
            }
        });
        forward();
    }

    @Override
    void whenAcknowledged(Runnable task) {
        unread.add(() -> waiters.add(world.nanos(), task));
        forward();
    }

    @Override
    public void writable() {
        long ageNanos = link.status().backlogAge().toNanos();
        waiters.acknowledge(link.backlogBytes() == 0 ? world.nanos() : world.nanos() - ageNanos - 1);
        forward();
    }

    private void forward() {
        while (!unread.isEmpty() && link.isWritable()) {
            unread.remove().run();
        }
    }

    void breakConnection() {
        dialer.breakConnection();
    }

    @Override
    boolean isConnected() {
        return online && dialer.areAllAlive() && (isComponent || sessionSocket.isAlive());
    }

    @Override
    boolean isSettled() {
        return online && link.backlogBytes() == 0 && (room == null || picture.occupants.containsKey(name));
    }

    @Override
    void stop() {
        super.stop();
        link.finish(true);
    }
}
