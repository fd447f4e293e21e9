package org.trestle.operations.bridges;

import java.util.List;
import org.trestle.admin.capability.Capability;
import org.trestle.operations.diagnostics.journal.Journal;
import org.trestle.operations.xmpp.CallBridgeCommands;
import org.trestle.operations.xmpp.XmppSections;

/** Declares the call bridges that may connect, with their instances, handovers and pools. */
public final class CallBridgeCapability {
    public static final Capability<Journal> DECLARATION = Capability.builder(Journal.class)
            .commands(
                    CallBridgeCommands::definitions,
                    node -> new CallBridgeCommands(node.cluster(), node.callBridges(), node.settings()))
            .commands(
                    BridgeInstanceCommands::definitions,
                    (node, journal) -> new BridgeInstanceCommands(
                            node.cluster(), node.callBridges(), node.timers(), journal::bridgeFailovers))
            .commands(
                    BridgePoolCommands::definitions,
                    node -> new BridgePoolCommands(node.cluster(), node.callBridges(), node.timers(), node.random()))
            .helpAfter("xmpp multi_domain")
            .settings(() -> List.of(XmppSections.callBridges()))
            .metric("xmpp.components", "Component connections on this node.")
            .build();

    private CallBridgeCapability() {}
}
