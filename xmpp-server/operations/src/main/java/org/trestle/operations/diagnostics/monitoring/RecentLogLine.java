package org.trestle.operations.diagnostics.monitoring;

import java.time.Instant;
import java.util.List;
import org.trestle.runtime.logs.LogLine;

/**
 * A line of a node's log.
 *
 * @param level in lower case
 * @param source the simple name of the logger
 */
record RecentLogLine(Instant at, String node, String level, String source, String message) {

    static List<String> row(LogLine line) {
        return List.of(line.at().toString(), line.level(), line.source(), line.message());
    }

    static RecentLogLine of(String node, List<String> row) {
        return new RecentLogLine(Instant.parse(row.get(0)), node, row.get(1), row.get(2), row.get(3));
    }
}
