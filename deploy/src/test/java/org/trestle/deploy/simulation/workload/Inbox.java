package org.trestle.deploy.simulation.workload;

import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.deploy.history.HistoryEvent.EventType;
import org.trestle.protocol.xml.Element;

/** Translates the stanzas that the peers receive into events of the history. */
final class Inbox {
    private final History history;

    Inbox(History history) {
        this.history = history;
    }

    /** Records a stanza, and returns the reply that it requires or null. */
    @Nullable
    String receive(Peer peer, Element stanza) {
        String type = Objects.requireNonNullElse(stanza.attribute("type"), "");
        String from = Objects.requireNonNullElse(stanza.attribute("from"), "");
        Element body = stanza.child("body", stanza.namespace());
        boolean isError = type.equals("error");
        History.Sent sent = history.find(body == null || isError ? stanza.attribute("id") : body.text());
        if (stanza.name().equals("presence")) {
            if (type.isEmpty() && from.startsWith(Workload.ROOM + "@")) {
                peer.occupants.add(from.substring(from.indexOf('/') + 1));
            }
            if (type.equals("unavailable") && from.startsWith(Workload.ROOM + "@") && !peer.isStopped()) {
                history.record(
                        peer.name,
                        peer.node(),
                        EventType.SEES_LEAVE,
                        Workload.ROOM,
                        from.substring(from.indexOf('/') + 1));
            }
        } else if (sent != null && isError) {
            history.record(peer.name, peer.node(), EventType.RETURNED, sent.to(), sent.number(), reason(stanza));
        } else if (sent != null && !type.equals("result")) {
            arrive(peer, stanza, sent);
        }
        return stanza.name().equals("iq") && (type.equals("get") || type.equals("set"))
                ? "<iq type='result' id='" + stanza.attribute("id") + "' from='" + peer.address() + "'"
                        + (from.isEmpty() ? "" : " to='" + from + "'") + "/>"
                : null;
    }

    private void arrive(Peer peer, Element stanza, History.Sent sent) {
        boolean isLate = stanza.child("delay", "urn:xmpp:delay") != null;
        Element stamp = stanza.child("stanza-id", "urn:xmpp:sid:0");
        String id = stamp == null ? "-" : stamp.attribute("id");
        if (sent.to().equals(Workload.ROOM)) {
            EventType type = isLate ? EventType.READS_UP : EventType.HEARS;
            history.record(peer.name, peer.node(), type, Workload.ROOM, sent.from(), sent.number(), id);
        } else {
            EventType type = isLate ? EventType.GETS_LATE : EventType.GETS;
            history.record(peer.name, peer.node(), type, sent.from(), sent.number(), id);
        }
    }

    private static String reason(Element stanza) {
        Element error = stanza.child("error", stanza.namespace());
        return error.children().stream()
                .map(child -> child.name().equals("text") ? child.text().replace(' ', '-') : child.name())
                .collect(Collectors.joining(":"));
    }
}
