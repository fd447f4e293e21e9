package org.trestle.feature.oidc;

import static org.trestle.cluster.api.TableKind.CONFIGURATION;
import static org.trestle.cluster.api.TableKind.DURABLE_STATE;

import java.util.List;
import java.util.stream.Stream;
import org.trestle.admin.capability.AccessGrant;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;
import org.trestle.admin.capability.NodeHooks;
import org.trestle.admin.capability.StoredSecret;
import org.trestle.admin.web.login.SingleSignOn;
import org.trestle.auth.accounts.IdentityLinkStore;
import org.trestle.auth.accounts.OperatorAccountStore;
import org.trestle.auth.accounts.ReplicatedAccountStore;
import org.trestle.auth.keys.ClusterKey;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.invitation.InvitationCapability;
import org.trestle.xmpp.stream.LoginListener;

/** Registers single sign-on through OpenID Connect with the node. */
public final class OidcCapability {
    public static final Capability<Parts> DECLARATION = Capability.builder(Parts.class)
            .commands("xmpp oidc", OidcCommands::definitions, OidcCapability::providerCommands)
            .commands(
                    "xmpp oidc",
                    LinkedAccountCommands::definitions,
                    (node, parts) -> new LinkedAccountCommands(
                            node.cluster(), parts.accounts, parts.grants, parts.providers, parts.confirmer))
            .install(OidcCapability::install)
            .settings(OidcSections::all)
            .table(OidcSettingsStore.TABLE, CONFIGURATION)
            .table(GrantStore.TABLE, DURABLE_STATE)
            .table(LogoutStore.TABLE, DURABLE_STATE)
            .table("of-account.oidc-link", CONFIGURATION)
            .liveTable(
                    ".oidc-link-guard",
                    "It only serializes concurrent changes. The links to the identity provider are saved.")
            // A rollback must not undo a revocation.
            .table("of-account.device-passwords", DURABLE_STATE)
            .secret(StoredSecret.of(
                    "oidc-client",
                    "replace the client secret at the provider, and run \"xmpp oidc set\"; the refresh tokens are useless without it",
                    OidcSettingsStore.TABLE,
                    GrantStore.TABLE))
            .access(OidcCapability::grantsOf, GrantStore.TABLE)
            .alarmCheckedByDoctor(
                    ProviderMonitor.OIDC_UNAVAILABLE,
                    "A node cannot use the OpenID provider, so single sign-on fails. `about` is the issuer.")
            .alarmCheckedByDoctor(
                    PersonConfirmer.SUSPENSIONS_HELD,
                    "The OpenID provider has refused many people at once, and their suspension needs confirmation.")
            .limits(() -> List.of(SignInRoute.SINGLE_SIGN_ON_REQUESTS, SessionRoute.DEVICE_PASSWORDS))
            .contacts((node, parts) -> Stream.ofNullable(parts.settings.get())
                    .map(provider ->
                            "the identity provider " + provider.issuer() + ", and uses the saved refresh tokens"))
            .build();

    private OidcCapability() {}

    /** What the commands and the routes of single sign-on share. */
    public static final class Parts {
        private final ReplicatedAccountStore accounts;
        private final OperatorAccountStore operators;
        private final ClusterKey clusterKey;
        private final LoginListener journal;
        private final OidcSettingsStore settings;
        private final GrantStore grants;
        private final ProviderMonitor providers;
        private final PersonConfirmer confirmer;

        /**
         * @param operators the accounts that can log in while the provider is down
         * @param clusterKey protects the cookies
         */
        public Parts(
                NodeContext node,
                ReplicatedAccountStore accounts,
                OperatorAccountStore operators,
                ClusterKey clusterKey,
                LoginListener journal) {
            this.accounts = accounts;
            this.operators = operators;
            this.clusterKey = clusterKey;
            this.journal = journal;

            Tables tables = node.cluster().tables();
            settings = new OidcSettingsStore(tables);
            grants = new GrantStore(tables, node.timers());
            providers = new ProviderMonitor(settings, node.timers());
            confirmer = new PersonConfirmer(accounts, new IdentityLinkStore(tables), grants);
        }
    }

    private static List<AccessGrant> grantsOf(NodeContext node, String jid) {
        Grant grant = new GrantStore(node.cluster().tables(), node.timers()).find(jid);
        return grant != null && grant.access() == Access.ADMIN
                ? List.of(new AccessGrant(AccessGrant.Kind.ADMINISTRATOR, jid, "from the OpenID provider", null))
                : List.of();
    }

    private static OidcCommands providerCommands(NodeContext node, Parts parts) {
        return new OidcCommands(
                node,
                parts.operators,
                parts.grants,
                parts.providers,
                new TrialLinks(parts.clusterKey, node.timers()),
                new OidcMaintenance(
                        node.cluster(),
                        node.timers(),
                        node.metrics(),
                        parts.providers,
                        parts.confirmer,
                        parts.accounts.devicePasswordStore()));
    }

    private static void install(NodeContext node, Parts parts) {
        Tables tables = node.cluster().tables();
        LogoutStore logouts = new LogoutStore(tables, node.timers()::now, node.cluster()::level);
        BrowserSessions sessions = new BrowserSessions(tables, parts.accounts, parts.grants, logouts, parts.clusterKey);

        NodeHooks hooks = node.hooks();
        hooks.addRoute(new SignInRoute(
                parts.providers,
                new SignInHandler(
                        tables, parts.accounts, parts.grants, logouts, InvitationCapability.reservedNames(node)),
                sessions,
                parts.clusterKey,
                parts.journal,
                node.timers()));
        hooks.addRoute(new SessionRoute(
                parts.settings, sessions, parts.grants, parts.accounts.devicePasswordStore(), node.timers()));
        hooks.parts().provide(SingleSignOn.class, sessions);
        hooks.addAlarms(parts.providers);
        hooks.addAlarms(parts.confirmer);
        hooks.addSecrets(parts.settings::secrets);
    }
}
