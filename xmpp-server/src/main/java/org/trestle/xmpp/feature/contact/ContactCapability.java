package org.trestle.xmpp.feature.contact;

import org.trestle.node.subsystem.Capability;
import org.trestle.node.subsystem.NodeContext;

/** Registers the server's contact addresses (XEP-0157) with the node. */
public final class ContactCapability {
    public static final Capability DECLARATION = Capability.builder()
            .feature(ContactFeature::new)
            .commands(ContactCommands::definitions)
            .build();

    private ContactCapability() {}

    public static void install(NodeContext node) {
        node.hooks().addCommands(ContactCommands.definitions(), new ContactCommands(node.cluster()));
    }
}
