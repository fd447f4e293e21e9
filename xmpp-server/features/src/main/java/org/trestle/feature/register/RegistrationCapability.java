package org.trestle.feature.register;

import java.util.List;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;

/** Registers in-band registration (XEP-0077) with the node. */
public final class RegistrationCapability {
    public static final Capability DECLARATION = Capability.builder()
            .feature(RegisterFeature::new)
            .commands(RegistrationCommands::definitions)
            .settings(RegistrationCommands::settings)
            .metric("xmpp.registration.refused", "In-band registrations refused by the rate limit.")
            .limits(() -> List.of(RegisterFeature.REGISTRATIONS))
            .build();

    private RegistrationCapability() {}

    public static void install(NodeContext node) {
        node.hooks().addCommands(RegistrationCommands.definitions(), new RegistrationCommands(node.cluster()));
    }
}
