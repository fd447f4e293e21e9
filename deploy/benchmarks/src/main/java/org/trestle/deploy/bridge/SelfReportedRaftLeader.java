package org.trestle.deploy.bridge;

import java.io.IOException;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A node that reports itself as the leader.
 *
 * @param directory the node's data directory
 */
record SelfReportedRaftLeader(Path directory, String node, long term) {
    private static final Pattern STATE = Pattern.compile("\"state\"\\s*:\\s*\"LEADER\"");
    private static final Pattern TERM = Pattern.compile("\"term\"\\s*:\\s*(\\d+)");

    /** Queries the node with this data directory. Returns null if it is not the leader or is not running. */
    static @Nullable SelfReportedRaftLeader query(Path directory) {
        String answer;
        try {
            answer = NodeConsoleSocketClient.execute(directory, "cluster", "status", "--json")
                    .text();
        } catch (IOException notThere) {
            return null;
        }
        Matcher term = TERM.matcher(answer);
        if (!STATE.matcher(answer).find() || !term.find()) {
            return null;
        }
        return new SelfReportedRaftLeader(
                directory, String.valueOf(directory.getFileName()), Long.parseLong(term.group(1)));
    }
}
