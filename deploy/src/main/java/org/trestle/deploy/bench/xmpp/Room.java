package org.trestle.deploy.bench.xmpp;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** A room and its logged-in users, who are spread evenly over the server's nodes. */
final class Room {
    private static final String OPEN =
            "<iq type='set' id='o' to='%s'><query xmlns='http://jabber.org/protocol/muc#owner'>"
                    + "<x xmlns='jabber:x:data' type='submit'/></query></iq>";

    private final String jid;
    private final List<LoadStream> people = new ArrayList<>();

    Room(XmppLoad load, XmppContender server, String name, int people) throws IOException {
        this.jid = name + "@" + XmppContender.ROOMS;
        List<java.net.InetSocketAddress> nodes = server.clientsOfAll();
        for (int i = 0; i < people; i++) {
            this.people.add(load.login(nodes.get(i % nodes.size()), Way.PLAIN, "u" + i, name));
        }
    }

    String jid() {
        return jid;
    }

    List<LoadStream> people() {
        return people;
    }

    /** Joins with the first user and unlocks the room for the others. */
    void open() throws IOException {
        enter(0);
        people.get(0).ask(OPEN.formatted(jid), "result");
    }

    /** Joins with one user and waits for the subject, which is the last stanza that a new occupant receives. */
    void enter(int person) throws IOException {
        people.get(person).ask(presence(person), "<subject");
        people.get(person).ask("", "</message>");
    }

    String presence(int person) {
        return "<presence to='" + jid + "/p" + person + "'><x xmlns='http://jabber.org/protocol/muc'>"
                + "<history maxstanzas='0'/></x></presence>";
    }

    String leaving(int person) {
        return "<presence type='unavailable' to='" + jid + "/p" + person + "'/>";
    }
}
