package org.trestle.deploy.simulation.workload;

import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.xml.Element;

/** What a peer believes about the others, from the stanzas that it has received in its present session. */
final class Picture {
    /** Stands for the status in a directed presence. */
    static final String DIRECTED = "(directed)";

    /** The status of each available address outside the room. */
    final Map<String, String> presence = new TreeMap<>();

    /** The status of each occupant of the room, by its nickname. */
    final Map<String, String> occupants = new TreeMap<>();

    /** The addresses that are in the call of a bridge. */
    final Set<String> participants = new TreeSet<>();

    /** The senders of subscription requests. */
    final Set<String> requests = new TreeSet<>();

    final Map<String, Element> roster = new TreeMap<>();
    boolean hasRoster;

    void receive(String self, Element stanza) {
        String type = Objects.requireNonNullElse(stanza.attribute("type"), "");
        Element items = stanza.child("query", "jabber:iq:roster");
        if (items != null && !type.equals("error")) {
            receiveItems(items, type.equals("result"));
        } else if (stanza.name().equals("presence") && (type.isEmpty() || type.equals("unavailable"))) {
            receivePresence(self, stanza, type.isEmpty() ? statusOf(stanza) : null);
        } else if (type.equals("subscribe")) {
            requests.add(stanza.attribute("from"));
        }
    }

    private void receiveItems(Element items, boolean isWholeRoster) {
        if (isWholeRoster) {
            roster.clear();
            hasRoster = true;
        }
        for (Element item : items.children()) {
            roster.compute(
                    item.attribute("jid"), (jid, old) -> "remove".equals(item.attribute("subscription")) ? null : item);
        }
    }

    private static String statusOf(Element stanza) {
        Element status = stanza.child("status", stanza.namespace());
        return stanza.child("act", "urn:example") != null ? DIRECTED : status == null ? "" : status.text();
    }

    private void receivePresence(String self, Element stanza, @Nullable String status) {
        String from = stanza.attribute("from");
        if (from.startsWith(Workload.ROOM + "@")) {
            occupants.compute(from.substring(from.indexOf('/') + 1), (nickname, old) -> status);
            if (status == null && stanza.toString().contains("code='110'")) {
                occupants.clear();
            }
        } else if (stanza.attribute("to").startsWith(OwnPresence.CALL)) {
            participants.remove(from);
            if (status != null) {
                participants.add(from);
            }
        } else if (!from.equals(self)) {
            presence.compute(from, (address, old) -> status);
        } else if (status == null) {
            presence.clear(); // An unavailable session is not kept up to date.
        }
    }

    /** @param direction {@code to} or {@code from} */
    boolean hasSubscription(String direction, String contact) {
        Element item = roster.get(contact);
        String subscription = item == null ? null : item.attribute("subscription");
        return direction.equals(subscription) || "both".equals(subscription);
    }
}
