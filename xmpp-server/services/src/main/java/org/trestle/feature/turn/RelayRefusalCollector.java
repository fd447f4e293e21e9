package org.trestle.feature.turn;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.log.RejectedRequestSummary;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.RpcCodec;
import org.trestle.cluster.api.RpcEndpoint;
import org.trestle.cluster.api.RpcMethod;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.query.StringRowJsonCodec;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.turn.journal.RelayEventLogger;

/** Collects the refusals and dropped packets of the relays on all nodes, because a client may use any of them. Thread-safe. */
public final class RelayRefusalCollector {
    private static final RpcMethod<RpcCodec.None, List<List<String>>> RPC =
            new RpcMethod<>("turn.refusals", RpcCodec.NONE, StringRowJsonCodec.ROWS);

    /** The overall timeout, which exceeds the timeout for a single node. */
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    /** The code of a dropped packet, which gets no error response. */
    static final int NO_CODE = 0;

    private final RpcEndpoint<RpcCodec.None, List<List<String>>> query;

    /**
     * The refusals of one relay with one cause and one client address.
     *
     * @param line the summary, whose cause is the machine-readable label
     */
    record NodeRefusal(String node, int code, RejectedRequestSummary<String> line) {}

    public RelayRefusalCollector(RelayEventLogger journal, Cluster cluster) {
        this.query = new RpcEndpoint<>(cluster, RPC);
        query.serve(() -> Stream.concat(
                        journal.refusals().stream()
                                .map(line -> row(
                                        line,
                                        RelayEventLogger.label(line.cause()),
                                        line.cause().code().number())),
                        journal.drops().stream()
                                .map(line -> row(line, line.cause().label(), NO_CODE)))
                .toList());
    }

    /** Returns the refusals, most recent first. */
    List<NodeRefusal> all(ConsoleRequest request) throws ConsoleException {
        return Await.done(query.askServers(RpcCodec.None.VALUE), TIMEOUT)
                .byName(name -> request.progress(name + " does not answer: its relay's refusals are not shown"))
                .entrySet()
                .stream()
                .flatMap(node -> node.getValue().stream().map(row -> refusal(node.getKey(), row)))
                .sorted(Comparator.comparing(
                                (NodeRefusal refusal) -> refusal.line().last())
                        .reversed())
                .toList();
    }

    private static List<String> row(RejectedRequestSummary<?> line, String cause, int code) {
        @Nullable String username = line.username();
        return List.of(
                cause,
                Integer.toString(code),
                line.address(),
                username == null ? "" : username,
                line.detail(),
                Long.toString(line.count()),
                line.first().toString(),
                line.last().toString());
    }

    private static NodeRefusal refusal(String node, List<String> row) {
        String username = row.get(3);
        return new NodeRefusal(
                node,
                Integer.parseInt(row.get(1)),
                new RejectedRequestSummary<>(
                        row.get(0),
                        row.get(2),
                        username.isEmpty() ? null : username,
                        row.get(4),
                        Long.parseLong(row.get(5)),
                        Instant.parse(row.get(6)),
                        Instant.parse(row.get(7))));
    }
}
