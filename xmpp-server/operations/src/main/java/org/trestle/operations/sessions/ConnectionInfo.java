package org.trestle.operations.sessions;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.trestle.server.ConnectedPeerInfo;
import org.trestle.xmpp.endpoint.Backlog;

/**
 * A client session or call bridge connection in the cluster.
 *
 * @param jid the full JID of a session, or a call bridge's domain
 * @param node the name of the node that holds the connection
 * @param role {@code session}, {@code away}, {@code active} or {@code stand-by}, see {@link ConnectedPeerInfo.Role}
 * @param details null if that node did not respond
 */
public record ConnectionInfo(
        String jid, String node, String role, @Nullable Details details) {

    /** The details that only the connection's node knows. */
    public record Details(
            String address,
            boolean secured,
            Instant since,
            @Nullable Backlog lastingBacklog) {}

    /** Returns whether this is a call bridge connection. */
    public boolean isBridge() {
        return role.equals(roleName(ConnectedPeerInfo.Role.ACTIVE))
                || role.equals(roleName(ConnectedPeerInfo.Role.STAND_BY));
    }

    @Nullable
    Backlog lastingBacklog() {
        return details == null ? null : details.lastingBacklog();
    }

    static String roleName(ConnectedPeerInfo.Role role) {
        return switch (role) {
            case SESSION -> "session";
            case AWAY -> "away";
            case ACTIVE -> "active";
            case STAND_BY -> "stand-by";
        };
    }

    /**
     * Encodes this connection as a row of strings for an RPC reply. Requires {@code details}, so only the node that
     * holds the connection may call it.
     */
    List<String> row() {
        Details known = Objects.requireNonNull(details);
        List<String> row = new ArrayList<>(List.of(
                jid,
                role,
                known.address(),
                known.secured() ? "tls" : "plain",
                known.since().toString()));
        Backlog backlog = lastingBacklog();
        if (backlog != null) {
            row.addAll(backlog.toFields());
        }
        return row;
    }

    static ConnectionInfo of(String node, ConnectedPeerInfo online) {
        return new ConnectionInfo(
                online.jid(),
                node,
                roleName(online.role()),
                new Details(online.address(), online.secured(), online.since(), online.lastingBacklog()));
    }

    static ConnectionInfo of(String node, List<String> row) {
        return new ConnectionInfo(
                row.get(0),
                node,
                row.get(1),
                new Details(row.get(2), row.get(3).equals("tls"), Instant.parse(row.get(4)), Backlog.ofFields(row, 5)));
    }
}
