package org.trestle.deploy.connector;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jivesoftware.whack.ExternalComponentManager;
import org.jspecify.annotations.Nullable;
import org.xmpp.component.Component;
import org.xmpp.component.ComponentException;
import org.xmpp.component.ComponentManager;
import org.xmpp.packet.JID;
import org.xmpp.packet.Message;
import org.xmpp.packet.Packet;
import org.xmpp.packet.Presence;

/**
 * A Whack bridge with one connection; see {@link DirectBridgesIT}. The library's own loop knows only one host, so the program replaces it
 * with one that tries the next node. One thread owns all state.
 */
final class WhackDirectBridge {
    /** This is longer than the cluster needs to declare a node lost. The library's own loop pauses for 5 s. */
    private static final int RETRY_SECONDS = 4;

    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
    private final Map<JID, JID> participants = new LinkedHashMap<>();
    private final Queue<Packet> unsent = new ArrayDeque<>();
    private final String domain;
    private final Path secretFile;
    private final List<String> nodes;
    private @Nullable Connection connection;
    private int attempts;
    private int ticks;

    private WhackDirectBridge(List<String> arguments) {
        domain = arguments.get(0);
        secretFile = Path.of(arguments.get(1));
        nodes = arguments.subList(2, arguments.size());
    }

    public static void main(String[] arguments) {
        WhackDirectBridge bridge = new WhackDirectBridge(List.of(arguments));
        bridge.thread.execute(bridge::connect);
        bridge.thread.scheduleWithFixedDelay(
                () -> bridge.broadcast(bridge.domain + "/tick/" + ++bridge.ticks), 100, 100, TimeUnit.MILLISECONDS);
    }

    private void connect() {
        String[] hostAndPort = nodes.get(attempts++ % nodes.size()).split(":", 2);
        ExternalComponentManager manager =
                new ExternalComponentManager(hostAndPort[0], Integer.parseInt(hostAndPort[1]), false);
        Connection next = new Connection(manager);
        try {
            manager.setSecretKey(domain, Files.readString(secretFile));
            manager.addComponent(domain, next);
        } catch (ComponentException | IOException failure) {
            System.err.println("Whack: " + failure);
            thread.schedule(this::connect, 1, TimeUnit.SECONDS);
            return;
        }
        connection = next;
        while (!unsent.isEmpty()) {
            manager.sendPacket(next, unsent.remove());
        }
    }

    private void send(Packet packet, JID from, JID to) {
        packet.setFrom(from);
        packet.setTo(to);
        if (connection == null) {
            unsent.add(packet);
        } else {
            connection.manager.sendPacket(connection, packet);
        }
    }

    private void broadcast(String id) {
        for (JID user : participants.keySet()) {
            Message message = new Message();
            message.setType(Message.Type.groupchat);
            message.setID(id);
            message.setBody(id);
            send(message, new JID("call@" + domain), user);
        }
    }

    private void handle(Packet packet) {
        JID user = packet.getFrom();
        JID occupant = packet.getTo();
        if (packet instanceof Message message && message.getType() != Message.Type.error) {
            broadcast(message.getID());
        } else if (packet instanceof Presence presence && presence.isAvailable() && !participants.containsKey(user)) {
            participants.forEach((each, other) -> {
                send(new Presence(), other, user);
                send(new Presence(), occupant, each);
            });
            participants.put(user, occupant);
            send(new Presence(), occupant, user);
        } else if (packet instanceof Presence presence && !presence.isAvailable() && participants.containsKey(user)) {
            participants.keySet().forEach(each -> send(new Presence(Presence.Type.unavailable), occupant, each));
            participants.remove(user);
        }
    }

    private final class Connection implements Component {
        final ExternalComponentManager manager;
        private final Thread owner = Thread.currentThread();
        private final AtomicBoolean hasEnded = new AtomicBoolean();

        Connection(ExternalComponentManager manager) {
            this.manager = manager;
        }

        @Override
        public void processPacket(Packet packet) {
            thread.execute(() -> handle(packet));
        }

        /** The library calls this when the connection is lost. Removing the component keeps it from connecting by itself. */
        @Override
        public void shutdown() {
            if (hasEnded.getAndSet(true)) {
                return;
            }
            Runnable remove = () -> {
                connection = null;
                try {
                    manager.removeComponent(domain);
                } catch (ComponentException failure) {
                    throw new IllegalStateException(failure);
                }
                thread.schedule(WhackDirectBridge.this::connect, RETRY_SECONDS, TimeUnit.SECONDS);
            };
            if (Thread.currentThread() == owner) {
                remove.run();
            } else {
                CompletableFuture.runAsync(remove, thread).join();
            }
        }

        @Override
        public void initialize(JID jid, ComponentManager ignored) {}

        @Override
        public void start() {}

        @Override
        public String getName() {
            return domain;
        }

        @Override
        public String getDescription() {
            return domain;
        }
    }
}
