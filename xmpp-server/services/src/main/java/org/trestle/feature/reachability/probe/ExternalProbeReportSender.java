package org.trestle.feature.reachability.probe;

import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.Future;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.reachability.OutsideReport;
import org.trestle.feature.reachability.ProbeTargetsAndCredentials;
import org.trestle.feature.reachability.ProbeTlsConnection;
import org.trestle.runtime.pki.Certificates;

/**
 * Submits the outside probe's report to a node over HTTPS, directly or through an edge. The node must present a certificate whose fingerprint is
 * listed in the {@link ProbeTargetsAndCredentials}. Blocking.
 */
public final class ExternalProbeReportSender {
    /** The path at which a node accepts the report. */
    public static final String PATH = "/api/probe/report";

    private static final Duration TIMEOUT = Duration.ofSeconds(2);
    private static final Pattern ERROR = Pattern.compile("\"error\":\"((?:[^\"\\\\]|\\\\.)*)\"");

    private final ProbeTargetsAndCredentials ticket;
    private final Executor threads;

    /** @param refusal the node's reason for refusing the report; null if it has accepted it */
    public record Reply(@Nullable String refusal) {}

    public ExternalProbeReportSender(ProbeTargetsAndCredentials ticket, Executor threads) {
        this.ticket = ticket;
        this.threads = threads;
    }

    /**
     * Sends the report to all edges, and to all HTTPS ports at all addresses, concurrently. Returns the first reply that accepts the
     * report. If no node accepts it, returns a refusal, or null if no node answers.
     */
    public @Nullable Reply send(OutsideReport report, Set<InetAddress> addresses) {
        String body = "token=" + ticket.token() + "&report=" + report.encode();
        Set<Integer> ports = new TreeSet<>();
        ticket.nodes().forEach(node -> ports.addAll(node.httpsPorts()));
        CompletionService<Optional<Reply>> replies = new ExecutorCompletionService<>(threads);
        List<Future<Optional<Reply>>> attempts = new ArrayList<>();
        for (InetAddress address : addresses) {
            ports.forEach(port -> attempts.add(replies.submit(
                    () -> post(new InetSocketAddress(address, port), NetUtil.toAddressString(address), body))));
        }
        for (ProbeTargetsAndCredentials.EdgeEndpoint edge : ticket.edges()) {
            attempts.add(
                    replies.submit(() -> post(new InetSocketAddress(edge.host(), edge.port()), edge.name(), body)));
        }
        Reply best = null;
        try {
            for (int i = 0; i < attempts.size() && (best == null || best.refusal() != null); i++) {
                best = replies.take().get().orElse(best);
            }
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException internalError) {
            throw new IllegalStateException(internalError);
        }
        return best;
    }

    private Optional<Reply> post(InetSocketAddress target, String serverName, String body) {
        try (ProbeTlsConnection connection = new ProbeTlsConnection(TIMEOUT)) {
            connection.connect(target);
            String presented = Certificates.fingerprint(
                    connection.startTls(serverName, "http/1.1").get(0));
            if (ticket.nodes().stream().noneMatch(node -> node.fingerprint().equals(presented))
                    && ticket.edges().stream()
                            .noneMatch(edge -> edge.fingerprint().equals(presented))) {
                return Optional.empty();
            }
            String response = connection.exchange(
                    "POST " + PATH + " HTTP/1.1\r\nHost: " + NetUtil.toSocketAddressString(serverName, target.getPort())
                            + "\r\nContent-Type: application/x-www-form-urlencoded\r\nContent-Length: " + body.length()
                            + "\r\nConnection: close\r\n\r\n" + body);
            Matcher error = ERROR.matcher(response);
            if (response.startsWith("HTTP/1.1 200 ")) {
                return Optional.of(new Reply(null));
            }
            return error.find() ? Optional.of(new Reply(error.group(1).replace("\\\"", "\""))) : Optional.empty();
        } catch (IOException unreachable) {
            return Optional.empty();
        }
    }
}
