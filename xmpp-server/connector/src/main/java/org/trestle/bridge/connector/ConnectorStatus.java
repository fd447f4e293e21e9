package org.trestle.bridge.connector;

import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.function.ToDoubleFunction;
import org.trestle.base.log.LogOutputs;
import org.trestle.bridge.http.PlainHttpEndpoint;
import org.trestle.bridge.link.FailoverLink;
import org.trestle.protocol.connector.ProgramState;
import org.trestle.protocol.json.Json;
import org.trestle.runtime.shell.BuildInfo;

/**
 * The state of the connector, as a health check and as metrics.
 *
 * @param restartPending whether another build than the running one is installed
 * @param reloadFailed whether the last reload was refused, so that the file differs from the running configuration
 */
record ConnectorStatus(List<Stream> streams, boolean restartPending, boolean reloadFailed) {
    private static final String METRICS_TYPE = "text/plain; version=0.0.4; charset=utf-8";

    record Stream(FailoverLink.Status link, ProgramState program) {
        boolean isUnresponsive() {
            return program == ProgramState.UNRESPONSIVE;
        }
    }

    PlainHttpEndpoint.Response respond(String path) {
        return switch (path) {
            case "/health" -> health();
            case "/metrics" -> new PlainHttpEndpoint.Response(HttpResponseStatus.OK, METRICS_TYPE, metrics());
            default ->
                new PlainHttpEndpoint.Response(
                        HttpResponseStatus.NOT_FOUND, "text/plain", "the connector serves /health and /metrics\n");
        };
    }

    private PlainHttpEndpoint.Response health() {
        boolean hangs = streams.stream().anyMatch(Stream::isUnresponsive);
        boolean healthy =
                !hangs && streams.stream().allMatch(each -> each.link.node() != null || each.link.isStandby());
        String body = Json.text(Json.of(
                "status",
                streams.isEmpty() ? "idle" : healthy ? "connected" : hangs ? "unresponsive" : "disconnected",
                "version",
                BuildInfo.CURRENT.version(),
                "restartPending",
                restartPending,
                "reloadFailed",
                reloadFailed,
                "streams",
                streams.stream()
                        .map(each -> Json.of(
                                "peer",
                                each.link.peer(),
                                "node",
                                Objects.toString(each.link.activeNode(), ""),
                                "sendsTo",
                                Objects.toString(each.link.node(), ""),
                                "standby",
                                each.link.isStandby(),
                                "program",
                                each.program.label()))
                        .toList()));
        return new PlainHttpEndpoint.Response(
                healthy ? HttpResponseStatus.OK : HttpResponseStatus.SERVICE_UNAVAILABLE,
                PlainHttpEndpoint.JSON,
                body + "\n");
    }

    private String metrics() {
        return gauge("restart_pending", "1 if another version than the running one is installed.", restartPending)
                + gauge("reload_failed", "1 if the last reload was refused.", reloadFailed)
                + header("log_dropped", "Log lines dropped because the output was blocked or too slow.")
                + "connector_log_dropped " + LogOutputs.droppedLines() + "\n"
                + byPeer("streams", "Local streams.", each -> 1, Double::sum)
                + byPeer(
                        "streams_disconnected",
                        "Local streams that no node serves.",
                        each -> each.link.node() == null && !each.link.isStandby() ? 1 : 0,
                        Double::sum)
                + byPeer(
                        "streams_standby",
                        "Local streams that wait because another instance is active.",
                        each -> each.link.isStandby() ? 1 : 0,
                        Double::sum)
                + byPeer(
                        "streams_unresponsive",
                        "Local streams whose program has stopped answering.",
                        each -> each.isUnresponsive() ? 1 : 0,
                        Double::sum)
                + byPeer(
                        "backlog_bytes",
                        "The size of the unacknowledged stanzas.",
                        each -> each.link.backlogBytes(),
                        Double::sum)
                + byPeer(
                        "backlog_age_seconds",
                        "The age of the oldest unacknowledged stanza.",
                        each -> each.link.backlogAge().toMillis() / 1000.0,
                        Double::max)
                + byPeer(
                        "failovers",
                        "How often the open streams have changed their connection.",
                        each -> each.link.failovers(),
                        Double::sum);
    }

    private static String header(String name, String help) {
        return "# HELP connector_" + name + " " + help + "\n# TYPE connector_" + name + " gauge\n";
    }

    private static String gauge(String name, String help, boolean value) {
        return header(name, help) + "connector_" + name + (value ? " 1\n" : " 0\n");
    }

    /** Returns one series per peer. Several streams can use one account. */
    private String byPeer(String name, String help, ToDoubleFunction<Stream> value, BinaryOperator<Double> merge) {
        Map<String, Double> values = new TreeMap<>();
        streams.forEach(each -> values.merge(each.link.peer(), value.applyAsDouble(each), merge));
        StringBuilder text = new StringBuilder(header(name, help));
        values.forEach(
                (peer, total) -> text.append("connector_" + name + "{peer=" + quote(peer) + "} " + total + "\n"));
        return text.toString();
    }

    private static String quote(String label) {
        return '"' + label.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n") + '"';
    }
}
