package org.trestle.feature.reachability.admin;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.trestle.admin.dns.DnsResolver;
import org.trestle.feature.reachability.CallJoinPageHostCheck;
import org.trestle.feature.reachability.OutsideCheck;
import org.trestle.feature.reachability.OutsideCheck.Subject;
import org.trestle.feature.reachability.ReachabilityReportStore;
import org.trestle.feature.reachability.ServerCertificateTrustCheck;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.DiagnosticFinding.Layer;
import org.trestle.runtime.console.HealthCheckCategory;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.pki.CertificateChain;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Checks, from this node, the host names under which guests open the web page for joining calls, and the certificate
 * that is presented under each name.
 */
public final class PublicHostnameChecks implements Subsystem {
    /**
     * The timeout for each of the three steps of a check: the TCP connection, the TLS handshake and the HTTP request.
     * Together they must fit into the doctor's timeout.
     */
    private static final Duration STEP_TIMEOUT = Duration.ofMillis(1200);

    private static final Duration TIMEOUT = Duration.ofSeconds(4);
    private static final int MAX_ADDRESSES = 4;

    private final ReachabilityReportStore.Dependencies parts;
    private final DnsResolver resolver;
    private final Executor threads;
    private final ServerCertificateTrustCheck trust = new ServerCertificateTrustCheck(List.of());

    /** @param threads runs blocking work */
    public PublicHostnameChecks(ReachabilityReportStore.Dependencies parts, DnsResolver resolver, Executor threads) {
        this.parts = parts;
        this.resolver = resolver;
        this.threads = threads;
    }

    @Override
    public String name() {
        return "join names";
    }

    @Override
    public Set<HealthCheckCategory> diagnosedFunctions() {
        return Set.of(HealthCheckCategory.LOGINS);
    }

    @Override
    public List<DiagnosticFinding> findings() throws ConsoleException {
        List<CompletableFuture<List<DiagnosticFinding>>> running = parts.joinNames().get().stream()
                .map(name -> CompletableFuture.supplyAsync(() -> joinName(name), threads))
                .toList();
        List<DiagnosticFinding> found = new ArrayList<>();
        X509Certificate own = parts.certificate().get().get(0);
        if (CertificateChain.isRoot(own)) {
            found.add(new DiagnosticFinding(
                    Layer.TRUST,
                    Set.of(),
                    "the certificate of this node is self-signed: browsers show a warning, and clients that verify it "
                            + "refuse to connect",
                    ServerCertificateTrustCheck.REMEDY));
        }
        for (CompletableFuture<List<DiagnosticFinding>> check : running) {
            found.addAll(Await.done(check, TIMEOUT));
        }
        return found;
    }

    private List<DiagnosticFinding> joinName(String joinName) {
        String host = CallJoinPageHostCheck.host(joinName);
        List<InetAddress> addresses;
        try {
            addresses = Stream.of(resolver.addresses(host)).limit(MAX_ADDRESSES).toList();
        } catch (UnknownHostException unknown) {
            // Report only a warning: with split DNS, the name may exist in the public zone although this node cannot
            // resolve it.
            OutsideCheck check = CallJoinPageHostCheck.unresolved(joinName);
            return List.of(new DiagnosticFinding(
                    Layer.NAMES,
                    Set.of(),
                    check.description() + ", according to this node's resolvers",
                    check.remedy()));
        }
        CallJoinPageHostCheck check = new CallJoinPageHostCheck(
                parts.cluster().status().peers().stream()
                        .map(peer -> ReachabilityReportStore.identity(peer.id()))
                        .collect(Collectors.toSet()),
                trust,
                STEP_TIMEOUT);
        List<DiagnosticFinding> found = new ArrayList<>();
        for (InetAddress address : addresses) {
            if (isPublicAddressOfNode(address)) {
                // Accept a node's public address without connecting to it, because many routers do not support NAT
                // hairpinning.
                found.add(DiagnosticFinding.verified(
                        Layer.NAMES,
                        Set.of(),
                        "the join name " + host + " resolves to " + NetUtil.toAddressString(address)
                                + ", the public address of a node"));
                if (isServedDirectly(joinName)) {
                    found.add(finding(
                            trust.check(parts.certificate().get(), host, host, CallJoinPageHostCheck.port(joinName))));
                }
            } else {
                check.at(joinName, address).forEach(result -> found.add(finding(result)));
            }
        }
        return found;
    }

    /** Returns whether the node itself, and not a proxy on its host, listens at the name's port. */
    private boolean isServedDirectly(String joinName) {
        NodeConfig.Listen listen = parts.node().listen();
        int port = CallJoinPageHostCheck.port(joinName);
        return port == listen.shared() || port == listen.web();
    }

    private boolean isPublicAddressOfNode(InetAddress address) {
        String text = NetUtil.toAddressString(address);
        return !parts.config().inside().contains(address)
                && parts.relays().get().stream()
                        .anyMatch(known -> known.relay().host().equals(text));
    }

    private static DiagnosticFinding finding(OutsideCheck check) {
        boolean isName = check.subject() == Subject.JOIN_NAME;
        Layer layer = isName ? Layer.NAMES : Layer.TRUST;
        return switch (check.outcome()) {
            case VERIFIED -> DiagnosticFinding.verified(layer, Set.of(), check.description());
            case FAILED ->
                new DiagnosticFinding(
                        layer,
                        isName ? Set.of(HealthCheckCategory.LOGINS) : Set.of(),
                        check.description(),
                        check.remedy());
            case NOT_VERIFIED ->
                isName
                        ? new DiagnosticFinding(
                                layer,
                                Set.of(),
                                check.description() + "; that is not a known address of this cluster",
                                check.remedy())
                        : DiagnosticFinding.notVerified(layer, Set.of(), check.description(), check.remedy());
        };
    }
}
