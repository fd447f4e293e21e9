package org.trestle.feature.contact;

import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;

/** Registers the server's contact addresses (XEP-0157) with the node. */
public final class ContactCapability {
    public static final Capability<NodeContext> DECLARATION = Capability.builder()
            .feature(ContactFeature::new)
            .commands("xmpp contact", ContactCommands::definitions, node -> new ContactCommands(node.cluster()))
            .settings(ContactCommands::settings)
            .build();

    private ContactCapability() {}
}
