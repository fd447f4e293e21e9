package org.trestle.operations.xmpp;

import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.certificates.TlsIdentityArgumentLoader;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.admin.settings.HostedDomain;
import org.trestle.admin.settings.HostedDomain.NamedPem;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.domains.ComponentArguments;
import org.trestle.feature.domains.DomainArguments;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.shell.ConsoleException;

/** The {@code xmpp domain} and {@code xmpp multi_domain} commands, which manage the cluster's domains. */
public final class DomainCommands {
    private static final OutputFields<HostedDomain> FIELDS =
            OutputFields.of(fields -> fields.with("Domain", "domain", OutputSchema.TEXT, HostedDomain::name)
                    .with("Key file", "keyFile", OutputSchema.TEXT, domain -> file(domain, HostedDomain.Identity::key))
                    .with(
                            "Certificate file",
                            "certificateFile",
                            OutputSchema.TEXT,
                            domain -> file(domain, HostedDomain.Identity::certificate))
                    .with(
                            "Bundle file",
                            "bundleFile",
                            OutputSchema.TEXT,
                            domain -> file(domain, HostedDomain.Identity::bundle)));

    private static final OutputFields<List<HostedDomain>> LIST =
            OutputFields.blocks("domains", FIELDS, "no domains other than the primary one");

    private final Cluster cluster;
    private final CallBridges callBridges;
    private final ClusterWideSettingsStore settings;
    private final TlsIdentityArgumentLoader identities;
    private final XmppAdminOperations xmpp;

    public DomainCommands(
            Cluster cluster,
            CallBridges callBridges,
            ClusterWideSettingsStore settings,
            TlsIdentityArgumentLoader identities,
            XmppAdminOperations xmpp) {
        this.cluster = cluster;
        this.callBridges = callBridges;
        this.settings = settings;
        this.identities = identities;
        this.xmpp = xmpp;
    }

    public static List<CommandDefinition<DomainCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.transaction(
                        "xmpp domain",
                        "<domain-name>",
                        "sets the primary domain of the cluster",
                        DomainCommands::domain),
                CommandDefinition.transaction(
                        "xmpp multi_domain add",
                        "<domain> [<key-file>] [<crt-file>] [<crt-bundle>] [--force]",
                        "adds a domain to the cluster, optionally with its own certificate",
                        DomainCommands::add),
                CommandDefinition.transaction(
                        "xmpp multi_domain del", "<domain>", "stops serving a domain", DomainCommands::del),
                CommandDefinition.readOnly(
                        "xmpp multi_domain list",
                        "",
                        "lists the domains other than the primary one",
                        LIST,
                        DomainCommands::list));
    }

    private Confirmation domain(ConsoleRequest request) throws ConsoleException {
        String domain = DomainArguments.hostName(request.argument(0));
        String former = settings.domain();
        if (domain.equals(former)) {
            return Confirmation.of("the domain is already " + domain);
        }
        ComponentArguments.checkNewDomain(cluster.tables(), callBridges, domain);
        Await.appliedEverywhere(cluster, settings.domain(domain));
        ComponentArguments.strandedWarnings(callBridges, settings).forEach(request::progress);
        return former == null
                ? Confirmation.of("the domain is " + domain)
                : Confirmation.of(
                        "the domain is " + domain + "; it was " + former,
                        "users of " + former + " can no longer log in, and call bridges now connect as <name>."
                                + domain);
    }

    private Confirmation add(ConsoleRequest request) throws ConsoleException, IOException {
        String domain = DomainArguments.hostName(request.argument(0));
        String key = request.argumentOrNull(1);
        TlsIdentityArgumentLoader.LoadedIdentity found = key == null ? null : identities.find(request, 1, domain);
        HostedDomain.Identity identity = found == null ? null : found.packed();
        ComponentArguments.checkNewDomain(cluster.tables(), callBridges, domain);
        boolean served = settings.domainNames().contains(domain);
        if (served && identity == null) {
            return Confirmation.of("the domain " + domain + " is already served; nothing was changed");
        }
        List<String> files = found == null ? List.of() : TlsIdentityArgumentLoader.sources(request, found);
        Await.appliedEverywhere(cluster, settings.add(new HostedDomain(domain, identity)));
        xmpp.watchDomainFiles(domain, files);
        return Confirmation.of(
                "the domain " + domain + (served ? " is already served; it now uses this certificate" : " is served"));
    }

    private Confirmation del(ConsoleRequest request) throws ConsoleException {
        String domain = DomainArguments.canonical(request.argument(0));
        if (domain.equals(settings.domain())) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    domain + " is the primary domain; set another with \"xmpp domain <domain-name>\"");
        }
        if (settings.domains().stream().noneMatch(served -> served.name().equals(domain))) {
            throw new ConsoleException(
                    ErrorCategory.MISSING,
                    "the domain " + domain + " is not served (\"xmpp multi_domain list\" shows the domains)");
        }
        Await.appliedEverywhere(cluster, settings.remove(domain));
        ComponentArguments.strandedWarnings(callBridges, settings).forEach(request::progress);
        xmpp.watchDomainFiles(domain, List.of());
        return Confirmation.of("the domain " + domain + " is no longer served");
    }

    private List<HostedDomain> list(ConsoleRequest request) {
        ReadBarrier.await(cluster, request);
        String primary = settings.domain();
        return settings.domains().stream()
                .filter(domain -> !domain.name().equals(primary))
                .toList();
    }

    /** Returns the name of one of the domain's certificate files, or null if it has none. */
    private static @Nullable String file(
            HostedDomain domain, OutputFields.Getter<HostedDomain.Identity, NamedPem> getter) {
        HostedDomain.Identity identity = domain.identity();
        NamedPem file = identity == null ? null : getter.of(identity);
        return file == null ? null : file.name();
    }
}
