package org.trestle.deploy.bridge;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;
import org.trestle.base.crypto.ChainTrustManager;
import org.trestle.deploy.history.HistoryFile;

/** A set of users who send numbered messages to each other and to a shared room. */
public final class UserTrafficGenerator implements SimulatedXmppClient.Listener, AutoCloseable {
    private static final long PING_MILLIS = 1_000;

    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor(task -> {
        Thread thread = new Thread(task, "people");
        thread.setDaemon(true);
        return thread;
    });
    private final Map<String, SimulatedXmppClient> people = new LinkedHashMap<>();
    private final String room;
    private final Map<String, NumberedStanzaFlow> exchanges = new LinkedHashMap<>();
    private final Map<String, List<NumberedStanzaFlow>> inRoom = new HashMap<>();
    private final Consumer<String> journal;
    private final AtomicInteger newLogins = new AtomicInteger();
    private final AtomicInteger left = new AtomicInteger();

    /**
     * Maps each pair of sender and receiver to the ID of the last message between them. The entry is removed when that
     * message is delivered or returned.
     */
    private final Map<String, String> inFlight = new ConcurrentHashMap<>();

    private @Nullable ScheduledFuture<?> sending;

    /**
     * @param passwords the passwords by account, in the order of {@code nodes}; the first user prefers the first node
     * @param room the room's JID
     */
    public UserTrafficGenerator(
            Map<String, String> passwords, String room, List<InetSocketAddress> nodes, Consumer<String> journal) {
        this(passwords, room, nodes, journal, null);
    }

    /** @param history records every event of the clients, unless it is null */
    public UserTrafficGenerator(
            Map<String, String> passwords,
            String room,
            List<InetSocketAddress> nodes,
            Consumer<String> journal,
            @Nullable HistoryFile history) {
        this.journal = journal;
        this.room = room;
        SSLSocketFactory tls = trustAllFactory();
        SimulatedXmppClient.Listener listener = history == null ? this : new HistoryRecorder(history, nodes, "", this);
        int preferred = 0;
        for (Map.Entry<String, String> each : passwords.entrySet()) {
            List<InetSocketAddress> order = new ArrayList<>(nodes.subList(preferred % nodes.size(), nodes.size()));
            order.addAll(nodes.subList(0, preferred % nodes.size()));
            SimulatedXmppClient person =
                    new SimulatedXmppClient(each.getKey(), each.getValue(), room, order, tls, timer, listener);
            people.put(person.name(), person);
            preferred++;
        }
        for (SimulatedXmppClient from : people.values()) {
            for (SimulatedXmppClient to : people.values()) {
                if (from != to) {
                    exchanges.put(from.jid() + " " + to.jid(), new NumberedStanzaFlow(from.name(), to.name()));
                    NumberedStanzaFlow output = new NumberedStanzaFlow(from.name(), to.name() + " in the room");
                    exchanges.put(room + "/" + from.name() + " " + to.jid(), output);
                    inRoom.computeIfAbsent(from.name(), name -> new ArrayList<>())
                            .add(output);
                }
            }
        }
    }

    /** Returns a factory that trusts every certificate, because quickstart nodes use self-signed ones. */
    static SSLSocketFactory trustAllFactory() {
        try {
            return ChainTrustManager.ANY.clientContext().getSocketFactory();
        } catch (GeneralSecurityException everyJdkHasIt) {
            throw new IllegalStateException(everyJdkHasIt);
        }
    }

    public void connect() {
        people.values().forEach(SimulatedXmppClient::start);
        timer.scheduleAtFixedRate(
                () -> people.values().forEach(SimulatedXmppClient::ping),
                PING_MILLIS,
                PING_MILLIS,
                TimeUnit.MILLISECONDS);
    }

    /** Returns whether all users are connected. */
    public boolean isFullyConnected() {
        return people.values().stream().allMatch(person -> person.node() != null);
    }

    /**
     * Reconnects each user to its preferred node. Otherwise all users would end up on one node after a few failures.
     */
    public void reconnectToPreferredNodes() throws IOException {
        for (SimulatedXmppClient each : people.values()) {
            each.reconnectToPreferredNode();
        }
    }

    /** Resets the counts of new logins and room departures. */
    public void resetCounts() {
        newLogins.set(0);
        left.set(0);
    }

    /** Makes each user send one message to every other user and one to the room every {@code millis}. */
    public void send(long millis) {
        sending = timer.scheduleAtFixedRate(this::sendAll, 0, millis, TimeUnit.MILLISECONDS);
    }

    /**
     * Makes each user change its presence in the room every {@code millis}. This tests ordering: the server must delay
     * a user's next messages until the presence change is committed.
     */
    public void changePresence(long millis) {
        timer.scheduleAtFixedRate(
                () -> people.values().forEach(person -> person.presence(room, Long.toString(System.nanoTime()))),
                millis,
                millis,
                TimeUnit.MILLISECONDS);
    }

    /**
     * Returns whether every user is connected and has received the server's acknowledgement of a stanza sent after
     * {@code nanos}.
     */
    public boolean isAcknowledgedSince(long nanos) {
        return people.values().stream().allMatch(person -> person.isAcknowledgedSince(nanos));
    }

    /** Makes each user for whom {@link #isAcknowledgedSince} is false send a stanza and request its acknowledgement. */
    public void requestAcknowledgements(long nanos) {
        people.values().stream()
                .filter(person -> !person.isAcknowledgedSince(nanos))
                .forEach(SimulatedXmppClient::requestAcknowledgement);
    }

    /**
     * Returns whether the last message of each sender has reached each of its receivers or was returned as an error.
     */
    public boolean isDelivered() {
        return inFlight.isEmpty();
    }

    @Override
    public void sent(SimulatedXmppClient person, String to, String id) {
        paths(person, to).forEach(path -> inFlight.put(path, id));
    }

    private List<String> paths(SimulatedXmppClient sender, String to) {
        return to.equals(room)
                ? people.values().stream()
                        .map(each -> room + "/" + sender.name() + " " + each.jid())
                        .toList()
                : List.of(sender.jid() + " " + to);
    }

    public void stopSending() {
        if (sending != null) {
            sending.cancel(false);
        }
    }

    private void sendAll() {
        for (SimulatedXmppClient from : people.values()) {
            for (SimulatedXmppClient to : people.values()) {
                NumberedStanzaFlow exchange = exchanges.get(from.jid() + " " + to.jid());
                if (exchange != null) {
                    exchange.send((id, body) -> from.message(to.jid(), id, body));
                }
            }
            List<NumberedStanzaFlow> listeners = inRoom.getOrDefault(from.name(), List.of());
            NumberedStanzaFlow.sendToAll(listeners, (id, body) -> from.message(room, id, body));
        }
    }

    public List<NumberedStanzaFlow> exchanges() {
        return List.copyOf(exchanges.values());
    }

    /** Returns the flows of room messages. */
    public List<NumberedStanzaFlow> inRoom() {
        return inRoom.values().stream().flatMap(List::stream).toList();
    }

    /** Returns the flows of direct messages. */
    public List<NumberedStanzaFlow> direct() {
        List<NumberedStanzaFlow> direct = new ArrayList<>(exchanges.values());
        direct.removeAll(inRoom());
        return direct;
    }

    /** Returns how often a user had to log in again because its session was lost. */
    public int newLogins() {
        return newLogins.get();
    }

    /** Returns how often a user was notified that an occupant had left the room. */
    public int left() {
        return left.get();
    }

    @Override
    public void connected(SimulatedXmppClient person, InetSocketAddress node, boolean resumed) {
        journal.accept(
                person.name() + (resumed ? " resumed at " : " has logged in at ") + BridgeTrafficGenerator.text(node));
        if (!resumed) {
            newLogins.incrementAndGet();
        }
    }

    @Override
    public void disconnected(SimulatedXmppClient person, InetSocketAddress node, String why) {
        journal.accept(person.name() + " lost " + BridgeTrafficGenerator.text(node) + ": " + why);
    }

    @Override
    public void message(SimulatedXmppClient person, ReceivedStanza message) {
        inFlight.remove(message.attribute("from") + " " + person.jid(), String.valueOf(message.attribute("id")));
        NumberedStanzaFlow exchange = exchanges.get(message.attribute("from") + " " + person.jid());
        if (exchange != null) {
            exchange.delivered(message.body());
        }
    }

    @Override
    public void returned(SimulatedXmppClient person, String to, String id) {
        paths(person, to).forEach(path -> inFlight.remove(path, id));
        NumberedStanzaFlow exchange = exchanges.get(person.jid() + " " + to);
        if (exchange != null) {
            exchange.returned(id);
        } else {
            inRoom.getOrDefault(person.name(), List.of()).forEach(each -> each.returned(id));
        }
    }

    @Override
    public void left(SimulatedXmppClient person, String from) {
        if (from.startsWith(room + "/")) {
            left.incrementAndGet();
        }
    }

    @Override
    public void close() {
        stopSending();
        people.values().forEach(SimulatedXmppClient::close);
        timer.shutdownNow();
    }
}
