package org.trestle.feature.federation.admin;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.federation.FederationAdminOperations;
import org.trestle.feature.federation.policy.DomainRule;
import org.trestle.feature.federation.policy.FederatedDomains;
import org.trestle.feature.federation.policy.FederationMode;
import org.trestle.feature.federation.policy.FederationPolicy;
import org.trestle.feature.federation.policy.FederationStore;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.DiagnosticFinding.Layer;
import org.trestle.runtime.console.HealthCheckCategory;
import org.trestle.runtime.console.ServiceState;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.shell.ConsoleException;

/** Provides the doctor's findings for federation. The XMPP server runs the service itself. */
public final class FederationSubsystem implements Subsystem {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final int MAX_LINK_FINDINGS = 10;

    private final Cluster cluster;
    private final ClusterWideSettingsStore settings;
    private final FederationStore store;
    private final FederationStatusCollector survey;
    private final Supplier<@Nullable FederationAdminOperations> local;

    /** @param local supplies the service of this node, or null while XMPP is not running */
    FederationSubsystem(
            Cluster cluster,
            ClusterWideSettingsStore settings,
            FederationStatusCollector survey,
            Supplier<@Nullable FederationAdminOperations> local) {
        this.cluster = cluster;
        this.settings = settings;
        this.store = new FederationStore(cluster.tables());
        this.survey = survey;
        this.local = local;
    }

    @Override
    public String name() {
        return "federation";
    }

    @Override
    public List<ServiceState> services() {
        FederationAdminOperations federation = local.get();
        return federation == null || !store.read().isEnabled()
                ? List.of()
                : List.of(ServiceState.probe(
                        "federation",
                        () -> Await.done(federation.status(), TIMEOUT).portFailure()));
    }

    @Override
    public Set<HealthCheckCategory> diagnosedFunctions() {
        return Set.of();
    }

    @Override
    public List<DiagnosticFinding> findings() throws ConsoleException {
        FederationPolicy policy = store.read();
        FederationAdminOperations federation = local.get();
        if (!policy.isEnabled() || federation == null) {
            return List.of();
        }
        List<DiagnosticFinding> found = new ArrayList<>();
        FederationStatusCollector.Report report = survey.query();
        report.portFailures()
                .forEach(failure -> found.add(new DiagnosticFinding(
                        Layer.MACHINE,
                        Set.of(),
                        failure,
                        "stop the program that uses the port, or change trestle.listen.server")));
        if (policy.mode() == FederationMode.ALLOW_LIST
                && policy.rules().values().stream().noneMatch(DomainRule::allowed)) {
            found.add(new DiagnosticFinding(
                    Layer.SERVICE,
                    Set.of(),
                    "federation is enabled, but no remote domain is allowed",
                    "run \"xmpp federation allow <domain>\""));
        }
        for (String domain :
                FederatedDomains.of(cluster.tables(), settings.domainNames(), settings.reservedDomains())) {
            if (federation.isFederated(domain)) {
                Await.done(federation.checkOwnCertificate(domain), TIMEOUT)
                        .ifPresent(
                                objection -> found.add(
                                        new DiagnosticFinding(
                                                Layer.CERTIFICATE,
                                                Set.of(),
                                                "other servers may refuse " + domain + ": " + objection,
                                                "install a certificate that covers " + domain
                                                        + " with \"xmpp certs <key> <crt> <bundle>\"; add a private CA with \"xmpp federation ca add <name> <file>\"")));
            }
        }
        // Report failed links only for domains that the operator has listed in a rule. When federation is open to all
        // domains, other failures are often just mistyped addresses.
        report.links().stream()
                .filter(link -> !link.problem().isEmpty()
                        && policy.rules().containsKey(policy.rule(link.remote()).domain()))
                .limit(MAX_LINK_FINDINGS)
                .forEach(link -> found.add(new DiagnosticFinding(
                        Layer.NETWORK,
                        Set.of(),
                        "the link from " + link.local() + " to " + link.remote()
                                + (link.state().equals("up") ? " is slow on " : " is down on ") + link.node() + ": "
                                + link.problem(),
                        link.state().equals("up")
                                ? "ask the operator of " + link.remote()
                                        + " to check that server and its rate limit for other servers"
                                : "run \"probe server " + link.remote() + " --from " + link.local()
                                        + "\" on that node")));
        return found;
    }
}
