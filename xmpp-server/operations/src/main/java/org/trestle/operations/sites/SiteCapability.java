package org.trestle.operations.sites;

import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.SiteRecovery;

/** Declares the sites of a cluster, and the takeover by one of them. */
public final class SiteCapability {
    public static final Capability<Parts> DECLARATION = Capability.builder(Parts.class)
            .commands(
                    SiteCommands::definitions,
                    (node, parts) -> new SiteCommands(
                            parts.analyzer(), parts.recovery(), parts.timeouts(), parts.isStoreComplete()))
            .install(SiteCapability::install)
            .settings(SiteCommands::settings)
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
