package org.trestle.operations.dns;

import org.trestle.admin.capability.Capability;

/** Declares the checks of DNS records, and the configuration of the resolver. */
public final class DnsCapability {
    public static final Capability<DnsCommands.Dependencies> DECLARATION = Capability.builder(
                    DnsCommands.Dependencies.class)
            .commands("dns", DnsCommands::definitions, (node, parts) -> new DnsCommands(parts))
            .build();

    private DnsCapability() {}
}
