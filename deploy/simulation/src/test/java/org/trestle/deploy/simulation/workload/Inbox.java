package org.trestle.deploy.simulation.workload;

import java.util.Objects;
import java.util.stream.Collectors;
import org.trestle.deploy.history.HistoryEvent.EventType;
import org.trestle.protocol.xml.Element;

/** Translates the stanzas that the peers receive into events of the history. */
final class Inbox {
    private final History history;

    Inbox(History history) {
        this.history = history;
    }

    /** Returns the element that carries the number of a presence or an IQ. */
    static String marker(History.Sent sent) {
        return "<act xmlns='urn:example'>" + sent.number() + "</act>";
    }

    /** Records a stanza, and sends the reply that it requires. */
    void receive(Peer peer, Element stanza) {
        peer.picture.receive(peer.address(), stanza);
        if (stanza.name().equals("presence")) {
            peer.presenceListener.accept(stanza);
        }
        String type = Objects.requireNonNullElse(stanza.attribute("type"), "");
        String from = Objects.requireNonNullElse(stanza.attribute("from"), "");
        Element number = stanza.name().equals("message")
                ? stanza.child("body", stanza.namespace())
                : stanza.child("act", "urn:example");
        boolean isError = type.equals("error");
        if (!isError) {
            peer.arrived(stanza.attribute("id"));
        }
        History.Sent sent = history.find(isError ? stanza.attribute("id") : number == null ? null : number.text());
        if (sent != null && isError) {
            history.record(peer.name, peer.node(), EventType.RETURNED, sent.to(), sent.number(), reason(stanza));
        } else if (sent != null) {
            arrive(peer, stanza, sent);
        } else if (stanza.name().equals("presence")) {
            presence(peer, stanza, type, from);
        }
        if (stanza.name().equals("iq")
                && (type.equals("get") || type.equals("set"))
                && (sent == null || peer.answered.add(sent.number()))) {
            History.Sent result = sent == null ? null : history.sendResult(sent, peer.node());
            peer.send(
                    "<iq type='result' id='" + stanza.attribute("id") + "' from='" + peer.address() + "'"
                            + (from.isEmpty() ? "" : " to='" + from + "'") + ">"
                            + (result == null ? "" : marker(result)) + "</iq>",
                    result);
        }
    }

    private void presence(Peer peer, Element presence, String type, String from) {
        if (type.isEmpty()) {

            if (peer instanceof Client client && presence.toString().contains("code='201'")) {
                client.unlockRoom();
            }
        } else if (type.equals("error")) {
            peer.world.after(100, 200, () -> repeatRefused(peer, from));
        } else if (type.equals("subscribe")
                && Workload.APPROVE.equals(presence.attribute("id"))
                && !peer.name.endsWith(PictureRule.RESOURCE)) {
            peer.send("<presence type='subscribed' to='" + from + "'/>", null);
        } else if (type.equals("unavailable")
                && from.startsWith(Workload.ROOM + "@")
                && !peer.isStopped()
                && isFollowed(from)) {
            history.record(
                    peer.name, peer.node(), EventType.SEES_LEAVE, Workload.ROOM, from.substring(from.indexOf('/') + 1));
        }
    }

    /** The history does not follow the occupants with a dot in their nicknames, who come and go. */
    private static boolean isFollowed(String occupant) {
        return occupant.lastIndexOf('.') < occupant.indexOf('/');
    }

    /** Sends the peer's current presence again, because a commit has failed or another client has just created the room. */
    private static void repeatRefused(Peer peer, String refuser) {
        if (refuser.startsWith(Workload.ROOM + "@") && peer instanceof Client client) {
            client.setRoomStatus(client.own.roomStatus);
        } else if (refuser.isEmpty() && peer.online) {
            peer.setStatus(peer.own.status);
        }
    }

    private void arrive(Peer peer, Element stanza, History.Sent sent) {
        // When the server passes a message on to a new session, it keeps the sender's stamp instead of adding its own.
        boolean isLate = peer.hasLoggedInAgain() && !sent.to().equals(Workload.ROOM)
                ? stanza.child("delay", "urn:xmpp:delay") != null
                : ResendHabit.hasDelayStampOfServer(stanza);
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
