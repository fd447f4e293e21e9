package org.trestle.operations.bridges;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.MemberQuery;
import org.trestle.cluster.api.RpcCodec;
import org.trestle.xmpp.component.ConnectorNote;
import org.trestle.xmpp.lease.ConnectorLeases;
import org.trestle.xmpp.lease.Lease;
import org.trestle.xmpp.pool.PoolReport;

/** Completes the instances of a {@link BridgeStatus} with the connectors and programs that are refused or must wait. */
record InactiveConnectors(ConnectorLeases leases, List<ConnectorNote> notes, Instant now) {
    /** A connector's own previous stream can stay listed as a standby for this long. */
    private static final Duration OWN_STREAM_TIME = Duration.ofSeconds(15);

    /**
     * Returns the notes of all nodes, newest first.
     *
     * @param onSilent receives the name of each node whose notes are missing
     */
    static CompletionStage<List<ConnectorNote>> notesOf(Cluster cluster, Consumer<String> onSilent) {
        return MemberQuery.servers(cluster.members())
                .withoutWaitingForDownMembers()
                .call(cluster.rpc(), ConnectorNote.RPC, RpcCodec.None.VALUE)
                .thenApply(replies -> replies.values(missing -> onSilent.accept(missing.name())).stream()
                        .flatMap(List::stream)
                        .sorted(Comparator.comparing(ConnectorNote::at).reversed())
                        .toList());
    }

    List<BridgeStatus.Instance> addTo(List<BridgeStatus.Instance> known, String address) {
        List<BridgeStatus.Instance> all = new ArrayList<>(known);
        addNamesakes(all, leases.of(address));
        for (Lease lease : leases.poolOf(address).values()) {
            addNamesakes(all, lease);
            lease.standbyInstances()
                    .forEach(each -> merge(
                            all,
                            BridgeStatus.Instance.inactive(
                                    each.name(),
                                    each.host(),
                                    "waiting",
                                    "it gets its lease as soon as its program has connected and reacted")));
        }
        notes.stream().filter(note -> note.address().equals(address)).forEach(note -> add(all, note));
        return all;
    }

    private void addNamesakes(List<BridgeStatus.Instance> all, Lease lease) {
        Lease.Holder holder = lease.holder();
        if (holder != null) {
            lease.namesakes().stream()
                    .filter(each -> !each.equals(holder.instance())
                            || holder.since().plus(OWN_STREAM_TIME).isBefore(now))
                    .forEach(
                            each -> all.add(
                                    BridgeStatus.Instance.inactive(
                                            each.name(),
                                            each.host(),
                                            "waiting",
                                            "a session at " + holder.instance().host()
                                                    + " has this name; unless this connector has just restarted, give it its own trestle.connector.instance")));
        }
    }

    private static void add(List<BridgeStatus.Instance> all, ConnectorNote note) {
        String name = note.instance().isEmpty() ? null : note.instance();
        String reason = note.kind() == ConnectorNote.Kind.DIRECT
                ? "a newer connection with this name gets the stanzas"
                : TerminalEscaper.of(note.reason());
        BridgeStatus.Instance noted =
                BridgeStatus.Instance.inactive(name, note.host(), note.isRefusal() ? "refused" : "waiting", reason);
        merge(all, noted);
        if (note.kind() == ConnectorNote.Kind.CONTESTED) {
            all.replaceAll(each -> each.isSamePeer(noted) ? each.withReason(reason) : each);
        }
    }

    /** An instance that has since been accepted keeps its entry, so a remedy takes effect at once. */
    private static void merge(List<BridgeStatus.Instance> all, BridgeStatus.Instance inactive) {
        all.replaceAll(each -> each.role().equals(PoolReport.State.DISCONNECTED.label())
                        && Objects.equals(each.name(), inactive.name())
                ? inactive.inPool(each.pool())
                : each);
        if (all.stream().noneMatch(inactive::isSamePeer)) {
            all.add(inactive);
        }
    }

    /** Describes the refused connectors that use none of these addresses. */
    List<String> refusedOutside(List<String> addresses) {
        return notes.stream()
                .filter(note -> note.isRefusal() && !addresses.contains(note.address()))
                .map(note -> TerminalEscaper.of(
                        (note.instance().isEmpty() ? "a program" : "the connector " + note.instance()) + " at "
                                + note.host() + " is refused as " + note.address() + ": " + note.reason()))
                .distinct()
                .toList();
    }
}
