package org.trestle.feature.reachability.admin;

import org.trestle.admin.capability.Capability;
import org.trestle.feature.reachability.ReachabilityReportStore;

/** Declares the checks of whether the node is reachable from outside its network. */
public final class ReachabilityCapability {
    public static final Capability<Parts> DECLARATION = Capability.builder(Parts.class)
            .commands(
                    "probe",
                    ReachabilityCommands::definitions,
                    (node, parts) -> new ReachabilityCommands(parts.reports(), parts.probes()))
            .install((node, parts) -> node.hooks().add(parts.hostnames()))
            .build();

    private ReachabilityCapability() {}

    public record Parts(
            ReachabilityReportStore reports,
            ReachabilityCommands.Dependencies probes,
            PublicHostnameChecks hostnames) {}
}
