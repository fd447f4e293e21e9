package org.trestle.deploy.simulation.workload;

import java.util.ArrayList;
import java.util.List;
import org.trestle.protocol.xml.Element;

/**
 * A second session of a user, with the same priority as the first and with carbons (XEP-0280). It sends no numbered stanzas, but must
 * get each chat message of its account, as the original or as a copy.
 */
public final class SecondDevice {
    public static final String RESOURCE = "tablet";

    private static final String CARBONS = "urn:xmpp:carbons:2";

    public record Arrival(String number, long micros) {}

    final Client client;
    private final Client first;
    private final List<Arrival> arrivals = new ArrayList<>();

    SecondDevice(Client first) {
        this.first = first;
        client = Client.unrecorded(
                first.world, first.cluster, first.name, new Client.Login(RESOURCE, " resume='true'", true), null);
        client.observeInsteadOfCopies(this::record);
        client.send("<iq type='set' id='carbons'><enable xmlns='" + CARBONS + "'/></iq>", null);
        client.start();
    }

    /** Returns the name under which the moves of a user's second device are recorded. It matches no client of the history. */
    public static String nameOf(String user) {
        return RESOURCE + "." + user;
    }

    public String user() {
        return first.name;
    }

    public boolean hasLoggedInAgain() {
        return client.hasLoggedInAgain();
    }

    public List<Arrival> arrivals() {
        return arrivals;
    }

    private void record(Element stanza) {
        Element message = stanza.children().stream()
                .filter(child ->
                        child.namespace().equals(CARBONS) && !child.children().isEmpty())
                .flatMap(direction -> direction.children().get(0).children().stream())
                .filter(child -> child.name().equals("message"))
                .findFirst()
                .orElse(stanza);
        Element body = message.child("body", message.namespace());
        if (body != null && "chat".equals(message.attribute("type")) && first.history.find(body.text()) != null) {
            arrivals.add(new Arrival(body.text(), first.history.micros()));
        }
    }
}
