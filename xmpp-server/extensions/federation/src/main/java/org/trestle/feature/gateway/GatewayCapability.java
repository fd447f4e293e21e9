package org.trestle.feature.gateway;

import static org.trestle.cluster.api.TableKind.CONFIGURATION;

import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;
import org.trestle.feature.domains.SecretRotationCommands;

/** Registers the commands and the privileges of gateways with the node. */
public final class GatewayCapability {
    public static final Capability<NodeContext> DECLARATION = Capability.builder()
            .feature(PrivilegeFeature::new)
            .commands(
                    "xmpp component",
                    GatewayCommands::definitions,
                    node -> new GatewayCommands(
                            node.cluster(), node.callBridges().gateways(), node.settings(), node.random()))
            .commands(
                    "xmpp component",
                    () -> SecretRotationCommands.definitions(SecretRotationCommands.Kind.GATEWAY),
                    node -> new SecretRotationCommands(SecretRotationCommands.Kind.GATEWAY, node))
            .settings(GatewayCommands::settings)
            .table("components", CONFIGURATION)
            .build();

    private GatewayCapability() {}
}
