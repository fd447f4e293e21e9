package org.trestle.operations.sessions;

import java.time.Instant;
import java.util.List;
import org.trestle.base.log.RejectedRequestSummary;

/** Logins that one node has refused for one cause. */
public record RefusedLogins(String node, RejectedRequestSummary<LoginRefusalCause> line) {

    static List<String> row(RejectedRequestSummary<LoginRefusalCause> line) {
        String username = line.username();
        return List.of(
                line.cause().code(),
                line.address(),
                username == null ? "" : username,
                line.detail(),
                Long.toString(line.count()),
                line.first().toString(),
                line.last().toString(),
                Boolean.toString(line.cause().component()));
    }

    static RefusedLogins of(String node, List<String> row) {
        return new RefusedLogins(
                node,
                new RejectedRequestSummary<>(
                        new LoginRefusalCause(row.get(0), Boolean.parseBoolean(row.get(7))),
                        row.get(1),
                        row.get(2).isEmpty() ? null : row.get(2),
                        row.get(3),
                        Long.parseLong(row.get(4)),
                        Instant.parse(row.get(5)),
                        Instant.parse(row.get(6))));
    }
}
