package org.trestle.feature.muc.admin;

import java.util.List;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.admin.settings.ReservedDomain;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.text.Plurals;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.domains.ComponentArguments;
import org.trestle.feature.domains.DomainArguments;
import org.trestle.feature.domains.MucServiceDomains;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.shell.ConsoleException;

/** The {@code xmpp muc} commands, which manage the domains of multi-user chat services (XEP-0045). */
public final class MucServiceCommands {
    private static final OutputFields<MucServiceUsage> SERVICE =
            OutputFields.of(fields -> fields.with("domain", OutputSchema.TEXT, MucServiceUsage::domain)
                    .with("rooms", OutputSchema.NUMBER, use -> (long) use.rooms())
                    .with("people", OutputSchema.NUMBER, use -> (long) use.occupants()));

    private static final OutputFields<List<MucServiceUsage>> SERVICES = OutputFields.lines(
            "services",
            SERVICE,
            use -> use.domain() + ": " + Plurals.count(use.rooms(), "room") + ", "
                    + Plurals.count(use.occupants(), "occupant"),
            "no MUC services; add one with \"xmpp muc add <domain>\"");

    private final Cluster cluster;

    private final ClusterWideSettingsStore settings;

    public MucServiceCommands(Cluster cluster, ClusterWideSettingsStore settings) {
        this.cluster = cluster;

        this.settings = settings;
    }

    public static List<CommandDefinition<MucServiceCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.transaction(
                        "xmpp muc add",
                        "<domain>",
                        "adds a multi-user chat (MUC) service; each domain has conference.<domain> by default",
                        MucServiceCommands::add),
                CommandDefinition.transaction(
                        "xmpp muc del",
                        "<domain>",
                        "removes a MUC service; its rooms return if it is added again",
                        MucServiceCommands::del),
                CommandDefinition.readOnly(
                        "xmpp muc list",
                        "",
                        "lists the MUC services with their numbers of rooms and occupants",
                        SERVICES,
                        MucServiceCommands::list));
    }

    private boolean isMucService(String domain) {
        return MucServiceDomains.all(cluster.tables(), settings.domainNames()).contains(domain);
    }

    private Confirmation add(ConsoleRequest request) throws ConsoleException {
        String domain = DomainArguments.canonical(request.argument(0));
        if (settings.domainNames().contains(domain)) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    domain + " is a user domain; a MUC service needs its own domain, such as conference." + domain);
        }
        if (isMucService(domain)) {
            return Confirmation.of(domain + " is already a MUC service; nothing was changed");
        }
        ComponentArguments.checkNotComponentAddress(cluster.tables(), domain);
        Await.appliedEverywhere(cluster, MucServiceDomains.set(cluster.tables(), domain, true));
        return Confirmation.of(domain + " is now a MUC service");
    }

    private Confirmation del(ConsoleRequest request) throws ConsoleException {
        String domain = DomainArguments.canonical(request.argument(0));
        if (!isMucService(domain)) {
            return Confirmation.of(domain + " is not a MUC service; nothing was changed");
        }
        for (ReservedDomain each : settings.reservedDomains()) {
            if (each.use() != ReservedDomain.Use.ACCOUNTS && domain.equals(each.domain())) {
                throw new ConsoleException(
                        ErrorCategory.CONFLICT,
                        each.user() + " uses the MUC service " + domain + "; \"" + each.releaseCommand()
                                + "\" removes it");
            }
        }
        Await.appliedEverywhere(cluster, MucServiceDomains.set(cluster.tables(), domain, false));
        return Confirmation.of(
                domain + " is no longer a MUC service; \"xmpp muc add " + domain + "\" restores it with its rooms");
    }

    private List<MucServiceUsage> list(ConsoleRequest request) {
        ReadBarrier.await(cluster, request);
        return MucServiceUsage.of(cluster.tables(), settings.domainNames());
    }
}
