package org.trestle.feature.oidc;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.capability.NodeContext;
import org.trestle.admin.certificates.CaFileOption;
import org.trestle.auth.accounts.IdentityLinkStore;
import org.trestle.auth.accounts.Operator;
import org.trestle.auth.accounts.OperatorAccountStore;
import org.trestle.base.address.IdnConverter;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.prep.CredentialNormalizer;
import org.trestle.cluster.api.Cluster;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.HealthCheckCategory;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.console.ServiceState;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.shell.ConsoleException;

/** The commands that configure the provider, and the doctor's checks of it. */
final class OidcCommands implements Subsystem {
    private static final String FORCE = "--force";

    private final NodeContext node;
    private final Cluster cluster;
    private final OidcSettingsStore store;
    private final IdentityLinkStore links;
    private final GrantStore grants;
    private final OperatorAccountStore operators;
    private final ProviderMonitor providers;
    private final TrialLinks trials;
    private final OidcMaintenance maintenance;

    OidcCommands(
            NodeContext node,
            OperatorAccountStore operators,
            GrantStore grants,
            ProviderMonitor providers,
            TrialLinks trials,
            OidcMaintenance maintenance) {
        this.node = node;
        this.cluster = node.cluster();
        this.store = new OidcSettingsStore(cluster.tables());
        this.links = new IdentityLinkStore(cluster.tables());
        this.grants = grants;
        this.operators = operators;
        this.providers = providers;
        this.trials = trials;
        this.maintenance = maintenance;
    }

    static List<CommandDefinition<OidcCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.transaction(
                        "xmpp oidc set",
                        "[--issuer URL] [--client-id ID] [--secret-file FILE] [--ca-file FILE] [--domain DOMAIN] [--scopes SCOPES] [--parameters QUERY] [--username-claim NAME] [--mail-domains DOMAINS] [--roles-claim NAME] [--user-role ROLE] [--audit-role ROLE] [--admin-role ROLE] [--max-days COUNT] [--new-login SWITCH] [--force]",
                        "lets people sign in at an OpenID Connect provider, or changes these settings; none clears a setting",
                        OidcCommands::set),
                CommandDefinition.change(
                        "xmpp oidc del",
                        "",
                        "ends single sign-on; keeps the accounts and their device passwords",
                        OidcCommands::remove),
                CommandDefinition.readOnly(
                        "xmpp oidc status",
                        "",
                        "shows the settings of the OpenID provider, and checks it from this node",
                        OidcStatus.FIELDS,
                        OidcCommands::status),
                CommandDefinition.change(
                        "xmpp oidc test",
                        "",
                        "issues a link for a trial sign-in, which shows a person's claims, account and role, and changes nothing",
                        OidcCommands::trial));
    }

    @Override
    public String name() {
        return "single sign-on";
    }

    @Override
    public List<ServiceState> services() {
        return store.get() == null ? List.of() : List.of(new ServiceState("single sign-on", providerFailure()));
    }

    private @Nullable String providerFailure() {
        try {
            providers.reload();
            return null;
        } catch (SignInFailure failure) {
            return failure.description();
        }
    }

    @Override
    public void start() {
        maintenance.start();
    }

    @Override
    public void close() {
        maintenance.close();
    }

    @Override
    public List<DiagnosticFinding> findings() {
        return store.get() == null && !store.isUnreadable() ? List.of() : check().findings();
    }

    @Override
    public Set<HealthCheckCategory> diagnosedFunctions() {
        return Set.of();
    }

    private OidcStatus status(ConsoleRequest request) {
        ReadBarrier.await(cluster, request);
        return check();
    }

    private Confirmation trial(ConsoleRequest request) throws ConsoleException {
        ReadBarrier.require(cluster);
        if (store.get() == null) {
            throw notConfigured();
        }
        String link = trials.create();
        List<String> lines = new ArrayList<>(List.of("within " + TrialLinks.LIFETIME.toMinutes()
                + " minutes, open a link whose host is in a registered redirect URI, and sign in:"));
        testedRedirectUris()
                .forEach(uri -> lines.add(uri.substring(0, uri.length() - SignInRoute.CALLBACK.length()) + link));
        return new Confirmation(lines);
    }

    private OidcStatus check() {
        OidcSettings settings = store.get();
        String outage = store.isUnreadable() ? "its stored settings are unreadable" : null;
        boolean clientAccepted = false;
        try {
            clientAccepted = settings != null && providers.reload().acceptsClient(testedRedirectUris());
        } catch (SignInFailure failure) {
            outage = failure.description();
        }
        int suspended = 0;
        int withoutToken = 0;
        int held = 0;
        for (String jid : links.accounts()) {
            Grant grant = grants.find(jid);
            if (node.accounts().status(jid).suspended()) {
                suspended++;
            } else if (settings != null && grant != null && !grant.refresh().isUsable(settings)) {
                withoutToken++;
            } else if (grant != null && grant.held()) {
                held++;
            }
        }
        return new OidcStatus(
                settings,
                redirectUris(),
                outage,
                clientAccepted,
                new OidcStatus.AccountCounts(links.size(), suspended, withoutToken, held),
                hasLocalAdministrator());
    }

    /** Returns the redirect URIs for the origins that this node knows. */
    private List<String> redirectUris() {
        return Stream.of(
                        node.origin().certified(node.primaryDomain()),
                        node.origin().ownCertified(node.primaryDomain()))
                .filter(Objects::nonNull)
                .distinct()
                .map(origin -> origin + SignInRoute.CALLBACK)
                .toList();
    }

    /** Adds the redirect URI of an earlier sign-in, which may name a load balancer. */
    private List<String> testedRedirectUris() {
        Stream<String> used = links.accounts().stream()
                .map(grants::find)
                .filter(grant -> grant != null && !grant.refresh().redirectUri().isEmpty())
                .limit(1)
                .map(grant -> grant.refresh().redirectUri());
        return Stream.concat(used, redirectUris().stream()).distinct().toList();
    }

    private boolean hasLocalAdministrator() {
        return operators.list().stream().anyMatch(operator -> operator.role() == Operator.Role.ADMIN)
                || node.accounts().list().stream()
                        .anyMatch(account -> account.admin()
                                && node.accounts().isAdmin(account.jid())
                                && !links.isLinked(account.jid()));
    }

    private Confirmation set(ConsoleRequest request) throws ConsoleException, IOException {
        ReadBarrier.require(cluster);
        OidcSettings former = store.get();
        OidcSettings settings = merge(former == null ? Map.of() : former.values(), request);
        if (settings.values().containsKey(OidcOption.NEW_LOGIN) && cluster.level() < Cluster.LEVEL_AGREED_CALLS) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "a member runs an earlier release, which cannot read --new-login; upgrade all nodes. Nothing was changed");
        }
        List<String> lines = new ArrayList<>(List.of("people sign in at " + settings.issuer()));
        if (request.has(FORCE)) {
            lines.add("the provider was not checked");
        } else {
            verify(settings, former, lines);
        }
        Await.appliedEverywhere(cluster, store.put(settings));
        lines.add((settings.get(OidcOption.USER_ROLE).isEmpty()
                        ? "everybody who can sign in there"
                        : "everybody with the role " + settings.get(OidcOption.USER_ROLE))
                + " gets an account in " + settings.domain());
        redirectUris().forEach(uri -> lines.add("redirect URI to register at the provider: " + uri));
        return new Confirmation(lines);
    }

    private void verify(OidcSettings settings, @Nullable OidcSettings former, List<String> lines)
            throws ConsoleException {
        String unchanged = "; nothing was changed (--force stores the settings without a check)";
        if (!settings.get(OidcOption.ADMIN_ROLE).isEmpty() && !hasLocalAdministrator()) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "the web console needs a local administrator for when the provider is down; "
                            + OidcStatus.ADD_LOCAL_ADMINISTRATOR + unchanged);
        }
        if (former != null && !former.issuer().equals(settings.issuer()) && links.size() > 0) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "accounts are linked to " + former.issuer()
                            + ", and each would need \"xmpp oidc link\" after a change of the issuer" + unchanged);
        }
        try {
            if (!providers.discover(settings).acceptsClient(testedRedirectUris())) {
                lines.add(
                        "the client secret is not verified: it may be wrong, or the redirect URI may not be registered; sign in on the page /devices to test it");
            }
        } catch (SignInFailure failure) {
            throw new ConsoleException(failure.description() + unchanged, failure);
        }
    }

    /** Applies the options of a request to the stored values. */
    private OidcSettings merge(Map<OidcOption, String> stored, ConsoleRequest request)
            throws ConsoleException, IOException {
        Map<OidcOption, String> values = new HashMap<>(stored);
        for (OidcOption option : OidcOption.values()) {
            String value = request.option(option.flag());
            if (value != null && (value.isBlank() || value.equalsIgnoreCase("none"))) {
                values.remove(option);
            } else if (value != null && !option.isFromFile()) {
                values.put(option, option == OidcOption.ISSUER ? IdnConverter.url(value.strip()) : value.strip());
            }
        }
        String authorities = CaFileOption.read(request, OidcOption.CA_FILE.flag());
        if (authorities != null) {
            values.put(OidcOption.CA_FILE, authorities);
        }
        try {
            values.put(OidcOption.DOMAIN, domain(values.get(OidcOption.DOMAIN)));
            // The stored secret is never sent to another provider, or for another client.
            boolean otherTarget = Stream.of(OidcOption.ISSUER, OidcOption.CLIENT_ID)
                    .anyMatch(option -> !Objects.equals(stored.get(option), values.get(option)));
            String flag = OidcOption.SECRET_FILE.flag();
            if (otherTarget || request.has(flag)) {
                values.put(OidcOption.SECRET_FILE, "not read yet");
                OidcSettings.requireValid(values); // The operator need not type a secret for settings that are refused.
                values.put(OidcOption.SECRET_FILE, request.secret(flag, "client secret", false));
            }
            return new OidcSettings(values);
        } catch (IllegalArgumentException invalid) {
            throw new ConsoleException(invalid.getMessage() + "; nothing was changed", invalid);
        }
    }

    private String domain(@Nullable String given) throws ConsoleException {
        String domain = given == null ? node.primaryDomain() : CredentialNormalizer.domain(given);
        if (domain == null) {
            throw new ConsoleException(ErrorCategory.MISSING, "this server has no domain yet; \"xmpp domain\" sets it");
        }
        if (!node.settings().domainNames().contains(domain)) {
            throw new ConsoleException(
                    ErrorCategory.MISSING,
                    "this server does not serve " + domain + "; \"xmpp multi_domain add " + domain + "\" adds it");
        }
        if (node.accounts().hasExternalSource(domain)) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    domain + " takes its accounts from an LDAP directory; choose another domain with --domain");
        }
        return domain;
    }

    private Confirmation remove(ConsoleRequest request) throws ConsoleException {
        ReadBarrier.require(cluster);
        if (store.get() == null && !store.isUnreadable()) {
            throw notConfigured();
        }
        Await.appliedEverywhere(cluster, store.remove());
        return Confirmation.of(
                "single sign-on is off; accounts that keep their device passwords until \"xmpp oidc unlink\": "
                        + links.size());
    }

    static ConsoleException notConfigured() {
        return new ConsoleException(
                ErrorCategory.MISSING, "no OpenID provider is configured; \"xmpp oidc set\" adds one");
    }
}
