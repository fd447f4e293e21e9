package org.trestle.deploy.bridge;

import java.net.InetSocketAddress;
import java.util.List;
import org.trestle.deploy.history.HistoryEvent;
import org.trestle.deploy.history.HistoryEvent.EventType;
import org.trestle.deploy.history.HistoryFile;

/** Records client events in the history file of a fault test, and forwards them to another listener. */
final class HistoryRecorder implements SimulatedXmppClient.Listener {
    private final HistoryFile history;
    private final List<InetSocketAddress> nodes;
    private final String suffix;
    private final SimulatedXmppClient.Listener next;

    /** @param suffix appended to the user's name to distinguish several clients of one user */
    HistoryRecorder(
            HistoryFile history, List<InetSocketAddress> nodes, String suffix, SimulatedXmppClient.Listener next) {
        this.history = history;
        this.nodes = List.copyOf(nodes);
        this.suffix = suffix;
        this.next = next;
    }

    private void write(SimulatedXmppClient person, EventType what, String... words) {
        InetSocketAddress node = person.node();
        write(person, node == null ? HistoryEvent.NO_NODE : name(node), what, words);
    }

    private void write(SimulatedXmppClient person, String node, EventType what, String... words) {
        history.write(person.name() + suffix, node, what, words);
    }

    private String name(InetSocketAddress node) {
        return "node" + (nodes.indexOf(node) + 1);
    }

    /** Returns the local part of a user's or room's JID. */
    private static String name(String jid) {
        return jid.substring(0, Math.max(0, jid.indexOf('@')));
    }

    @Override
    public void connected(SimulatedXmppClient person, InetSocketAddress node, boolean resumed) {
        write(
                person,
                name(node),
                resumed ? EventType.RESUMES : EventType.BINDS,
                history.micros(person.connectingSince()));
        next.connected(person, node, resumed);
    }

    @Override
    public void disconnected(SimulatedXmppClient person, InetSocketAddress node, String why) {
        write(person, name(node), EventType.LOSES, why.replace(' ', '-').replace('\n', '-'));
        next.disconnected(person, node, why);
    }

    @Override
    public void sent(SimulatedXmppClient person, String to, String id) {
        write(person, EventType.SENDS, name(to), id);
        next.sent(person, to, id);
    }

    @Override
    public void acknowledged(SimulatedXmppClient person, String to, String id) {
        write(person, EventType.ACKED, name(to), id);
        next.acknowledged(person, to, id);
    }

    @Override
    public void message(SimulatedXmppClient person, ReceivedStanza message) {
        String from = String.valueOf(message.attribute("from"));
        String id = String.valueOf(message.attribute("id"));
        if (!message.body().isEmpty() && "groupchat".equals(message.attribute("type"))) {
            write(
                    person,
                    message.isDelayed() ? EventType.READS_UP : EventType.HEARS,
                    name(from),
                    from.substring(from.indexOf('/') + 1),
                    id,
                    String.valueOf(message.stanzaId()));
        } else if (!message.body().isEmpty()) {
            write(
                    person,
                    message.isDelayed() ? EventType.GETS_LATE : EventType.GETS,
                    name(from),
                    id,
                    String.valueOf(message.stanzaId()));
        }
        next.message(person, message);
    }

    @Override
    public void returned(SimulatedXmppClient person, String to, String id) {
        write(person, EventType.RETURNED, name(to), id);
        next.returned(person, to, id);
    }

    @Override
    public void left(SimulatedXmppClient person, String from) {
        if (from.contains("@conference.")) {
            write(person, EventType.SEES_LEAVE, name(from), from.substring(from.indexOf('/') + 1));
        }
        next.left(person, from);
    }

    @Override
    public void confirms(SimulatedXmppClient person) {
        write(person, EventType.CONFIRMS);
        next.confirms(person);
    }

    @Override
    public void answered(SimulatedXmppClient person, long askedNanos) {
        write(person, EventType.ANSWERED, history.micros(askedNanos));
        next.answered(person, askedNanos);
    }
}
