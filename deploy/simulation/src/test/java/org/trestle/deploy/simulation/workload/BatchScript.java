package org.trestle.deploy.simulation.workload;

import org.jspecify.annotations.Nullable;
import org.trestle.deploy.simulation.cluster.SimNode;
import org.trestle.deploy.simulation.runtime.SimSocket;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.StartTag;
import org.trestle.server.SimulatedServer;

/**
 * A script that logs in without stream management, writes a batch of messages, and closes its socket at once, as go-sendxmpp does.
 * It keeps no copies, so every message must arrive. It may run only while no node fails.
 */
final class BatchScript extends StreamPeer {
    private static final String USER = PresenceWorkload.VISITOR;

    /** The server pauses a stream before it has this many commits in flight. */
    private static final int MIN_MESSAGES = 85;

    private final Peer recipient;
    private boolean authenticated;

    BatchScript(Peer recipient) {
        super(recipient.world, recipient.history, recipient.cluster, USER + ".script");
        this.recipient = recipient;
    }

    @Override
    String address() {
        return USER + "@" + cluster.domain() + "/script";
    }

    @Override
    SimSocket open(SimNode target) {
        return target.connect(SimulatedServer::acceptClient);
    }

    @Override
    void connected() {
        authenticated = false;
        write(Client.streamHeader(cluster));
    }

    @Override
    void header(StartTag header) {}

    @Override
    void element(Element element) {
        if (element.name().equals("features")) {
            write(authenticated ? Client.bindRequest("script") : Client.authRequest(USER));
        } else if (element.name().equals("success")) {
            authenticated = true;
            restartStream();
            write(Client.streamHeader(cluster));
        } else if ("result".equals(element.attribute("type"))) {
            sendBatch();
        } else {
            world.fail(name + " received " + element);
        }
    }

    private void sendBatch() {
        boolean isMixed = world.chance(30);
        for (int i = MIN_MESSAGES + world.random().nextInt(20); i > 0; i--) {
            Workload.sendChat(this, recipient, recipient.address(), !isMixed || world.chance(70));
        }
        quit(world.chance(70) ? "</stream:stream>" : "");
    }

    @Override
    void send(String xml, History.@Nullable Sent sent) {
        history.acknowledgeAtOnce(sent);
        write(xml);
    }

    @Override
    void probe() {}
}
