package org.trestle.node.federation;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Cluster;
import org.trestle.node.console.Await;
import org.trestle.node.console.Capability;
import org.trestle.node.console.CommandDefinition;
import org.trestle.node.console.ConsoleCommand;
import org.trestle.node.console.DiagnosedFunction;
import org.trestle.node.console.Finding;
import org.trestle.node.console.Finding.Layer;
import org.trestle.node.settings.FederatedDomains;
import org.trestle.node.settings.SharedSettings;
import org.trestle.node.shell.ConsoleException;
import org.trestle.xmpp.federation.FederationControl;
import org.trestle.xmpp.federation.policy.DomainRule;
import org.trestle.xmpp.federation.policy.FederationMode;
import org.trestle.xmpp.federation.policy.FederationPolicy;
import org.trestle.xmpp.federation.policy.FederationStore;

/** Provides the console commands and the doctor's findings for federation. The XMPP server runs the service itself. */
public final class FederationCapability implements Capability {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final int MAX_LINK_FINDINGS = 10;

    private final Cluster cluster;
    private final IntSupplier featureLevel;
    private final SharedSettings settings;
    private final FederationStore store;
    private final FederationStatusCollector survey;
    private final Supplier<@Nullable FederationControl> local;

    /** @param local supplies the service of this node, or null while XMPP is not running */
    public FederationCapability(
            Cluster cluster,
            IntSupplier featureLevel,
            SharedSettings settings,
            Supplier<@Nullable FederationControl> local) {
        this.cluster = cluster;
        this.featureLevel = featureLevel;
        this.settings = settings;
        this.store = new FederationStore(cluster.tables());
        this.survey = new FederationStatusCollector(cluster, local);
        this.local = local;
    }

    @Override
    public String name() {
        return "federation";
    }

    public static List<CommandDefinition<?, ?>> definitions() {
        List<CommandDefinition<?, ?>> all = new ArrayList<>(FederationCommands.definitions());
        all.addAll(LinkCommands.definitions());
        return all;
    }

    @Override
    public List<ConsoleCommand<?>> commands() {
        List<ConsoleCommand<?>> all = new ArrayList<>(CommandDefinition.bind(
                FederationCommands.definitions(), new FederationCommands(cluster, featureLevel, settings, survey)));
        all.addAll(
                CommandDefinition.bind(LinkCommands.definitions(), new LinkCommands(store, settings, survey, local)));
        return all;
    }

    @Override
    public Set<DiagnosedFunction> diagnosedFunctions() {
        return Set.of();
    }

    @Override
    public List<Finding> findings() throws ConsoleException {
        FederationPolicy policy = store.read();
        FederationControl federation = local.get();
        if (!policy.isEnabled() || federation == null) {
            return List.of();
        }
        List<Finding> found = new ArrayList<>();
        FederationStatusCollector.Report report = survey.query();
        report.portFailures()
                .forEach(failure -> found.add(new Finding(
                        Layer.MACHINE,
                        Set.of(),
                        failure,
                        "stop the program that uses the port, or change trestle.listen.server")));
        if (policy.mode() == FederationMode.ALLOW_LIST
                && policy.rules().values().stream().noneMatch(DomainRule::allowed)) {
            found.add(new Finding(
                    Layer.SERVICE,
                    Set.of(),
                    "federation is enabled, but no remote domain is allowed",
                    "run \"xmpp federation allow <domain>\""));
        }
        for (String domain : FederatedDomains.of(cluster.tables(), settings.domainNames())) {
            if (federation.isFederated(domain)) {
                Await.done(federation.checkOwnCertificate(domain), TIMEOUT)
                        .ifPresent(
                                objection -> found.add(
                                        new Finding(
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
                .forEach(link -> found.add(new Finding(
                        Layer.NETWORK,
                        Set.of(),
                        "the link from " + link.local() + " to " + link.remote() + " is down on " + link.node() + ": "
                                + link.problem(),
                        "run \"probe server " + link.remote() + " --from " + link.local() + "\" on that node")));
        return found;
    }
}
