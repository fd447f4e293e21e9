package org.trestle.operations.xmpp;

import java.util.List;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.domains.DomainArguments;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.shell.ConsoleException;

/** The {@code xmpp anonymous} commands, which control anonymous login (XEP-0175) per domain. */
public final class AnonymousLoginCommands {
    private static final OutputFields<List<String>> DOMAINS = OutputFields.lines(
            "domains",
            OutputSchema.TEXT,
            domain -> domain,
            "no domain allows anonymous login; enable it with \"xmpp anonymous enable <domain>\"");

    private final Cluster cluster;
    private final ClusterWideSettingsStore settings;

    public AnonymousLoginCommands(Cluster cluster, ClusterWideSettingsStore settings) {
        this.cluster = cluster;
        this.settings = settings;
    }

    public static List<CommandDefinition<AnonymousLoginCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.transaction(
                        "xmpp anonymous enable",
                        "<domain>",
                        "allows anyone to log in to a domain without an account",
                        AnonymousLoginCommands::enable),
                CommandDefinition.change(
                        "xmpp anonymous disable",
                        "<domain>",
                        "disables anonymous login for a domain; existing sessions stay connected",
                        AnonymousLoginCommands::disable),
                CommandDefinition.readOnly(
                        "xmpp anonymous list",
                        "",
                        "lists the domains that allow anonymous login",
                        DOMAINS,
                        AnonymousLoginCommands::list));
    }

    private Confirmation enable(ConsoleRequest request) throws ConsoleException {
        String domain = DomainArguments.canonical(request.argument(0));
        if (!settings.domainNames().contains(domain)) {
            throw new ConsoleException("the domain " + domain + " is not served; add it with \"xmpp multi_domain add "
                    + domain + "\" first");
        }
        Await.appliedEverywhere(cluster, settings.anonymous(domain, true));
        return Confirmation.of("anonymous login is enabled for " + domain
                + "; anyone can log in without an account, and reaches what \"xmpp reach open " + domain
                + " <address>\" has opened");
    }

    private Confirmation disable(ConsoleRequest request) throws ConsoleException {
        String domain = DomainArguments.canonical(request.argument(0));
        if (!settings.anonymous(domain)) {
            return Confirmation.of("anonymous login is already disabled for " + domain + "; nothing was changed");
        }
        Await.appliedEverywhere(cluster, settings.anonymous(domain, false));
        return Confirmation.of("anonymous login is disabled for " + domain + "; existing sessions stay connected");
    }

    private List<String> list(ConsoleRequest request) {
        ReadBarrier.await(cluster, request);
        return settings.domainNames().stream().filter(settings::anonymous).toList();
    }
}
