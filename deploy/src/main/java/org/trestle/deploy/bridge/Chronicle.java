package org.trestle.deploy.bridge;

import java.net.InetSocketAddress;
import java.util.List;
import org.trestle.deploy.history.Event;
import org.trestle.deploy.history.Event.What;
import org.trestle.deploy.history.HistoryFile;

/** Records client events in a history and forwards them to another listener. */
final class Chronicle implements Person.Listener {
    private final HistoryFile history;
    private final List<InetSocketAddress> nodes;
    private final String suffix;
    private final Person.Listener next;

    /** @param suffix appended to the user's name to distinguish several clients of one user */
    Chronicle(HistoryFile history, List<InetSocketAddress> nodes, String suffix, Person.Listener next) {
        this.history = history;
        this.nodes = List.copyOf(nodes);
        this.suffix = suffix;
        this.next = next;
    }

    private void write(Person person, What what, String... words) {
        InetSocketAddress node = person.node();
        write(person, node == null ? Event.NOWHERE : name(node), what, words);
    }

    private void write(Person person, String node, What what, String... words) {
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
    public void connected(Person person, InetSocketAddress node, boolean resumed) {
        write(person, name(node), resumed ? What.RESUMES : What.BINDS, history.micros(person.connectingSince()));
        next.connected(person, node, resumed);
    }

    @Override
    public void disconnected(Person person, InetSocketAddress node, String why) {
        write(person, name(node), What.LOSES, why.replace(' ', '-').replace('\n', '-'));
        next.disconnected(person, node, why);
    }

    @Override
    public void said(Person person, String to, String id) {
        write(person, What.SENDS, name(to), id);
        next.said(person, to, id);
    }

    @Override
    public void acknowledged(Person person, String to, String id) {
        write(person, What.ACKED, name(to), id);
        next.acknowledged(person, to, id);
    }

    @Override
    public void message(Person person, Received message) {
        String from = String.valueOf(message.attribute("from"));
        String id = String.valueOf(message.attribute("id"));
        if (!message.body().isEmpty() && "groupchat".equals(message.attribute("type"))) {
            write(
                    person,
                    message.isDelayed() ? What.READS_UP : What.HEARS,
                    name(from),
                    from.substring(from.indexOf('/') + 1),
                    id,
                    String.valueOf(message.place()));
        } else if (!message.body().isEmpty()) {
            write(person, message.isDelayed() ? What.GETS_LATE : What.GETS, name(from), id);
        }
        next.message(person, message);
    }

    @Override
    public void returned(Person person, String to, String id) {
        write(person, What.RETURNED, name(to), id);
        next.returned(person, to, id);
    }

    @Override
    public void left(Person person, String from) {
        if (from.contains("@conference.")) {
            write(person, What.SEES_LEAVE, name(from), from.substring(from.indexOf('/') + 1));
        }
        next.left(person, from);
    }

    @Override
    public void confirms(Person person) {
        write(person, What.CONFIRMS);
        next.confirms(person);
    }

    @Override
    public void answered(Person person, long askedNanos) {
        write(person, What.ANSWERED, history.micros(askedNanos));
        next.answered(person, askedNanos);
    }
}
