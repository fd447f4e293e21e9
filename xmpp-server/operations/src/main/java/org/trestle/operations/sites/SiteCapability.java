package org.trestle.operations.sites;

import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.SiteRecovery;
import org.trestle.runtime.console.DiagnosticFinding.Layer;

/** Declares the sites of a cluster, and the takeover by one of them. */
public final class SiteCapability {
    public static final Capability<Parts> DECLARATION = Capability.builder(Parts.class)
            .commands(
                    "site, xmpp cluster",
                    SiteCommands::definitions,
                    (node, parts) -> new SiteCommands(
                            parts.analyzer(), parts.recovery(), parts.timeouts(), parts.isStoreComplete()))
            .install(SiteCapability::install)
            .settings(SiteCommands::settings)
            .alarm(
                    SiteAlarms.SITE_NOT_REDUNDANT,
                    Layer.CLUSTER,
                    "The cluster, or all its relays, edges or call bridges, would stop if this site failed.")
            .alarm(SiteAlarms.SITE_LABEL_MISSING, Layer.CLUSTER, "Some nodes have a site label, and others have none.")
            .alarm(
                    SiteAlarms.SITE_NOT_REJOINED,
                    Layer.CLUSTER,
                    "After a takeover or a forced recovery, members of the superseded cluster have not rejoined.")
            .alarm(
                    WitnessAlarms.WITNESS_LOG_FULL,
                    Layer.CLUSTER,
                    "While a site is down, the witness has run out of room for its log. Recent archives are now in only one site.")
            .build();

    private SiteCapability() {}

    /** @param isStoreComplete asks a member whether its copy of the store is complete */
    public record Parts(
            SiteAnalyzer analyzer,
            SiteRecovery recovery,
            TimeoutCheck timeouts,
            Function<NodeId, CompletionStage<Boolean>> isStoreComplete) {}

    private static void install(NodeContext node, Parts parts) {
        node.hooks().addAlarms(new SiteAlarms(parts.analyzer(), parts.recovery()));
        node.hooks().addAlarms(new WitnessAlarms(node.cluster()));
    }
}
