package org.trestle.operations.xmpp;

import org.trestle.admin.capability.Capability;
import org.trestle.admin.certificates.TlsIdentityArgumentLoader;
import org.trestle.cluster.api.Membership;

/** Declares the XMPP service of a node: its streams, sessions and routing. */
public final class XmppCapability {
    public static final Capability<Parts> DECLARATION = Capability.builder(Parts.class)
            .commands(
                    XmppCommands::definitions,
                    (node, parts) -> new XmppCommands(
                            node.cluster(),
                            parts.membership(),
                            node.callBridges(),
                            node.settings(),
                            parts.identities(),
                            parts.xmpp()))
            .install((node, parts) -> node.hooks()
                    .add(new XmppSubsystem(parts.xmpp(), node.hooks().executor(XmppCommands.class))))
            .settings(XmppSections::policies)
            .build();

    private XmppCapability() {}

    public record Parts(XmppAdminOperations xmpp, Membership membership, TlsIdentityArgumentLoader identities) {}
}
