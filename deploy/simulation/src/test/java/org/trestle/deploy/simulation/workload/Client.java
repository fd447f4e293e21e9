package org.trestle.deploy.simulation.workload;

import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.Collections;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.deploy.history.HistoryEvent.EventType;
import org.trestle.deploy.simulation.cluster.SimCluster;
import org.trestle.deploy.simulation.cluster.SimNode;
import org.trestle.deploy.simulation.runtime.SimSocket;
import org.trestle.deploy.simulation.runtime.World;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.StartTag;
import org.trestle.server.SimulatedServer;

/** A client that resumes its session (XEP-0198), and then follows its {@link ResendHabit}. */
final class Client extends StreamPeer {
    private static final String SM = " xmlns='urn:xmpp:sm:3'";

    private record Outgoing(String xml, History.@Nullable Sent sent) {}

    /**
     * @param resumption the attributes with which the client enables stream management
     * @param isAvailable whether each session begins with initial presence, and joins the room
     */
    record Login(String resource, String resumption, boolean isAvailable) {}

    private final String user;
    private final @Nullable String room;
    private final Inbox inbox;
    private final Runnable onResuming;
    private final Deque<Outgoing> unsent = new ArrayDeque<>();
    private final Deque<Outgoing> unacknowledged = new ArrayDeque<>();
    private final AcknowledgementWaiters waiters = new AcknowledgementWaiters();
    private @Nullable String resumptionId;
    private boolean authenticated;
    private boolean counting;
    private boolean binding;
    private boolean isBlocked;
    private String requestMicros = "";
    private long probeMicros;
    private int received;
    private int acknowledged;
    private @Nullable Consumer<Element> observer;
    private int window = Integer.MAX_VALUE;
    private ResendHabit habit = ResendHabit.UNCHANGED;

    private Login login = new Login("phone", " resume='true'", true);

    /**
     * @param name the name in the history. The history rules allow a client whose name has a dot to log in again
     * @param room the room that the client stays in, or null
     */
    Client(
            World world,
            History history,
            SimCluster cluster,
            String name,
            @Nullable String room,
            Inbox inbox,
            Runnable onResuming) {
        super(world, history, cluster, name);
        this.user = name.contains(".") ? name.substring(0, name.indexOf('.')) : name;
        this.room = room;
        this.inbox = inbox;
        this.onResuming = onResuming;
    }

    /** Returns a client that the history of the run does not follow. */
    static Client unrecorded(World world, SimCluster cluster, String user, Login login, @Nullable String room) {
        History unread = new History(world);
        Client client =
                new Client(world, unread, cluster, user + "." + login.resource, room, new Inbox(unread), () -> {});
        client.login = login;
        return client;
    }

    void adopt(ResendHabit newHabit) {
        habit = newHabit;
    }

    /** Makes the client stop sending while this many stanzas are unacknowledged, as Smack does. */
    void limitWindow(int stanzas) {
        window = stanzas;
    }

    /** Passes the received stanzas to an observer. Their copies are then not recorded, because each one widens the excuses. */
    void observeInsteadOfCopies(Consumer<Element> newObserver) {
        observer = newObserver;
    }

    @Override
    boolean recordsCopies() {
        return observer == null;
    }

    Login login() {
        return login;
    }

    @Override
    String address() {
        return user + "@" + cluster.domain() + "/" + login.resource;
    }

    @Override
    boolean isOccupant() {
        return room != null;
    }

    @Override
    boolean isSettled() {
        return online && unsent.isEmpty() && unacknowledged.isEmpty();
    }

    /** Makes the client log in again instead of resuming, when it next connects. */
    void forgetSession() {
        resumptionId = null;
    }

    @Override
    SimSocket open(SimNode target) {
        return target.connect(SimulatedServer::acceptClient);
    }

    @Override
    void connected() {
        authenticated = false;
        probeMicros = -1;
        counting = false;
        sendHeader();
    }

    private void sendHeader() {
        write(streamHeader(cluster));
    }

    static String streamHeader(SimCluster cluster) {
        return "<stream:stream xmlns='jabber:client' xmlns:stream='http://etherx.jabber.org/streams' version='1.0' to='"
                + cluster.domain() + "'>";
    }

    static String authRequest(String user) {
        return "<auth xmlns='urn:ietf:params:xml:ns:xmpp-sasl' mechanism='PLAIN'>"
                + Base64.getEncoder().encodeToString(user.getBytes(StandardCharsets.UTF_8)) + "</auth>";
    }

    static String bindRequest(String resource) {
        return "<iq type='set' id='bind'><bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'><resource>" + resource
                + "</resource></bind></iq>";
    }

    @Override
    void header(StartTag header) {}

    @Override
    void element(Element element) {
        switch (element.name()) {
            case "features" -> negotiate();
            case "success" -> {
                authenticated = true;
                restartStream();
                sendHeader();
            }
            case "enabled" -> enabled(element);
            case "resumed" -> resumed(element);
            case "failed" -> refused();
            case "a" -> {
                answered();
                acknowledge(element);
                flush();
            }
            case "r" -> confirm();
            case "message", "presence", "iq" -> stanza(element);
            default -> world.fail(name + " received " + element);
        }
    }

    private void negotiate() {
        requestMicros = Long.toString(history.micros());
        if (!authenticated) {
            write(authRequest(user));
        } else if (resumptionId == null) {
            bind();
        } else {
            write("<resume" + SM + " previd='" + resumptionId + "' h='" + received + "'/>");
            onResuming.run();
        }
    }

    private void bind() {
        binding = true;
        beginSession();
        write(bindRequest(login.resource) + "<enable" + SM + login.resumption + "/>");
    }

    private void refused() {
        if (resumptionId == null) {
            disconnect("refused", true);
        } else {
            resumptionId = null;
            bind();
        }
    }

    private void enabled(Element enabled) {
        resumptionId = enabled.attribute("id");

        received = 0;
        acknowledged = 0;
        unacknowledged.clear();
        if (room != null && login.isAvailable) {
            history.record(name, node(), EventType.JOINS, Workload.ROOM);
            unsent.addFirst(new Outgoing(joinRequest(""), null));
        }
        if (login.isAvailable) {
            unsent.addFirst(new Outgoing("<presence/>", null));
        }
        unsent.addFirst(new Outgoing(ROSTER_REQUEST, null));
        goOnline();
    }

    private String joinRequest(String status) {
        return "<presence to='" + room + "/" + name + "'><status>" + status + "</status>"
                + "<x xmlns='http://jabber.org/protocol/muc'><history maxstanzas='0'/></x></presence>";
    }

    /** Joins the client's room, if it has one, with this status. With null, it leaves. */
    void setRoomStatus(@Nullable String status) {
        if (room != null) {
            send(
                    status == null
                            ? "<presence type='unavailable' to='" + room + "/" + name + "'/>"
                            : joinRequest(status),
                    null);
        }
    }

    /** Indicates the client's state (XEP-0352). Its next stream begins as active. */
    void setActive(boolean isActive) {
        if (online) {
            write((isActive ? "<active" : "<inactive") + " xmlns='urn:xmpp:csi:0'/>");
        }
    }

    /** Accepts the defaults for the room, which this client has created. */
    void unlockRoom() {
        send(
                "<iq type='set' id='unlock' to='" + room + "'><query xmlns='http://jabber.org/protocol/muc#owner'>"
                        + "<x xmlns='jabber:x:data' type='submit'/></query></iq>",
                null);
    }

    private void resumed(Element resumed) {
        history.record(name, node(), EventType.RESUMES, requestMicros);
        acknowledge(resumed);
        if (resumptionId == null) {
            return;
        }
        if (habit == ResendHabit.SCRAMBLED) {
            resendScrambled();
        }
        while (!unacknowledged.isEmpty()) {
            Outgoing stanza = unacknowledged.removeLast();
            if (habit == ResendHabit.WITH_DELAY_STAMP) {
                unsent.addFirst(new Outgoing(ResendHabit.addDelayStamp(stanza.xml, address()), stanza.sent));
            } else if (habit == ResendHabit.UNCHANGED || stanza.sent == null) {
                unsent.addFirst(stanza);
            } else {
                history.giveUp(stanza.sent);
            }
        }
        goOnline();
    }

    private void resendScrambled() {
        Map<String, Deque<Outgoing>> byRecipient = new LinkedHashMap<>();
        for (Outgoing stanza : unacknowledged) {
            if (stanza.sent != null && world.chance(30)) {
                history.giveUp(stanza.sent);
            } else {
                String xml = stanza.xml.replace("</message>", "<thread>" + world.nanos() + "</thread></message>");
                byRecipient
                        .computeIfAbsent(stanza.sent == null ? "" : stanza.sent.to(), first -> new ArrayDeque<>())
                        .add(new Outgoing(xml, stanza.sent));
            }
        }
        unacknowledged.clear();
        // The stanzas without a number, such as a join, stay ahead of those that may depend on them.
        Deque<Outgoing> first = Objects.requireNonNullElseGet(byRecipient.remove(""), ArrayDeque::new);
        while (!byRecipient.isEmpty()) {
            String recipient = world.any(List.copyOf(byRecipient.keySet()));
            unsent.addFirst(byRecipient.get(recipient).removeLast());
            byRecipient.values().removeIf(Deque::isEmpty);
        }
        first.descendingIterator().forEachRemaining(unsent::addFirst);
        unsent.addFirst(new Outgoing(
                "<message type='chat' to='" + address()
                        + "'><active xmlns='http://jabber.org/protocol/chatstates'/></message>",
                null));
    }

    private void goOnline() {
        online = true;
        counting = true;
        binding = false;
        flush();
        if (!isStopped()) {
            probe();
        }
    }

    private void acknowledge(Element ack) {
        int handled = Integer.parseInt(ack.attribute("h"));
        if (handled < acknowledged || handled > acknowledged + unacknowledged.size()) {
            // The session is unusable. The history rules report the new login, unless an exception applies.
            forgetSession();
            disconnect("wrong-handled-count", true);
            return;
        }
        for (; acknowledged < handled; acknowledged++) {
            History.Sent sent = unacknowledged.remove().sent;
            if (sent != null) {
                history.record(name, node(), EventType.ACKED, sent.to(), sent.number());
            }
        }
        waiters.acknowledge(acknowledged);
    }

    @Override
    void whenAcknowledged(Runnable task) {
        waiters.add(acknowledged + unacknowledged.size() + unsent.size(), task);
        if (online) {
            probe();
        }
    }

    private void answered() {
        if (probeMicros >= 0) {
            history.record(name, node(), EventType.ANSWERED, Long.toString(probeMicros));
            probeMicros = -1;
        }
    }

    void confirm() {
        if (!isStopped()) {
            history.record(name, node(), EventType.CONFIRMS);
            write("<a" + SM + " h='" + received + "'/>");
        }
    }

    private void stanza(Element stanza) {
        received += counting ? 1 : 0;
        if (observer != null) {
            observer.accept(stanza);
        }
        if (!"bind".equals(stanza.attribute("id"))) {
            inbox.receive(this, stanza);
        } else if ("result".equals(stanza.attribute("type"))) {
            history.record(name, node(), EventType.BINDS, requestMicros);
        } else {
            disconnect("refused", true);
        }
    }

    /** Sends a stanza as soon as the client is online. */
    @Override
    void send(String xml, History.@Nullable Sent sent) {
        unsent.add(new Outgoing(xml, sent));
        flush();
        if (online && world.chance(40)) {
            probe();
        }
    }

    @Override
    void sendRepeatedly(String xml, int count) {
        unsent.addAll(Collections.nCopies(count, new Outgoing(xml, null)));
        flush();
    }

    private void flush() {
        boolean wasBlocked = isBlocked;
        int before = unsent.size();
        while (online && !unsent.isEmpty() && !isStopped() && unacknowledged.size() < window) {
            unacknowledged.add(unsent.element());
            own.send(unsent.element().xml);
            write(unsent.remove().xml);
        }
        isBlocked = unacknowledged.size() >= window;
        // The client asks for the acknowledgement that opens its window, also for stanzas that have had to wait.
        if (unsent.size() < before && (isBlocked || wasBlocked)) {
            probe();
        }
    }

    @Override
    void probe() {
        if (probeMicros < 0 && unacknowledged.isEmpty()) {
            probeMicros = history.micros();
        }
        write("<r" + SM + "/>");
        expectInput();
    }

    /** A new login waits until the node of the previous session has answered or has been declared lost. */
    @Override
    long timeoutMillis() {
        return binding ? Math.max(4_500, super.timeoutMillis()) : super.timeoutMillis();
    }

    @Override
    void disconnected(String reason) {
        if ((online || binding) && !isStopped()) {
            history.record(name, node(), EventType.LOSES, binding ? Workload.WHILE_BINDING : reason);
        }
        binding = false;
    }

    @Override
    void stop() {
        if (online) {
            write("<a" + SM + " h='" + received + "'/>");
        }
        super.stop();
    }
}
