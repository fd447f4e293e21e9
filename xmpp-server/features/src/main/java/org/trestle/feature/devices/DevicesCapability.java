package org.trestle.feature.devices;

import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;

/** Registers the commands with which users and operators list the devices of an account and log them out. */
public final class DevicesCapability {
    private DevicesCapability() {}

    public static Capability declaration(AccountDevices.PushDevices pushDevices) {
        return Capability.builder()
                .feature(() -> new DevicesFeature(pushDevices))
                .commands(UserDeviceCommands::definitions)
                .build();
    }

    public static void install(NodeContext node, AccountDevices.PushDevices pushDevices) {
        node.hooks()
                .addCommands(
                        UserDeviceCommands.definitions(),
                        new UserDeviceCommands(node.cluster(), node.accounts(), pushDevices));
    }
}
