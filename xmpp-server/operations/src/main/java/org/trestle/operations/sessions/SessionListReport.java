package org.trestle.operations.sessions;

import org.trestle.admin.alarm.BacklogOutput;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.operations.sessions.ConnectionInfo.Details;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.xmpp.endpoint.Backlog;

/** The output formats of {@code xmpp sessions} and {@code xmpp refusals}. */
final class SessionListReport {
    private static final OutputFields<ConnectionInfo> CONNECTION =
            OutputFields.of(fields -> fields.with("jid", OutputSchema.TEXT, ConnectionInfo::jid)
                    .with("callBridge", OutputSchema.FLAG, ConnectionInfo::isBridge)
                    .with("state", OutputSchema.TEXT, ConnectionInfo::role)
                    .with("node", OutputSchema.TEXT, ConnectionInfo::node)
                    .optional("address", OutputSchema.TEXT, connection -> {
                        Details details = connection.details();
                        return details == null ? null : details.address();
                    })
                    .optional("tls", OutputSchema.FLAG, connection -> {
                        Details details = connection.details();
                        return details == null ? null : details.secured();
                    })
                    .optional("since", OutputSchema.TEXT, connection -> {
                        Details details = connection.details();
                        return details == null ? null : details.since();
                    })
                    .optional(BacklogOutput.NAME, BacklogOutput.FIELDS, ConnectionInfo::lastingBacklog));

    private static final OutputFields<RefusedLogins> REFUSAL = OutputFields.of(fields -> fields.with(
                    "cause",
                    OutputSchema.TEXT,
                    refused -> refused.line().cause().code())
            .with("node", OutputSchema.TEXT, RefusedLogins::node)
            .with("address", OutputSchema.TEXT, refused -> refused.line().address())
            .optional("username", OutputSchema.TEXT, refused -> refused.line().username())
            .with("detail", OutputSchema.TEXT, refused -> refused.line().detail())
            .with("count", OutputSchema.NUMBER, refused -> refused.line().count())
            .with("first", OutputSchema.TEXT, refused -> refused.line().first())
            .with("last", OutputSchema.TEXT, refused -> refused.line().last())
            .optional(
                    "component",
                    OutputSchema.FLAG,
                    refused -> refused.line().cause().component()));

    /**
     * The result of {@code xmpp sessions}.
     *
     * @param filter the filter; empty to match all
     */
    record Sessions(String filter, SessionPage results) {}

    static final OutputFields<Sessions> SESSIONS = OutputFields.of(fields -> fields.with(
                    "total", OutputSchema.NUMBER, sessions -> sessions.results().total())
            .with("most", OutputSchema.NUMBER, sessions -> SessionQuery.MAX_RESULTS)
            .with(
                    "sessions",
                    OutputSchema.list(CONNECTION),
                    sessions -> sessions.results().found())
            .with(
                    "silentNodes",
                    OutputSchema.list(OutputSchema.TEXT),
                    sessions -> sessions.results().unresponsive())
            .with("offset", OutputSchema.NUMBER, sessions -> sessions.results().offset())
            .optional("next", OutputSchema.TEXT, sessions -> sessions.results().next())
            .withText(SessionListReport::format));

    static final OutputFields<ClusterQueryResult<RefusedLogins>> REFUSALS =
            OutputFields.of(fields -> fields.with("refusals", OutputSchema.list(REFUSAL), ClusterQueryResult::found)
                    .with("silentNodes", OutputSchema.list(OutputSchema.TEXT), ClusterQueryResult::unresponsive)
                    .withText(SessionListReport::format));

    private SessionListReport() {}

    private static String format(Sessions sessions) {
        SessionPage results = sessions.results();
        if (results.total() == 0) {
            String filter = sessions.filter();
            return "no sessions"
                    + (filter.isEmpty()
                            ? ""
                            : " whose JID, address or node matches \"" + TerminalEscaper.of(filter) + "\"")
                    + "\n";
        }
        StringBuilder text = new StringBuilder();
        for (ConnectionInfo connection : results.found()) {
            text.append(TerminalEscaper.of(connection.jid())).append("  ").append(connection.node());
            Details details = connection.details();
            if (details != null) {
                text.append("  ")
                        .append(details.address())
                        .append(details.secured() ? "  TLS" : "  no TLS")
                        .append("  since ")
                        .append(details.since());
            }
            Backlog backlog = connection.lastingBacklog();
            text.append(state(connection))
                    .append(backlog == null ? "" : "  lasting backlog of " + backlog.describe())
                    .append('\n');
        }
        long more = results.remaining();
        if (more > 0) {
            String next = results.next();
            text.append("… and ").append(more).append(" more; give a part of a JID or address to narrow the list");
            text.append(next == null ? "" : ", or continue with --after " + TerminalEscaper.of(next))
                    .append('\n');
        }
        return text.toString();
    }

    private static String state(ConnectionInfo connection) {
        if (connection.isBridge()) {
            return "  call bridge, " + connection.role().replace('-', ' ');
        }
        return connection.role().equals("away") ? "  connection lost, can be resumed" : "";
    }

    private static String format(ClusterQueryResult<RefusedLogins> results) {
        StringBuilder text = new StringBuilder();
        for (RefusedLogins refused : results.found()) {
            var line = refused.line();
            text.append(line.last()).append("  ").append(refused.node()).append("  ");
            text.append(line.address()).append("  ");
            text.append(line.username() == null ? "-" : line.username()).append("  ");
            text.append(line.times()).append("  ");
            text.append(line.cause().code()).append(": ").append(line.detail()).append('\n');
        }
        return results.found().isEmpty() ? "no logins were refused since the nodes started\n" : text.toString();
    }
}
