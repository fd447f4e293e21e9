package org.trestle.feature.apiv1;

import static org.trestle.cluster.api.TableKind.CONFIGURATION;

import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;

/** Declares the settings of {@code /api/v1}, whose route belongs to the web server. */
public final class ApiV1Capability {
    public static final Capability<NodeContext> DECLARATION = Capability.builder()
            .commands("api", ApiV1Commands::definitions, node -> new ApiV1Commands(node.cluster()))
            .settings(ApiV1Commands::settings)
            .table("older-api", CONFIGURATION)
            .build();

    private ApiV1Capability() {}
}
