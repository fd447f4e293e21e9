package org.trestle.node.people;

import org.trestle.node.console.Fields;
import org.trestle.node.console.Schema;
import org.trestle.node.people.Person.Details;
import org.trestle.turn.journal.Printable;

/** The output formats of {@code xmpp sessions} and {@code xmpp refusals}. */
final class PeopleReport {
    private static final Fields<Person> PERSON = Fields.<Person>of()
            .with("jid", Schema.TEXT, Person::jid)
            .with("callBridge", Schema.FLAG, Person::isBridge)
            .with("state", Schema.TEXT, Person::role)
            .with("node", Schema.TEXT, Person::node)
            .optional("address", Schema.TEXT, person -> {
                Details details = person.details();
                return details == null ? null : details.address();
            })
            .optional("tls", Schema.FLAG, person -> {
                Details details = person.details();
                return details == null ? null : details.secured();
            })
            .optional("since", Schema.TEXT, person -> {
                Details details = person.details();
                return details == null ? null : details.since();
            });

    private static final Fields<RefusedLogins> REFUSAL = Fields.<RefusedLogins>of()
            .with("cause", Schema.TEXT, refused -> refused.line().cause().word())
            .with("node", Schema.TEXT, RefusedLogins::node)
            .with("address", Schema.TEXT, refused -> refused.line().address())
            .optional("username", Schema.TEXT, refused -> refused.line().username())
            .with("detail", Schema.TEXT, refused -> refused.line().detail())
            .with("count", Schema.NUMBER, refused -> refused.line().count())
            .with("first", Schema.TEXT, refused -> refused.line().first())
            .with("last", Schema.TEXT, refused -> refused.line().last())
            .optional(
                    "component", Schema.FLAG, refused -> refused.line().cause().component());

    /**
     * The result of {@code xmpp sessions}.
     *
     * @param part the filter; empty to match all
     */
    record Sessions(String part, Heard<Person> heard) {}

    static final Fields<Sessions> SESSIONS = Fields.<Sessions>of()
            .with("total", Schema.NUMBER, sessions -> sessions.heard().total())
            .with("most", Schema.NUMBER, sessions -> People.MOST)
            .with("sessions", Schema.list(PERSON), sessions -> sessions.heard().found())
            .with(
                    "silentNodes",
                    Schema.list(Schema.TEXT),
                    sessions -> sessions.heard().silent())
            .said(PeopleReport::words);

    static final Fields<Heard<RefusedLogins>> REFUSALS = Fields.<Heard<RefusedLogins>>of()
            .with("refusals", Schema.list(REFUSAL), Heard::found)
            .with("silentNodes", Schema.list(Schema.TEXT), Heard::silent)
            .said(PeopleReport::words);

    private PeopleReport() {}

    private static String words(Sessions sessions) {
        Heard<Person> heard = sessions.heard();
        if (heard.total() == 0) {
            String part = sessions.part();
            return "no sessions"
                    + (part.isEmpty() ? "" : " whose JID, address or node matches \"" + Printable.of(part) + "\"")
                    + "\n";
        }
        StringBuilder text = new StringBuilder();
        for (Person person : heard.found()) {
            text.append(Printable.of(person.jid())).append("  ").append(person.node());
            Details details = person.details();
            if (details != null) {
                text.append("  ")
                        .append(details.address())
                        .append(details.secured() ? "  TLS" : "  no TLS")
                        .append("  since ")
                        .append(details.since());
            }
            text.append(state(person)).append('\n');
        }
        long more = heard.total() - heard.found().size();
        if (more > 0) {
            text.append("… and ").append(more).append(" more; give a part of a JID or address to narrow the list\n");
        }
        return text.toString();
    }

    private static String state(Person person) {
        if (person.isBridge()) {
            return "  call bridge, " + person.role().replace('-', ' ');
        }
        return person.role().equals("away") ? "  connection lost, can be resumed" : "";
    }

    private static String words(Heard<RefusedLogins> heard) {
        StringBuilder text = new StringBuilder();
        for (RefusedLogins refused : heard.found()) {
            var line = refused.line();
            text.append(line.last()).append("  ").append(refused.node()).append("  ");
            text.append(line.address()).append("  ");
            text.append(line.username() == null ? "-" : line.username()).append("  ");
            text.append(line.times()).append("  ");
            text.append(line.cause().word()).append(": ").append(line.detail()).append('\n');
        }
        return heard.found().isEmpty() ? "no logins were refused since the nodes started\n" : text.toString();
    }
}
