package org.trestle.feature.register;

import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;

/** Registers in-band registration (XEP-0077) with the node. */
public final class RegistrationCapability {
    public static final Capability DECLARATION = Capability.builder()
            .feature(RegisterFeature::new)
            .commands(RegistrationCommands::definitions)
            .metric("xmpp.registration.refused", "In-band registrations refused by the rate limit.")
            .build();

    private RegistrationCapability() {}

    public static void install(NodeContext node) {
        node.hooks().addCommands(RegistrationCommands.definitions(), new RegistrationCommands(node.cluster()));
    }
}
