package org.trestle.operations.xmpp;

import static org.trestle.cluster.api.TableKind.CONFIGURATION;

import java.util.List;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.certificates.TlsIdentityArgumentLoader;

/** Declares the domains that the cluster serves. */
public final class DomainCapability {
    public static final Capability<Parts> DECLARATION = Capability.builder(Parts.class)
            .commands(
                    "xmpp domain, xmpp multi_domain",
                    DomainCommands::definitions,
                    (node, parts) -> new DomainCommands(
                            node.cluster(), node.callBridges(), node.settings(), parts.identities(), parts.xmpp()))
            .settings(() -> List.of(XmppSections.primaryDomain(), XmppSections.domains()))
            .table("domains", CONFIGURATION)
            .build();

    private DomainCapability() {}

    public record Parts(XmppAdminOperations xmpp, TlsIdentityArgumentLoader identities) {}
}
