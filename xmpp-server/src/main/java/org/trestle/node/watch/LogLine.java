package org.trestle.node.watch;

import java.time.Instant;
import java.util.List;

/**
 * A line of a node's log.
 *
 * @param level in lower case
 * @param source the simple name of the logger
 */
record LogLine(Instant at, String node, String level, String source, String message) {

    List<String> row() {
        return List.of(at.toString(), level, source, message);
    }

    static LogLine of(String node, List<String> row) {
        return new LogLine(Instant.parse(row.get(0)), node, row.get(1), row.get(2), row.get(3));
    }
}
