package org.trestle.feature.register;

import java.util.List;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;

/** Registers in-band registration (XEP-0077) with the node. */
public final class RegistrationCapability {
    public static final Capability<NodeContext> DECLARATION = Capability.builder()
            .feature(RegisterFeature::new)
            .commands(
                    "xmpp registration",
                    RegistrationCommands::definitions,
                    node -> new RegistrationCommands(node.cluster()))
            .settings(RegistrationCommands::settings)
            .metric("xmpp.registration.refused", "In-band registrations refused by the rate limit.")
            .limits(() -> List.of(RegisterFeature.REGISTRATIONS))
            .build();

    private RegistrationCapability() {}
}
