package org.trestle.deploy.bench.xmpp;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;

/** A room and its logged-in users, who are spread evenly over the server's nodes. */
final class BenchmarkRoom {
    private static final String OPEN =
            "<iq type='set' id='o' to='%s'><query xmlns='http://jabber.org/protocol/muc#owner'>"
                    + "<x xmlns='jabber:x:data' type='submit'/></query></iq>";

    private final String jid;
    private final List<LoadGeneratorConnection> occupants = new ArrayList<>();

    BenchmarkRoom(XmppLoadGenerator load, XmppBenchmarkServer server, String name, int occupants) throws IOException {
        this.jid = name + "@" + XmppBenchmarkServer.ROOMS;
        List<java.net.InetSocketAddress> nodes = server.clientsOfAll();
        for (int i = 0; i < occupants; i++) {
            this.occupants.add(load.login(nodes.get(i % nodes.size()), ClientTransport.PLAIN, "u" + i, name));
        }
    }

    String jid() {
        return jid;
    }

    List<LoadGeneratorConnection> occupants() {
        return occupants;
    }

    /** Makes the first user join the room and unlock it for the other users. */
    void open() throws IOException {
        join(0);
        occupants.get(0).request(OPEN.formatted(jid), "result");
    }

    /**
     * Makes one user join the room, and waits for the subject, which is the last stanza that a new occupant receives.
     */
    void join(int user) throws IOException {
        occupants.get(user).request(presence(user), "<subject");
        occupants.get(user).request("", "</message>");
    }

    String presence(int user) {
        return "<presence to='" + jid + "/p" + user + "'><x xmlns='http://jabber.org/protocol/muc'>"
                + "<history maxstanzas='0'/></x></presence>";
    }

    String leaving(int user) {
        return "<presence type='unavailable' to='" + jid + "/p" + user + "'/>";
    }
}
