package org.trestle.feature.oidc;

import static org.trestle.cluster.api.TableKind.CONFIGURATION;
import static org.trestle.cluster.api.TableKind.DURABLE_STATE;

import java.util.List;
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
    public static final Capability DECLARATION = Capability.builder()
            .commands(OidcCommands::definitions)
            .commands(LinkedAccountCommands::definitions)
            .settings(OidcSections::all)
            .table(OidcSettingsStore.TABLE, CONFIGURATION)
            .table(GrantStore.TABLE, DURABLE_STATE)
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
            .build();

    private OidcCapability() {}

    /**
     * What single sign-on needs besides the context.
     *
     * @param operators the accounts that can log in while the provider is down
     * @param clusterKey protects the cookies
     */
    public record Dependencies(
            ReplicatedAccountStore accounts,
            OperatorAccountStore operators,
            ClusterKey clusterKey,
            LoginListener journal) {}

    private static List<AccessGrant> grantsOf(NodeContext node, String jid) {
        Grant grant = new GrantStore(node.cluster().tables(), node.timers()).find(jid);
        return grant != null && grant.access() == Access.ADMIN
                ? List.of(new AccessGrant(AccessGrant.Kind.ADMINISTRATOR, jid, "from the OpenID provider", null))
                : List.of();
    }

    public static void install(NodeContext node, Dependencies uses) {
        Tables tables = node.cluster().tables();
        ReplicatedAccountStore accounts = uses.accounts();
        OidcSettingsStore settings = new OidcSettingsStore(tables);
        GrantStore grants = new GrantStore(tables, node.timers());
        ProviderMonitor providers = new ProviderMonitor(settings, node.timers());
        PersonConfirmer confirmer = new PersonConfirmer(accounts, new IdentityLinkStore(tables), grants);
        BrowserSessions sessions = new BrowserSessions(tables, accounts, grants, uses.clusterKey());
        NodeHooks hooks = node.hooks();
        hooks.add(new OidcCommands(
                node,
                uses.operators(),
                grants,
                providers,
                new TrialLinks(uses.clusterKey(), node.timers()),
                new OidcMaintenance(
                        node.cluster(),
                        node.timers(),
                        node.metrics(),
                        providers,
                        confirmer,
                        accounts.devicePasswordStore())));
        hooks.addCommands(
                LinkedAccountCommands.definitions(),
                new LinkedAccountCommands(node.cluster(), accounts, grants, providers, confirmer));
        hooks.addRoute(new SignInRoute(
                providers,
                new SignInHandler(tables, accounts, grants, InvitationCapability.reservedNames(node)),
                sessions,
                uses.clusterKey(),
                uses.journal(),
                node.timers()));
        hooks.addRoute(new SessionRoute(settings, sessions, grants, accounts.devicePasswordStore(), node.timers()));
        hooks.parts().provide(SingleSignOn.class, sessions);
        hooks.addAlarms(providers);
        hooks.addAlarms(confirmer);
        hooks.addSecrets(settings::secrets);
    }
}
