package org.trestle.feature.federation.admin;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.RpcCodec;
import org.trestle.cluster.api.RpcEndpoint;
import org.trestle.cluster.api.RpcMethod;
import org.trestle.feature.federation.FederationAdminOperations;
import org.trestle.feature.federation.FederationStatus;
import org.trestle.feature.federation.connect.ConnectionStepResult;
import org.trestle.feature.federation.link.LinkStatus;
import org.trestle.feature.federation.policy.DomainPair;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.query.StringRowJsonCodec;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.xmpp.endpoint.Backlog;

/** Collects the state of federation from all nodes. */
final class FederationStatusCollector {
    private static final RpcMethod<RpcCodec.None, List<List<String>>> RPC =
            new RpcMethod<>("federation-status", RpcCodec.NONE, StringRowJsonCodec.ROWS);
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final String LINK = "link";
    private static final String REFUSAL = "refusal";
    private static final String PORT = "port";

    /**
     * An inbound stream or an outbound link.
     *
     * @param direction {@code in}, {@code out} or {@code both}
     * @param state {@code up}, {@code idle}, {@code connecting} or {@code down}
     * @param since when the stream was authenticated; like the other properties of the stream, it is empty if there is none
     * @param lastingBacklog null unless the oldest queued stanza has reached {@link Backlog#LASTING_AGE}
     */
    record Link(
            String node,
            String local,
            String remote,
            String direction,
            String state,
            String address,
            String authentication,
            String management,
            String since,
            long sent,
            long received,
            long queued,
            String problem,
            @Nullable Backlog lastingBacklog) {
        static Link of(String node, List<String> row) {
            return new Link(
                    node,
                    row.get(1),
                    row.get(2),
                    row.get(3),
                    row.get(4),
                    row.get(5),
                    row.get(6),
                    row.get(7),
                    row.get(8),
                    Long.parseLong(row.get(9)),
                    Long.parseLong(row.get(10)),
                    Long.parseLong(row.get(11)),
                    row.get(12),
                    Backlog.ofFields(row, 13));
        }
    }

    /** The reason why a node last refused a remote server that claimed the domain {@code remote}. */
    record Refusal(String node, String remote, String reason) {}

    /** The federation status of all nodes that answered. {@code silent} names the nodes that did not answer. */
    record Report(List<Link> links, List<Refusal> refusals, List<String> portFailures, List<String> silent) {}

    private final RpcEndpoint<RpcCodec.None, List<List<String>>> query;

    FederationStatusCollector(Cluster cluster, Supplier<@Nullable FederationAdminOperations> local) {
        this.query = new RpcEndpoint<>(cluster, RPC);
        query.serve(ignored -> {
            FederationAdminOperations federation = local.get();
            return federation == null
                    ? CompletableFuture.completedFuture(List.of())
                    : federation.status().thenApply(FederationStatusCollector::rows);
        });
    }

    private static List<List<String>> rows(FederationStatus status) {
        List<List<String>> rows = new ArrayList<>();
        Map<DomainPair, LinkStatus> links = new LinkedHashMap<>();
        status.links().forEach(link -> links.put(link.pair(), link));
        for (FederationStatus.StreamStatus stream : status.streams()) {
            boolean outbound = stream.initiated() || stream.sent() > 0;
            LinkStatus link = outbound ? links.remove(stream.pair()) : null;
            rows.add(withBacklog(
                    link,
                    LINK,
                    stream.pair().local(),
                    stream.pair().remote(),
                    !outbound ? "in" : stream.received() > 0 ? "both" : "out",
                    "up",
                    stream.address(),
                    stream.mechanism(),
                    stream.management(),
                    stream.since().truncatedTo(ChronoUnit.SECONDS).toString(),
                    Long.toString(stream.sent()),
                    Long.toString(stream.received()),
                    Integer.toString(link == null ? 0 : link.queuedStanzas()),
                    link == null ? "" : link.backlog()));
        }
        for (LinkStatus link : links.values()) {
            ConnectionStepResult failure = link.failure();
            rows.add(withBacklog(
                    link,
                    LINK,
                    link.pair().local(),
                    link.pair().remote(),
                    "out",
                    failure != null ? "down" : link.queuedStanzas() > 0 ? "connecting" : "idle",
                    "",
                    "",
                    "",
                    "",
                    "0",
                    "0",
                    Integer.toString(link.queuedStanzas()),
                    failure == null ? "" : failure.description()));
        }
        status.refusals().forEach((remote, reason) -> rows.add(List.of(REFUSAL, remote, reason)));
        if (status.portFailure() != null) {
            rows.add(List.of(PORT, status.portFailure()));
        }
        return rows;
    }

    private static List<String> withBacklog(@Nullable LinkStatus link, String... fields) {
        List<String> row = new ArrayList<>(List.of(fields));
        if (link != null && link.queued().hasAge(Backlog.LASTING_AGE)) {
            row.addAll(link.queued().toFields());
        }
        return row;
    }

    /** Queries the federation status of all nodes. Blocks for a few seconds if a node does not answer. */
    Report query() throws ConsoleException {

        Report report = new Report(new ArrayList<>(), new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
        Await.done(query.askServers(RpcCodec.None.VALUE), TIMEOUT)
                .byName(report.silent()::add)
                .forEach((node, rows) -> rows.forEach(row -> {
                    switch (row.get(0)) {
                        case LINK -> report.links().add(Link.of(node, row));
                        case REFUSAL -> report.refusals().add(new Refusal(node, row.get(1), row.get(2)));
                        case PORT -> report.portFailures().add(node + " " + row.get(1));
                        default -> {
                            // Ignore unknown row types, which a later release may send.
                        }
                    }
                }));
        report.links()
                .sort(Comparator.comparing(Link::remote)
                        .thenComparing(Link::local)
                        .thenComparing(Link::direction));
        return report;
    }
}
