package org.trestle.operations.bridges;

import static org.trestle.cluster.api.TableKind.CONFIGURATION;
import static org.trestle.cluster.api.TableKind.DURABLE_STATE;

import java.util.List;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.HostedCalls;
import org.trestle.feature.domains.SecretRotationCommands;
import org.trestle.operations.diagnostics.alarms.BridgeAlarms;
import org.trestle.operations.diagnostics.journal.Journal;
import org.trestle.operations.xmpp.CallBridgeCommands;
import org.trestle.operations.xmpp.XmppSections;
import org.trestle.runtime.console.DiagnosticFinding.Layer;
import org.trestle.runtime.console.HealthCheckCategory;
import org.trestle.xmpp.component.OldSecretExpiry;
import org.trestle.xmpp.endpoint.ComponentTraffic;
import org.trestle.xmpp.policy.SessionBudgets;

/** Declares the call bridges that may connect, with their instances, handovers and pools. */
public final class CallBridgeCapability {
    public static final Capability<Journal> DECLARATION = Capability.builder(Journal.class)
            .commands(
                    "xmpp callbridge",
                    CallBridgeCommands::definitions,
                    node -> new CallBridgeCommands(node.cluster(), node.callBridges(), node.settings()))
            .commands(
                    "xmpp callbridge",
                    () -> SecretRotationCommands.definitions(SecretRotationCommands.Kind.CALL_BRIDGE),
                    node -> new SecretRotationCommands(SecretRotationCommands.Kind.CALL_BRIDGE, node))
            .commands(
                    "xmpp callbridge",
                    BridgeInstanceCommands::definitions,
                    (node, journal) -> new BridgeInstanceCommands(
                            node.cluster(),
                            node.callBridges(),
                            node.timers(),
                            HostedCalls.of(node.hooks().parts()),
                            journal))
            .commands(
                    "xmpp callbridge",
                    BridgePoolCommands::definitions,
                    node -> new BridgePoolCommands(
                            node.cluster(),
                            node.callBridges(),
                            node.timers(),
                            HostedCalls.of(node.hooks().parts())))
            .install(node -> node.hooks().add(new UnfinishedRotationCheck(node)))
            .helpAfter("xmpp multi_domain")
            .settings(() -> List.of(XmppSections.callBridges()))
            .table("callbridges", CONFIGURATION)
            .table("callbridge-grants", CONFIGURATION)
            .table("callbridge-handover", CONFIGURATION)
            .table("callbridge-grace", CONFIGURATION)
            .table("callbridge-pools", CONFIGURATION)
            // These keep each room of a pool on the instance that has its password and bans. A rollback leaves them
            // unchanged, because it does not roll back the instances' storage.
            .table("bridge-calls", DURABLE_STATE)
            .table("bridge-placements", DURABLE_STATE)
            .table("bridge-homes", DURABLE_STATE)
            .liveTable(
                    "callbridge-drains",
                    "A drain is a step of maintenance. Restoring one that has ended would refuse new calls.")
            .liveTable(
                    OldSecretExpiry.TABLE,
                    "A restored cluster must not count the age of its backup as time in which an old secret was unused.")
            .liveTable("bridge-call-ids", "It keeps the guests of a running call on one host.")
            .liveTable("bridge-health", "It judges the present connection of each instance of a pool.")
            .metric("xmpp.components", "Component connections on this node.")
            .metric(
                    ComponentTraffic.STANZAS_METER,
                    "Stanzas over this node's connections of a call bridge or gateway, by `bridge` and `direction`. Its IQs with the server itself do not count.")
            .metric(
                    ComponentTraffic.RETURNED_METER,
                    "Stanzas that this node has returned with an error, by `bridge`, their original `direction`, and `cause`: `not-connected`, `connection-lost`, `queue-full`, `server-stopped` or the error's condition.")
            .metric(
                    ComponentTraffic.IQ_DURATION_METER,
                    "Time from the IQ request of a client on this node, or from a guest's admission request, until the answer of a call bridge or gateway, by `bridge`.")
            .metric(
                    ComponentTraffic.IQS_UNANSWERED_METER,
                    "Such requests that got no answer within 30 s, or 2 s for an admission, by `bridge`.")
            .metric(
                    ComponentTraffic.UNTRACKED_METER,
                    "Messages that a direct bridge may not have read when its connection failed, and that were too many to be returned, by `bridge`.")
            .alarm(
                    BridgeAlarms.BRIDGE_REFUSED,
                    Layer.LOGIN,
                    "A configured call bridge tries to connect and is refused. The alarm ends when it connects, or 1 to 10 minutes after its last attempt, depending on how often it has retried.",
                    HealthCheckCategory.BRIDGES)
            .alarm(
                    BridgeAlarms.COMPONENT_REFUSED,
                    "A component that matches no configured call bridge is refused repeatedly. The alarm ends when that bridge is added, or when the component has missed three attempts, at most 10 minutes after the last.")
            .limits(() -> List.of(SessionBudgets.CALL_PLACEMENTS))
            .build();

    private CallBridgeCapability() {}
}
