package org.trestle.operations.diagnostics.journal;

import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The journal's entries about call bridges and gateways, as all nodes that have answered know them. */
public final class BridgeJournal {
    /** @param type the type of the event, as in the JSON of {@code xmpp cluster journal} */
    public record Line(Instant at, String type, String text) {}

    private final Timeline timeline;
    private final List<String> silent;

    BridgeJournal(List<JournalEntry> entries, List<String> silent) {
        this.timeline = new Timeline(entries);
        this.silent = silent;
    }

    /** Returns the names of the nodes that did not answer. The calls that have ended for their users may be missing. */
    public List<String> silent() {
        return silent;
    }

    /** Returns a bridge's lost connections, the latest first. A loss and the return that has followed it are one entry. */
    public List<BridgeFailoverJournalEntry> failovers(String address) {
        return timeline.moves().reversed().stream()
                .filter(each -> each.jid().equals(address))
                .toList();
    }

    /** Returns a bridge's latest failover that has left it without a connection, or null. */
    public @Nullable BridgeFailoverJournalEntry lastDisconnect(String address) {
        return failovers(address).stream()
                .filter(each -> each.disconnectedAt() != null)
                .findFirst()
                .orElse(null);
    }

    /** Returns a bridge's ended calls, the latest first. */
    public List<EndedCalls> endedCalls(String address) {
        return timeline.endedCalls().reversed().stream()
                .filter(each -> each.bridge().equals(address))
                .toList();
    }

    /** Returns the failovers and ended calls of these addresses in words, the oldest first. */
    public List<Line> lines(List<String> addresses) {
        return timeline.events().stream()
                .filter(event -> event.isAboutBridge() && addresses.contains(event.about()))
                .map(event -> new Line(event.at(), event.type(), JournalReport.describe(event)))
                .toList();
    }
}
