package org.trestle.feature.turn;

import com.google.common.net.InetAddresses;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.feature.turn.TurnAdminOperations.RelayStatus;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.PageOptions;
import org.trestle.turn.journal.RelayEventLogger.KeyUse;
import org.trestle.turn.journal.RelayUsage;
import org.trestle.turn.relay.AllocationView;
import org.trestle.turn.relay.RelayCounters.Count;
import org.trestle.turn.relay.Transport;

/** The output of {@code turn status}. */
record TurnStatus(
        RelayStatus relaying,
        RelayUsage usage,
        List<RelayRejectionCount> refusals,
        Map<String, KeyUse> keys,
        @Nullable Allocations allocations) {
    /** One page of the allocations, oldest first. */
    record Allocations(List<AllocationView> items, int offset, int total) {
        private static final int PAGE_SIZE = 100;

        static Allocations matching(List<AllocationView> all, String text, int offset) {
            List<AllocationView> found = all.stream()
                    .filter(view -> text.isEmpty()
                            || (view.account() + " " + view.client().client() + view.relayed() + peers(view))
                                    .contains(text))
                    .sorted(Comparator.comparingLong(AllocationView::id))
                    .toList();
            return new Allocations(found.stream().skip(offset).limit(PAGE_SIZE).toList(), offset, found.size());
        }
    }

    /** The maximum number of users in the text output. The JSON output contains all users. */
    private static final int MAX_USERS_SHOWN = 20;

    private static final OutputFields<TurnStatus> NUMBERS = OutputFields.of(fields -> fields.with(
                    "STATUS", "status", OutputSchema.TEXT, now -> now.relaying().message())
            .with("Clients", "clients", OutputSchema.NUMBER, now -> now.usage().clients())
            .with("Relays over UDP", "relaysUdp", OutputSchema.NUMBER, now -> now.over(Transport.UDP, Transport.DTLS))
            .with("Relays over TCP", "relaysTcp", OutputSchema.NUMBER, now -> now.over(Transport.TCP, Transport.TLS))
            .with("Packets to peers", "packetsToPeers", OutputSchema.NUMBER, of(Count.PACKETS_TO_PEER))
            .with("Bytes to peers", "bytesToPeers", OutputSchema.NUMBER, of(Count.BYTES_TO_PEER))
            .with("Packets to clients", "packetsToClients", OutputSchema.NUMBER, of(Count.PACKETS_TO_CLIENT))
            .with("Bytes to clients", "bytesToClients", OutputSchema.NUMBER, of(Count.BYTES_TO_CLIENT))
            .optional(
                    "Stops at",
                    "deadline",
                    OutputSchema.TEXT,
                    now -> now.relaying().deadline()));

    private static final OutputFields<RelayUsage.User> USER =
            OutputFields.of(fields -> fields.with("allocations", OutputSchema.NUMBER, RelayUsage.User::allocations)
                    .with("packetsToPeers", OutputSchema.NUMBER, RelayUsage.User::packetsToPeer)
                    .with("bytesToPeers", OutputSchema.NUMBER, RelayUsage.User::bytesToPeer)
                    .with("packetsToClients", OutputSchema.NUMBER, RelayUsage.User::packetsToClient)
                    .with("bytesToClients", OutputSchema.NUMBER, RelayUsage.User::bytesToClient));

    private static final OutputFields<AllocationView> ALLOCATION = OutputFields.of(fields -> fields.with(
                    "User", "user", OutputSchema.TEXT, AllocationView::account)
            .with("Client", "client", OutputSchema.TEXT, view -> view.client().client())
            .with(
                    "Transport",
                    "transport",
                    OutputSchema.TEXT,
                    view -> view.client().transport())
            .with("Relay address", "relayed", OutputSchema.list(OutputSchema.TEXT), AllocationView::relayed)
            .with("Peers", "peers", OutputSchema.list(OutputSchema.TEXT), TurnStatus::peers)
            .with("Seconds left", "secondsLeft", OutputSchema.NUMBER, AllocationView::secondsLeft)
            .with(
                    "Packets to peers",
                    "packetsToPeers",
                    OutputSchema.NUMBER,
                    view -> view.counts().packetsToPeer())
            .with(
                    "Packets to client",
                    "packetsToClient",
                    OutputSchema.NUMBER,
                    view -> view.counts().packetsToClient())
            .with(
                    "Packets dropped",
                    "packetsDropped",
                    OutputSchema.NUMBER,
                    view -> view.counts().packetsDropped()));

    private static final OutputFields<Allocations> ALLOCATIONS =
            OutputFields.of(fields -> fields.with("items", OutputSchema.list(ALLOCATION), Allocations::items)
                    .with("offset", OutputSchema.NUMBER, Allocations::offset)
                    .with("total", OutputSchema.NUMBER, Allocations::total));

    static final OutputFields<TurnStatus> FIELDS = NUMBERS.with(
                    "users", OutputSchema.map(USER), now -> now.usage().users())
            .with("refused", OutputSchema.map(OutputSchema.NUMBER), TurnStatus::refused)
            .with("keys", OutputSchema.map(OutputSchema.NUMBER), TurnStatus::allocationsByKey)
            .optional("allocations", ALLOCATIONS, TurnStatus::allocations)
            .withText(TurnStatus::text);

    private static List<String> peers(AllocationView view) {
        return view.peers().stream().map(InetAddresses::toAddrString).sorted().toList();
    }

    private static OutputFields.Getter<TurnStatus, Number> of(Count count) {
        return now -> now.usage().count(count);
    }

    private Map<String, Long> refused() {
        Map<String, Long> counts = new LinkedHashMap<>();
        refusals.forEach(refusal -> counts.put(refusal.label(), refusal.count()));
        return counts;
    }

    private Map<String, Long> allocationsByKey() {
        Map<String, Long> counts = new LinkedHashMap<>();
        keys.forEach((label, use) -> counts.put(label, use.allocations()));
        return counts;
    }

    private String text() {
        StringBuilder text = new StringBuilder(NUMBERS.text(this));
        if (!usage.users().isEmpty()) {
            text.append("Users:\n");
            usage.users().entrySet().stream()
                    .limit(MAX_USERS_SHOWN)
                    .forEach(user -> text.append("  ")
                            .append(TerminalEscaper.of(user.getKey()))
                            .append("  ")
                            .append(user.getValue().allocations())
                            .append(" allocations, to peers ")
                            .append(user.getValue().bytesToPeer())
                            .append(" bytes, to clients ")
                            .append(user.getValue().bytesToClient())
                            .append(" bytes\n"));
        }
        if (usage.users().size() > MAX_USERS_SHOWN) {
            text.append("  " + (usage.users().size() - MAX_USERS_SHOWN) + " more; --json lists all users\n");
        }
        if (!keys.isEmpty()) {
            text.append("Allocations by key since the node started:\n");
            keys.forEach((label, use) -> text.append("  ")
                    .append(label)
                    .append("  ")
                    .append(use.allocations())
                    .append(", the last at ")
                    .append(use.last())
                    .append('\n'));
        }
        if (!refusals.isEmpty()) {
            text.append("Refused and dropped since the relay started:\n");
            refusals.forEach(refusal -> text.append("  ")
                    .append(refusal.label())
                    .append("  ")
                    .append(refusal.count())
                    .append('\n'));
        }
        if (allocations != null) {
            text.append("Allocations: " + allocations.total() + "\n");
            allocations.items().forEach(view -> text.append("***\n").append(ALLOCATION.text(view)));
            text.append(PageOptions.continuation(
                    allocations.offset(), allocations.items().size(), allocations.total()));
        }
        return text.toString();
    }

    private int over(Transport one, Transport other) {
        return usage.allocations().getOrDefault(one, 0) + usage.allocations().getOrDefault(other, 0);
    }
}
