package org.trestle.deploy.bridge;

import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A set of bridges that send each other numbered stanzas at a steady rate. */
public final class BridgeTrafficGenerator implements SimulatedCallBridge.Listener, AutoCloseable {
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor(task -> {
        Thread thread = new Thread(task, "traffic");
        thread.setDaemon(true);
        return thread;
    });
    private final Map<String, SimulatedCallBridge> bridges = new LinkedHashMap<>();
    private final List<NumberedStanzaFlow> exchanges = new ArrayList<>();
    private final Map<String, NumberedStanzaFlow> byPair = new HashMap<>();
    private final Consumer<String> journal;
    private @Nullable ScheduledFuture<?> sending;

    /**
     * @param secrets each bridge's secret by component domain. The order assigns the preferred nodes: the first bridge
     *     prefers the first of {@code nodes}, the second bridge the second, and so on.
     */
    public BridgeTrafficGenerator(
            Map<String, String> secrets, List<InetSocketAddress> nodes, Consumer<String> journal) {
        this(secrets, nodes, 1, journal);
    }

    /** @param connections the number of simultaneous connections per bridge, each to a different node */
    public BridgeTrafficGenerator(
            Map<String, String> secrets, List<InetSocketAddress> nodes, int connections, Consumer<String> journal) {
        this.journal = journal;
        int preferred = 0;
        for (Map.Entry<String, String> each : secrets.entrySet()) {
            List<InetSocketAddress> order = new ArrayList<>(nodes.subList(preferred % nodes.size(), nodes.size()));
            order.addAll(nodes.subList(0, preferred % nodes.size()));
            bridges.put(
                    each.getKey(),
                    new SimulatedCallBridge(each.getKey(), each.getValue(), order, connections, timer, this));
            preferred++;
        }
        for (String from : bridges.keySet()) {
            for (String to : bridges.keySet()) {
                if (!from.equals(to)) {
                    NumberedStanzaFlow exchange = new NumberedStanzaFlow(from, to);
                    exchanges.add(exchange);
                    byPair.put(from + " " + to, exchange);
                }
            }
        }
    }

    public void connect() {
        bridges.values().forEach(SimulatedCallBridge::start);
    }

    /** Opens one connection of every bridge, counted from 0. The caller thereby decides which one is the newest. */
    public void connect(int connection) {
        bridges.values().forEach(bridge -> bridge.start(connection));
    }

    /** Returns whether every bridge has all its connections. */
    boolean isFullyConnected() {
        return bridges.values().stream().allMatch(SimulatedCallBridge::isFullyConnected);
    }

    /** Makes each bridge send one stanza to every other bridge every {@code millis}. */
    public void send(long millis) {
        sending = timer.scheduleAtFixedRate(this::sendAll, 0, millis, TimeUnit.MILLISECONDS);
    }

    public void stopSending() {
        if (sending != null) {
            sending.cancel(false);
        }
    }

    private void sendAll() {
        for (NumberedStanzaFlow exchange : exchanges) {
            SimulatedCallBridge bridge = bridges.get(exchange.from());
            if (bridge != null) {
                exchange.send(bridge);
            }
        }
    }

    public List<NumberedStanzaFlow> exchanges() {
        return exchanges;
    }

    Map<String, SimulatedCallBridge> bridges() {
        return bridges;
    }

    @Override
    public void connected(SimulatedCallBridge bridge, InetSocketAddress node) {
        journal.accept(bridge.jid() + " connected to " + text(node));
    }

    @Override
    public void disconnected(SimulatedCallBridge bridge, InetSocketAddress node, String why) {
        journal.accept(bridge.jid() + " lost " + text(node) + ": " + why);
    }

    @Override
    public void message(SimulatedCallBridge bridge, String from, String body) {
        NumberedStanzaFlow exchange = byPair.get(from + " " + bridge.jid());
        if (exchange != null) {
            exchange.delivered(body);
        }
    }

    @Override
    public void returned(SimulatedCallBridge bridge, String to, String id) {
        NumberedStanzaFlow exchange = byPair.get(bridge.jid() + " " + to);
        if (exchange != null) {
            exchange.returned(id);
        }
    }

    static String text(InetSocketAddress node) {
        return node.getHostString() + ":" + node.getPort();
    }

    @Override
    public void close() {
        stopSending();
        bridges.values().forEach(SimulatedCallBridge::close);
        timer.shutdownNow();
    }
}
