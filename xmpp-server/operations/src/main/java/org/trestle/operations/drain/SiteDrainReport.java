package org.trestle.operations.drain;

import java.util.List;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;

/**
 * The work that still depends on a site.
 *
 * @param suspended whether the site serves despite its drain, because no other site has a node that is up
 * @param calls the live calls on its call bridges
 * @param allocations the TURN allocations on its nodes and edges
 * @param pending its nodes and edges that are up, but have not started to drain, are handing over, or did not answer
 * @param unmoved for each node, the call bridges that its drain has failed to move
 */
record SiteDrainReport(
        String site,
        boolean suspended,
        boolean leads,
        int sessions,
        int components,
        int edgeClients,
        int calls,
        long allocations,
        List<String> pending,
        List<String> unmoved) {
    static final OutputFields<SiteDrainReport> FIELDS =
            OutputFields.of(fields -> fields.with("site", OutputSchema.TEXT, SiteDrainReport::site)
                    .with("suspended", OutputSchema.FLAG, SiteDrainReport::suspended)
                    .with("leader", OutputSchema.FLAG, SiteDrainReport::leads)
                    .with("sessions", OutputSchema.NUMBER, SiteDrainReport::sessions)
                    .with("callBridges", OutputSchema.NUMBER, SiteDrainReport::components)
                    .with("edgeClients", OutputSchema.NUMBER, SiteDrainReport::edgeClients)
                    .with("calls", OutputSchema.NUMBER, SiteDrainReport::calls)
                    .with("allocations", OutputSchema.NUMBER, SiteDrainReport::allocations)
                    .with("pending", OutputSchema.list(OutputSchema.TEXT), SiteDrainReport::pending)
                    .optional(
                            "unmoved",
                            OutputSchema.list(OutputSchema.TEXT),
                            each -> each.unmoved.isEmpty() ? null : each.unmoved)
                    .with("empty", OutputSchema.FLAG, SiteDrainReport::isEmpty)
                    .withText(SiteDrainReport::text));

    boolean isEmpty() {
        return !suspended
                && !leads
                && sessions + components + edgeClients + calls + allocations == 0
                && pending.isEmpty();
    }

    /** Returns a one-line summary of what the drain is waiting for. */
    String summary() {
        return "client sessions: " + sessions + ", call bridge connections: " + components + ", clients of edges: "
                + edgeClients
                + ", hosted calls: " + calls + ", relayed calls: " + allocations
                + (leads ? "; it has the leader" : "")
                + (pending.isEmpty() ? "" : "; waiting for " + String.join(", ", pending))
                + (unmoved.isEmpty() ? "" : "; " + String.join("; ", unmoved));
    }

    private String text() {
        String undo = "\"trestle site undrain " + site + "\"";
        String state = suspended
                ? "serving, because no other site has a node that is up; " + undo + " ends the drain"
                : isEmpty()
                        ? (unmoved.isEmpty()
                                        ? "empty: switch it off now"
                                        : "empty, but not every call bridge has moved: check them")
                                + ", and run " + undo + " after the maintenance"
                        : "draining; " + undo + " ends the drain";
        return "Site: " + site + "\nState: " + state + "\nLeader: " + (leads ? "yes" : "no") + "\nClient sessions: "
                + sessions
                + "\nCall bridge connections: " + components + "\nClients of edges: " + edgeClients + "\nHosted calls: "
                + calls
                + "\nRelayed calls: " + allocations + "\n"
                + (pending.isEmpty() ? "" : "Waiting for: " + TerminalEscaper.of(String.join(", ", pending)) + "\n")
                + (unmoved.isEmpty() ? "" : "Not moved: " + TerminalEscaper.of(String.join("; ", unmoved)) + "\n");
    }
}
