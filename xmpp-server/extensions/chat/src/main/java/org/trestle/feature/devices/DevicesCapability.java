package org.trestle.feature.devices;

import java.util.List;
import org.trestle.admin.capability.AccessGrant;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;
import org.trestle.protocol.jid.BareJid;

/** Registers the commands with which users and operators list the devices of an account and log them out. */
public final class DevicesCapability {
    private DevicesCapability() {}

    public static Capability<NodeContext> declaration(AccountDevices.PushDevices pushDevices) {
        return Capability.builder()
                .feature(() -> new DevicesFeature(pushDevices))
                .commands(
                        "xmpp user",
                        UserDeviceCommands::definitions,
                        node -> new UserDeviceCommands(node.cluster(), node.accounts(), pushDevices))
                .helpAfter("xmpp user disconnect")
                .access(
                        (node, jid) -> grantsOf(new AccountDevices(node.cluster(), node.accounts(), pushDevices), jid),
                        "of-account.fast-tokens",
                        "of-account.push")
                .build();
    }

    private static List<AccessGrant> grantsOf(AccountDevices devices, String jid) {
        BareJid account = BareJid.of(jid);
        return devices.list(account).stream()
                .map(device -> new AccessGrant(
                        AccessGrant.Kind.DEVICE,
                        device.name(),
                        device.description()
                                + (device.resources().isEmpty() ? "" : ", online")
                                + (device.tokenIssued() == null ? "" : ", FAST token")
                                + (device.push() ? ", push notifications" : ""),
                        () -> devices.logOut(account, List.of(device.name()))))
                .toList();
    }
}
