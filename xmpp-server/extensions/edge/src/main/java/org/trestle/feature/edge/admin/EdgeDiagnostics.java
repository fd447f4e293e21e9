package org.trestle.feature.edge.admin;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.edge.protocol.AdvertisedEdgeConfig;
import org.trestle.edge.protocol.EdgeStatusReport;
import org.trestle.feature.edge.EdgeStore;
import org.trestle.feature.edge.serve.PublicHostCertificateSelector;
import org.trestle.net.ServerIdentity;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.relay.RelayAddressTracker;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.turn.credentials.CredentialSnapshot;
import org.trestle.turn.probe.AllocationProbe;

/** Collects the evidence for the doctor's findings about the edges. Thread-safe. */
public final class EdgeDiagnostics implements AutoCloseable {
    static final String HOW_TO_VERIFY =
            "join a call from outside the firewall, or run \"probe ticket\" and then the command that it prints on a machine there";
    static final String SET_PUBLIC_ADDRESS =
            "set trestle.edge.public-address on the edge to the address that the NAT maps to it, and restart the edge";

    /**
     * The maximum age of an event at an edge proxy, such as a refused client, that diagnostics still report. A
     * misconfiguration causes a new event with every client, so an older event is assumed to have been fixed.
     */
    private static final Duration RECENT = Duration.ofMinutes(10);

    /**
     * The timeout for collecting the findings about the edge proxies. It is shorter than the timeout of {@code xmpp
     * doctor}, so that one slow probe does not cause all of these findings to be dropped.
     */
    private static final Duration TIMEOUT = Duration.ofMillis(4300);

    private static final Duration DNS_TIMEOUT = Duration.ofMillis(1500);
    private static final int THREADS = 2 * EdgeStore.MAX_EDGES;
    private static final int MAX_QUEUED_TASKS = 512;

    private final Parts parts;
    private final ExecutorService threads = BoundedExecutors.create("edge-doctor", THREADS, MAX_QUEUED_TASKS);

    /**
     * The sources of the information from which the edge proxies are diagnosed.
     *
     * @param innerNames supplies the nodes' internal host names, which other nodes and call bridges use
     */
    public record Parts(
            EdgeAdminOperations control,
            PublicHostCertificateSelector certificates,
            Supplier<CredentialSnapshot> credentials,
            Supplier<List<String>> innerNames,
            Supplier<List<String>> domains,
            RelayAddressTracker.Resolver resolver,
            Supplier<Instant> clock) {}

    public EdgeDiagnostics(Parts parts) {
        this.parts = parts;
    }

    static boolean isRecent(EdgeStatusReport.Activity activity) {
        return activity.ageMillis() < RECENT.toMillis();
    }

    /** Checks the edge proxies and returns the findings. Blocks for a few seconds at most. */
    List<DiagnosticFinding> findings() throws ConsoleException {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        List<EdgeStatusSnapshot> edges = parts.control().survey().edges();
        if (edges.isEmpty()) {
            return List.of();
        }
        List<EdgeStatusSnapshot> serving = edges.stream()
                .filter(edge -> edge.isServing() && edge.link().relaying())
                .toList();
        Map<String, CompletableFuture<AllocationProbe.Result>> probes = new HashMap<>();
        serving.forEach(edge -> probes.put(
                edge.edge().name(),
                BoundedExecutors.supply(threads, () -> parts.control().probeRelay(edge.link()))));
        parts.certificates().reload();
        Map<String, ServerIdentity> published = parts.certificates().byName();
        List<String> innerNames = parts.innerNames().get();
        Map<String, List<InetAddress>> resolved =
                resolve(edges, Stream.concat(innerNames.stream(), published.keySet().stream()), deadline);

        List<DiagnosticFinding> found = new ArrayList<>(EdgeTunnelDiagnostics.of(edges));
        found.addAll(new PublicHostnameDiagnostics(
                        edges,
                        published,
                        innerNames,
                        parts.domains().get(),
                        resolved,
                        parts.clock().get())
                .all());
        for (EdgeStatusSnapshot edge : edges) {
            AdvertisedEdgeConfig profile = edge.link().profile();
            EdgeStatusReport report = edge.report();
            if (profile != null && report != null && edge.isServing()) {
                found.addAll(EdgeTurnRelayDiagnostics.of(
                        edge,
                        profile,
                        report,
                        parts.credentials().get(),
                        await(probes.get(edge.edge().name()), deadline)));
            }
        }
        return found;
    }

    private Map<String, List<InetAddress>> resolve(
            List<EdgeStatusSnapshot> edges, Stream<String> ownNames, long deadline) {
        Set<String> names = ownNames.collect(Collectors.toCollection(LinkedHashSet::new));
        for (EdgeStatusSnapshot edge : edges) {
            AdvertisedEdgeConfig profile = edge.link().profile();
            if (profile != null && !profile.turnName().isEmpty()) {
                names.add(profile.turnName());
            }
        }
        Map<String, CompletableFuture<List<InetAddress>>> lookups = new HashMap<>();
        names.forEach(name -> lookups.put(name, BoundedExecutors.supply(threads, () -> addresses(name))));
        long dnsDeadline = System.nanoTime() + Math.min(DNS_TIMEOUT.toNanos(), deadline - System.nanoTime());
        Map<String, List<InetAddress>> resolved = new HashMap<>();
        lookups.forEach((name, lookup) ->
                resolved.put(name, Objects.requireNonNullElse(await(lookup, dnsDeadline), List.of())));
        return resolved;
    }

    private List<InetAddress> addresses(String name) {
        try {
            return List.of(parts.resolver().addresses(name));
        } catch (UnknownHostException unknown) {
            // A name that does not resolve is not an error, because the internal DNS need not know the public names.
            return List.of();
        }
    }

    /** Returns the result, or null if the task was not started, has failed or has not finished by the deadline. */
    private static <T> @Nullable T await(@Nullable CompletableFuture<T> task, long deadline) {
        try {
            return task == null ? null : Await.done(task, Duration.ofNanos(Math.max(0, deadline - System.nanoTime())));
        } catch (ConsoleException inconclusive) {
            return null;
        }
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
