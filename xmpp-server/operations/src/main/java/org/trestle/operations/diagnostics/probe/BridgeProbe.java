package org.trestle.operations.diagnostics.probe;

import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.dns.DnsResolver;
import org.trestle.admin.dns.SrvTargets;
import org.trestle.admin.dns.SrvTargets.Target;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.auth.callbridge.CallBridge;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.base.address.ComponentAddresses;
import org.trestle.base.address.IdnConverter;
import org.trestle.base.log.RejectedRequestTracker;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.MemberReplies;
import org.trestle.cluster.api.RpcCodec;
import org.trestle.cluster.api.RpcEndpoint;
import org.trestle.cluster.api.RpcMethod;
import org.trestle.feature.domains.ComponentArguments;
import org.trestle.operations.dns.LoopbackCluster;
import org.trestle.operations.sessions.BridgeLoginRecoveryTracker;
import org.trestle.operations.sessions.LoginJournal;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.DiagnosticFinding.Layer;
import org.trestle.runtime.console.HealthCheckCategory;
import org.trestle.runtime.console.ReportedConnections;
import org.trestle.runtime.query.StringRowJsonCodec;
import org.trestle.xmpp.endpoint.ConnectorSessions;

/**
 * Tests from every node the steps by which a call bridge connects. The test does not disconnect the real call bridge.
 * Thread-safe.
 */
public final class BridgeProbe {
    private static final String SERVICE = "_xmpp-component._tcp.";
    private static final RpcMethod<String, List<List<String>>> RPC =
            new RpcMethod<>("probe.callbridge", RpcCodec.TEXT, StringRowJsonCodec.ROWS);
    private static final Duration RECENT = Duration.ofMinutes(10);
    private static final long LEADER_TIMEOUT_MILLIS = 1500;

    private final Parts parts;
    private final RpcEndpoint<String, List<List<String>>> query;
    private final AddressProbe addressProbe;
    private final LongSupplier nanos;

    /**
     * Connects to one node address as a call bridge would, and returns the result of each connection step; see
     * {@link ComponentPortProbe#at}.
     */
    @FunctionalInterface
    interface AddressProbe {
        List<ProbeStep> at(String jid, String domain, String host, InetAddress address, int port);
    }

    /**
     * The dependencies of the probe.
     *
     * @param threads runs blocking work
     */
    public record Parts(
            Cluster cluster,
            ClusterWideSettingsStore settings,
            CallBridges callBridges,
            LoginJournal journal,
            BridgeLoginRecoveryTracker settled,
            DnsResolver resolver,

            int componentPort,
            Executor threads) {}

    public BridgeProbe(Parts parts) {
        this(parts, ComponentPortProbe::at, System::nanoTime);
    }

    BridgeProbe(Parts parts, AddressProbe addressProbe, LongSupplier nanos) {
        this.parts = parts;
        this.addressProbe = addressProbe;
        this.nanos = nanos;
        this.query = new RpcEndpoint<>(parts.cluster(), RPC);
        query.serve(name ->
                here(name).thenApply(steps -> steps.stream().map(ProbeStep::row).toList()));
    }

    CompletionStage<MemberReplies<List<List<String>>>> everywhere(String name) {
        return query.askServers(name);
    }

    /** Returns the name of the call bridge that an operator means. */
    String nameOf(String typed) {
        return ComponentArguments.name(parts.cluster().tables(), typed);
    }

    private CompletionStage<List<ProbeStep>> here(String name) {
        String domain = parts.settings().domain();
        CallBridge bridge = parts.callBridges().find(name);
        if (domain == null || bridge == null) {
            String missing = domain == null ? "the domain" : "the call bridge " + name;
            return CompletableFuture.completedFuture(
                    List.of(ProbeStep.failed("secret", "this node does not know " + missing)));
        }
        String ascii = IdnConverter.host(domain);
        String jid = ComponentAddresses.of(bridge.name(), domain);
        return targets(ascii)
                .thenCompose(places -> probeAddresses(jid, ascii, places))
                .thenCombine(leader(), (steps, leader) -> {
                    steps.add(secret(jid, bridge));
                    steps.add(leader);
                    return steps;
                });
    }

    /**
     * Checks whether the nodes' certificates contain the DNS names that call bridges expect. Returns a failed probe
     * step for each certificate that lacks one.
     */
    CompletionStage<List<ProbeStep>> misnamed() {
        String domain = parts.settings().domain();
        List<CallBridge> known = parts.callBridges().list();
        if (domain == null || known.isEmpty()) {
            return CompletableFuture.completedFuture(List.of());
        }
        String ascii = IdnConverter.host(domain);
        return targets(ascii)
                .thenCompose(places ->
                        probeAddresses(ComponentAddresses.of(known.get(0).name(), domain), ascii, places))
                .thenApply(steps -> steps.stream()
                        .filter(step -> !step.success() && step.name().equals(ProbeStep.CERTIFICATE))
                        .toList());
    }

    /** Returns where a call bridge would connect. One that is given a loopback address expects a certificate for the domain. */
    private CompletionStage<SrvTargets> targets(String domain) {
        List<Target> local = LoopbackCluster.addresses(parts.cluster(), parts.resolver()).stream()
                .map(address -> new Target(domain, parts.componentPort(), List.of(address)))
                .toList();
        return local.isEmpty()
                ? SrvTargets.of(parts.resolver(), SERVICE + domain)
                : CompletableFuture.completedFuture(new SrvTargets(LoopbackCluster.NEEDS_NO_RECORDS, local, true));
    }

    /** Returns whether any call bridge is connected to any node. */
    boolean isAnyConnected() {
        return parts.callBridges().list().stream().anyMatch(this::isConnected);
    }

    /** The packaged bridge counts as a connector, because it uses the same protocol. */
    boolean hasDirectConnection(CallBridge bridge) {
        return ComponentAddresses.all(bridge.name(), parts.settings().domainNames()).stream()
                .flatMap(address -> parts.cluster().directory().attachments(address).stream())
                .anyMatch(connection -> !ConnectorSessions.isConnector(connection));
    }

    private boolean isConnected(CallBridge bridge) {
        return ComponentAddresses.all(bridge.name(), parts.settings().domainNames()).stream()
                .anyMatch(address ->
                        !parts.cluster().directory().attachments(address).isEmpty());
    }

    /**
     * Returns findings that list which call bridges are connected. A disconnected one is reported as not verified,
     * because only a connection proves that a call bridge has the right address and secret.
     */
    List<DiagnosticFinding> connections() {
        List<String> connected = new ArrayList<>();
        List<String> absent = new ArrayList<>();
        parts.callBridges().list().forEach(bridge -> (isConnected(bridge) ? connected : absent).add(bridge.name()));
        Set<HealthCheckCategory> bridges = Set.of(HealthCheckCategory.BRIDGES);
        List<DiagnosticFinding> found = new ArrayList<>();
        if (!connected.isEmpty()) {
            found.add(DiagnosticFinding.verified(Layer.LOGIN, bridges, "connected: " + String.join(", ", connected)));
        }
        if (!absent.isEmpty()) {
            found.add(DiagnosticFinding.notVerified(
                    Layer.LOGIN,
                    connected.isEmpty() ? bridges : Set.of(),
                    (absent.size() == 1 ? "the call bridge " : "the call bridges ") + String.join(", ", absent)
                            + (absent.size() == 1 ? " is" : " are") + " not connected",
                    "start the call bridge; \"probe callbridge " + absent.get(0) + "\" tests its path to the nodes"));
        }
        return found;
    }

    private CompletionStage<List<ProbeStep>> probeAddresses(String jid, String domain, SrvTargets places) {
        List<ProbeStep> steps = new ArrayList<>();
        steps.add(new ProbeStep("srv", !places.all().isEmpty(), places.description()));
        CompletionStage<List<ProbeStep>> all = CompletableFuture.completedFuture(steps);
        for (Target place : places.all()) {
            CompletionStage<List<ProbeStep>> one = place.addresses().isEmpty()
                    ? CompletableFuture.completedFuture(
                            List.of(ProbeStep.failed("address", place.host() + " has no address")))
                    : CompletableFuture.supplyAsync(
                            () -> addressProbe.at(
                                    jid, domain, place.host(), place.addresses().get(0), place.port()),
                            parts.threads());
            all = all.thenCombine(one, (some, more) -> {
                some.addAll(more);
                return some;
            });
        }
        return all;
    }

    /**
     * Returns the probe step for the call bridge's secret. It shows the secret's fingerprint, so that operators can
     * compare the nodes. The step fails if this node recently refused the call bridge, which then probably has a
     * different secret.
     */
    private ProbeStep secret(String jid, CallBridge bridge) {
        String known = "this node knows the secret " + bridge.fingerprint();
        boolean isConnected =
                !new ReportedConnections(parts.cluster()).attachments(jid).isEmpty();
        String refused = isConnected ? null : refused(bridge.name(), jid);
        if (refused != null) {
            return ProbeStep.failed("secret", known + ", and the call bridge was refused here: " + refused);
        }
        return ProbeStep.done("secret", known + (isConnected ? ", with which the call bridge is connected" : ""));
    }

    private @Nullable String refused(String name, String jid) {
        Instant since = parts.journal().now().minus(RECENT);
        String shown = TerminalEscaper.quoted(jid, RejectedRequestTracker.MAX_NAME_LENGTH);
        return parts.journal().refusals().stream()
                .filter(line -> line.cause().component()
                        && shown.equals(line.username())
                        && line.last().isAfter(since)
                        && parts.settled().isUnresolved(line.last(), name, jid))
                .findFirst()
                .map(line -> line.detail())
                .orElse(null);
    }

    private CompletionStage<ProbeStep> leader() {
        long asked = nanos.getAsLong();
        return parts.cluster()
                .tables()
                .barrier()
                .handle((done, lost) -> lost == null)
                // Set the timeout on the future that handle() returns. The read barrier's own future must not time out,
                // because other callers may share it.
                .toCompletableFuture()
                .completeOnTimeout(false, LEADER_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
                .thenApply(there -> there
                        ? ProbeStep.done("leader", "the round trip to the leader took " + millis(asked) + " ms")
                        : ProbeStep.failed("leader", "no leader answers this node; \"xmpp cluster status\" says why"));
    }

    private long millis(long since) {
        return TimeUnit.NANOSECONDS.toMillis(nanos.getAsLong() - since);
    }
}
