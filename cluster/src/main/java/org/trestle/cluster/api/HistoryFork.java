package org.trestle.cluster.api;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.base.text.Plurals;

/**
 * Two histories of one cluster, which both have committed changes and cannot be merged. An operator must
 * {@linkplain MachineRecovery#keepHistory keep} one.
 *
 * @param own the history of this node
 */
public record HistoryFork(Cause cause, Branch own, Branch other) {
    /** Tells the operator how to choose. */
    public static final String REMEDY = "decide which history to keep, and run \"xmpp cluster keep-history\" on a node "
            + "that has it; the other nodes then set theirs aside and rejoin";

    /** How the histories came about. */
    public enum Cause {
        RESTORE("machines were restored from snapshots"),
        TAKEOVERS("two sites or recovered nodes have taken over");

        private final String description;

        Cause(String description) {
            this.description = description;
        }
    }

    /**
     * One of the histories.
     *
     * @param nodes the names of the nodes that are known to have it, by their ID in this node's cluster or before it
     * @param entries the number of log entries that only this history has
     * @param time when the last of them was written, or when the site took over; null if it is unknown
     */
    public record Branch(
            Map<NodeId, String> nodes,
            long entries,
            @Nullable Instant time) {
        public Branch {
            nodes = Map.copyOf(nodes);
        }

        public List<String> names() {
            return nodes.values().stream().sorted().toList();
        }
    }

    /** Returns a sentence without its full stop that says what has happened. */
    public String summary() {
        return "the cluster has two histories, because " + cause.description;
    }

    /** Describes one of the two branches. */
    public String describe(Branch branch) {
        String entries = String.join(", ", branch.names())
                + (branch.nodes().size() == 1 ? " has " : " have ")
                + Plurals.count(branch.entries(), "log entry", "log entries");
        Instant time = branch.time() == null ? null : branch.time().truncatedTo(ChronoUnit.SECONDS);
        return cause == Cause.TAKEOVERS
                ? entries + " since the takeover at " + time
                : entries + " that the other history lacks" + (time == null ? "" : ", the last at " + time);
    }

    /** Returns the summary and both branches. */
    public String describe() {
        return summary() + ": " + describe(own) + "; " + describe(other);
    }
}
