package org.trestle.deploy.connector;

import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jivesoftware.whack.ExternalComponentManager;
import org.xmpp.component.Component;
import org.xmpp.component.ComponentException;
import org.xmpp.component.ComponentManager;
import org.xmpp.packet.JID;
import org.xmpp.packet.Message;
import org.xmpp.packet.Packet;
import org.xmpp.packet.Presence;

/** A Whack bridge that keeps the library's reconnection; see {@link StockBridgesIT}. */
public final class WhackStockBridge implements Component {
    private final Set<JID> participants = ConcurrentHashMap.newKeySet();
    private final ExternalComponentManager manager;
    private final String domain;
    private volatile boolean isOnline;
    private volatile boolean isTicking = true;

    private WhackStockBridge(ExternalComponentManager manager, String domain) {
        this.manager = manager;
        this.domain = domain;
    }

    /** Returns the command line that runs this program. */
    public static List<String> command(String domain, String secret, String host, int port) {
        return Stream.concat(
                        BeaconProgram.java(WhackStockBridge.class).stream(),
                        Stream.of(domain, secret, host, Integer.toString(port)))
                .toList();
    }

    public static void main(String[] arguments) throws ComponentException {
        String domain = arguments[0];
        ExternalComponentManager manager =
                new ExternalComponentManager(arguments[2], Integer.parseInt(arguments[3]), false);
        manager.setSecretKey(domain, arguments[1]);
        WhackStockBridge bridge = new WhackStockBridge(manager, domain);
        manager.addComponent(domain, bridge);
        var _ = Executors.newSingleThreadScheduledExecutor()
                .scheduleWithFixedDelay(bridge::tick, 200, 200, TimeUnit.MILLISECONDS);
    }

    private void tick() {
        if (isTicking && isOnline) {
            broadcast("tick");
        }
    }

    private void broadcast(String id) {
        for (JID user : participants) {
            Message message = new Message();
            message.setType(Message.Type.groupchat);
            message.setID(id);
            message.setBody(id);
            send(message, new JID("call@" + domain), user);
        }
    }

    private void send(Packet packet, JID from, JID to) {
        packet.setFrom(from);
        packet.setTo(to);
        manager.sendPacket(this, packet);
    }

    @Override
    public void processPacket(Packet packet) {
        if (packet instanceof Message message && message.getType() != Message.Type.error) {
            isTicking = !message.getID().endsWith("/quiet");
            broadcast(message.getID());
        } else if (packet instanceof Presence presence && presence.isAvailable()) {
            participants.add(packet.getFrom());
            send(new Presence(), packet.getTo(), packet.getFrom());
        } else if (packet instanceof Presence presence && presence.getType() == Presence.Type.unavailable) {
            participants.remove(packet.getFrom());
        }
    }

    @Override
    public void initialize(JID jid, ComponentManager ignored) {}

    @Override
    public void start() {
        isOnline = true;
    }

    /** The library calls this whenever it has lost its connection, so the calls must outlast it. */
    @Override
    public void shutdown() {
        isOnline = false;
    }

    @Override
    public String getName() {
        return domain;
    }

    @Override
    public String getDescription() {
        return domain;
    }
}
