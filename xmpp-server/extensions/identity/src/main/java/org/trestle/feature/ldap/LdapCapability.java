package org.trestle.feature.ldap;

import static org.trestle.cluster.api.TableKind.CONFIGURATION;
import static org.trestle.cluster.api.TableKind.DURABLE_STATE;

import java.util.concurrent.Executor;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;
import org.trestle.admin.capability.NodeHooks;
import org.trestle.admin.capability.StoredSecret;
import org.trestle.auth.accounts.ExternalPasswordVerifier;
import org.trestle.auth.ldap.LdapSettingsStore;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.groups.SharedRosterSync;
import org.trestle.feature.pubsub.AccountPepDataAccess;

/** Registers accounts from LDAP directories with the node. */
public final class LdapCapability {
    public static final Capability<LdapService> DECLARATION = Capability.builder(LdapService.class)
            .commands(
                    "xmpp ldap",
                    LdapCommands::definitions,
                    (node, ldap) -> new LdapCommands(node.cluster(), ldap, node.settings()::domainNames))
            .install(LdapCapability::install)
            .settings(LdapSections::all)
            .table("ldap-sources", CONFIGURATION)
            .table("of-account.ldap-entry", CONFIGURATION)
            .table("of-account.ldap-profile", DURABLE_STATE)
            .secret(StoredSecret.of(
                    "ldap-passwords",
                    "change the bind password in the directory, and run \"xmpp ldap set\"",
                    "ldap-sources"))
            .metric(
                    "xmpp.ldap.failures",
                    "Logins, synchronizations and checks that could not use any server of an LDAP directory.")
            .alarm(
                    LdapService.LDAP_UNAVAILABLE,
                    "A node cannot use the LDAP directory of a domain, so password logins fail. `about` is the domain.")
            .alarm(
                    LdapService.LDAP_SYNC_INCOMPLETE,
                    "Some accounts, rosters or vCards do not agree with the LDAP directory, or a change needs confirmation. `about` is the domain.")
            .contacts((node, parts) -> new LdapSettingsStore(node.cluster().tables())
                    .list().stream().map(source -> "the LDAP directory of " + source.domain()))
            .build();

    private LdapCapability() {}

    /** @param executor runs the updates of vCards */
    public static LdapService service(NodeContext node, SharedRosterSync rosters, Executor executor) {
        Cluster cluster = node.cluster();
        AccountPepDataAccess profiles = new AccountPepDataAccess(cluster, node.store(), node.timers(), executor);
        return new LdapService(cluster, node.accounts(), profiles::mergeVCard, rosters, node.timers(), node.metrics());
    }

    private static void install(NodeContext node, LdapService ldap) {
        NodeHooks hooks = node.hooks();
        hooks.parts().provide(ExternalPasswordVerifier.class, ldap);
        hooks.addAlarms(ldap);
        hooks.addSecrets(new LdapSettingsStore(node.cluster().tables())::secrets);
    }
}
