package org.trestle.feature.apiv1;

import java.util.List;
import java.util.Locale;
import org.trestle.admin.capability.SettingType;
import org.trestle.admin.capability.SettingsSection;
import org.trestle.cluster.api.Cluster;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.xmpp.policy.ClusterWideSetting;

/** The commands that configure {@code /api/v1}. */
public final class ApiV1Commands {
    private static final String CISCO = "cisco";
    private static final String UNIFORM = "uniform";

    private static final OutputFields<Boolean> STATUS = OutputFields.of(
            fields -> fields.with("Paging", "paging", OutputSchema.TEXT, cisco -> cisco ? CISCO : UNIFORM)
                    .with("Spaces per page", "spacesPerPage", OutputSchema.NUMBER, ApiV1Operation.LIST_SPACES::pageSize)
                    .with("Calls per page", "callsPerPage", OutputSchema.NUMBER, ApiV1Operation.LIST_CALLS::pageSize));

    private final Cluster cluster;

    public ApiV1Commands(Cluster cluster) {
        this.cluster = cluster;
    }

    public static List<CommandDefinition<ApiV1Commands, ?>> definitions() {
        return List.of(
                CommandDefinition.readOnly(
                        "api status",
                        "",
                        "shows the page sizes of the lists in /api/v1",
                        STATUS,
                        ApiV1Commands::status),
                CommandDefinition.change(
                        "api paging",
                        "<mode>",
                        "sets the page sizes of /api/v1; cisco: those of Cisco Meeting Server; uniform: 50 items",
                        STATUS,
                        ApiV1Commands::paging));
    }

    public static List<SettingsSection<?>> settings() {
        return List.of(SettingsSection.value(
                        "api-paging",
                        SettingType.choice(CISCO, UNIFORM),
                        tables -> ClusterWideSetting.CISCO_PAGE_SIZES.isSet(tables) ? CISCO : UNIFORM)
                .change("api paging <api-paging>"));
    }

    private Boolean status(ConsoleRequest request) {
        ReadBarrier.await(cluster, request);
        return ClusterWideSetting.CISCO_PAGE_SIZES.isSet(cluster.tables());
    }

    private Boolean paging(ConsoleRequest request) throws ConsoleException {
        String mode = request.argument(0).toLowerCase(Locale.ROOT);
        if (!mode.equals(CISCO) && !mode.equals(UNIFORM)) {
            throw new ConsoleException("the mode must be " + CISCO + " or " + UNIFORM + "; nothing was changed");
        }
        Await.appliedEverywhere(
                cluster, ClusterWideSetting.CISCO_PAGE_SIZES.set(cluster.tables(), mode.equals(CISCO) ? true : null));
        return mode.equals(CISCO);
    }
}
