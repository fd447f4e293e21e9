package org.trestle.operations.xmpp;

import static org.trestle.admin.capability.SettingType.ACCOUNT;
import static org.trestle.admin.capability.SettingType.FLAG;
import static org.trestle.admin.capability.SettingType.SECRET;
import static org.trestle.admin.capability.SettingType.TEXT;
import static org.trestle.admin.capability.SettingType.choice;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.capability.NodeContext;
import org.trestle.admin.capability.SettingType;
import org.trestle.admin.capability.SettingsSection;
import org.trestle.admin.capability.SettingsSection.Draft;
import org.trestle.admin.capability.SettingsSection.Stage;
import org.trestle.admin.capability.SettingsSection.View;
import org.trestle.admin.ssh.SshCommands;
import org.trestle.auth.accounts.Account;
import org.trestle.auth.accounts.ExternalAccountStore;
import org.trestle.auth.accounts.IdentityLink;
import org.trestle.auth.accounts.IdentityLinkStore;
import org.trestle.auth.accounts.Operator;
import org.trestle.auth.accounts.OperatorAccountStore;
import org.trestle.auth.accounts.ReplicatedAccountStore;
import org.trestle.auth.accounts.SecretStrength;
import org.trestle.auth.accounts.SshAccessStore;
import org.trestle.auth.callbridge.Secret;
import org.trestle.auth.scram.KeyDerivation;
import org.trestle.auth.scram.ScramKeys;
import org.trestle.base.prep.CredentialNormalizer;
import org.trestle.cluster.api.Tables;
import org.trestle.protocol.jid.BareJid;
import org.trestle.runtime.shell.ConsoleException;

/** Declares the operator accounts in the settings file, and the XMPP accounts that other settings need. */
public final class AccountSections {

    private static final SettingType PASSWORD = SECRET.parsedBy(CredentialNormalizer::password);

    private record StoredOperator(Operator operator, Tables tables) {
        String name() {
            return operator.name();
        }

        SshAccessStore ssh() {
            return new SshAccessStore(tables);
        }
    }

    private record StoredAccount(String jid, NodeContext node) {
        boolean isFromLdap() {
            return new ExternalAccountStore(node.cluster().tables()).activeLink(jid) != null;
        }

        @Nullable
        String oidcSubject() {
            IdentityLink link = new IdentityLinkStore(node.cluster().tables()).find(jid);
            return link == null ? null : link.subject();
        }

        boolean hasPassword(String password) {
            return matches(keys(), password);
        }

        @Nullable
        ScramKeys keys() {
            return ReplicatedAccountStore.storedKeys(node.cluster().tables(), jid);
        }

        boolean isDisabled() {
            return node.accounts().status(jid).disabled();
        }
    }

    private AccountSections() {}

    private static boolean matches(@Nullable ScramKeys keys, String password) {
        return keys != null && KeyDerivation.matchesNow(keys, password);
    }

    static SettingsSection<?> operators() {
        return SettingsSection.named(
                        "operators",
                        SettingType.of("name", OperatorAccountStore::checked),
                        AccountSections::operatorsOf)
                .storedIn("operators", "operators.ssh")
                .field(
                        "role",
                        choice("admin", "audit", "api").required(),
                        each -> each.operator().role().label())
                .field(
                        "password",
                        PASSWORD.required(),
                        each -> "hashed",
                        (each, password) -> matches(OperatorAccountStore.keys(each.tables(), each.name()), password))
                .field("ssh", FLAG, each -> each.ssh().isGranted(each.name()))
                .field(
                        "ssh-keys",
                        SshCommands.PUBLIC_KEY.list(),
                        each -> each.ssh().keys(each.name()))
                .check(each -> {
                    if (each.gives("ssh-keys") && each.text("ssh").equals("false")) {
                        throw new ConsoleException("ssh-keys needs ssh = true");
                    }
                })
                .check(each -> requireStrongPassword(
                        each, OperatorAccountStore.keys(each.node().cluster().tables(), each.name())))
                .add("user add <> <role>")
                .change("user role <> <role>")
                .change("user passwd <>")
                .toggle("ssh", "user ssh enable <>", "user ssh disable <>")
                .addItems("user key add <> <ssh-keys>")
                .removeItems("user key del <> <ssh-keys>")
                .remove("user del <>")
                .checkRemoval(AccountSections::requireSuccessor)
                .withAccess(access -> access.logins()
                        .revocable("role", "audit")
                        .revocable("ssh", false)
                        .version("password", each -> versionOf(OperatorAccountStore.keys(each.tables(), each.name()))));
    }

    private static @Nullable String versionOf(@Nullable ScramKeys keys) {
        return keys == null || keys.all().isEmpty() ? null : keys.all().get(0).version();
    }

    private static void requireSuccessor(Draft<StoredOperator> removed) throws ConsoleException {
        boolean admin = removed.text("role").equals("admin");
        if (removed.remainingNames().stream()
                .noneMatch(other ->
                        !admin || removed.text("operators", other, "role").equals("admin"))) {
            throw new ConsoleException("this would delete the last operator" + (admin ? " with the role admin" : "")
                    + "; add another to the file, or run \"user del " + removed.name() + "\"");
        }
    }

    private static View<StoredOperator> operatorsOf(NodeContext node) {
        Tables tables = node.cluster().tables();
        return View.of(
                OperatorAccountStore.list(tables).stream()
                        .map(each -> new StoredOperator(each, tables))
                        .toList(),
                StoredOperator::name);
    }

    /** An export has no reference to a password, because that belongs to the user. A new account without one gets a random one. */
    public static SettingsSection<?> accounts() {
        return SettingsSection.named("accounts", SettingType.of("JID", ACCOUNT.parser()), AccountSections::accountsOf)
                .inStage(Stage.ACCOUNTS)
                .storedIn("users", "of-account.oidc-link")
                .field("admin", FLAG, each -> each.node().accounts().hasAdminRole(each.jid()))
                .field("password", PASSWORD, each -> null, StoredAccount::hasPassword)
                .field("ldap", FLAG, StoredAccount::isFromLdap)
                .field("oidc-subject", TEXT, StoredAccount::oidcSubject)
                .fallback(
                        "password",
                        account -> Secret.random(account.node().random()).reveal())
                .fallback(
                        "ldap",
                        account -> Boolean.toString(
                                !account.gives("password") && account.exists("ldap", domainOf(account))))
                .fallback("domain", AccountSections::domainOf)
                .check(AccountSections::checkAccount)
                .add("xmpp ldap sync <domain>")
                .when("ldap", true)
                .add("xmpp user add <>")
                .when("ldap", false)
                .change("xmpp user passwd <>")
                .change("xmpp oidc link <> <oidc-subject>")
                .toggle("admin", "xmpp admin add <>", "xmpp admin del <>")
                .withAccess(access -> access.logins()
                        .grant("admin", false)
                        .version("password", each -> versionOf(each.keys()))
                        .disabledIf(StoredAccount::isDisabled)
                        .mayBeReplacedIf(StoredAccount::isDisabled));
    }

    private static View<StoredAccount> accountsOf(NodeContext node) {
        List<String> served = node.settings().domainNames();
        return new View<>(
                () -> node.accounts().list().stream()
                        .filter(Account::admin)
                        .map(Account::jid)
                        .filter(jid -> served.contains(BareJid.of(jid).domain()))
                        .toList(),
                jid -> node.accounts().isRegistered(jid) ? new StoredAccount(jid, node) : null);
    }

    private static String domainOf(Draft<?> account) {
        return account.name().substring(account.name().indexOf('@') + 1);
    }

    private static void checkAccount(Draft<?> account) throws ConsoleException {
        if (!account.exists("domains", domainOf(account))) {
            throw new ConsoleException("add " + domainOf(account) + " to the section domains, or correct the name");
        }
        if (account.gives("password")
                && (account.text("ldap").equals("true")
                        || !account.text("oidc-subject").isEmpty())) {
            throw new ConsoleException("an account from LDAP or an OpenID provider cannot have a password here");
        }
        if (account.text("admin").equals("true")) {
            NodeContext node = account.node();
            requireStrongPassword(
                    account,
                    node.accounts().hasAdminRole(account.name())
                            ? ReplicatedAccountStore.storedKeys(node.cluster().tables(), account.name())
                            : null);
        }
    }

    /** @param inUse the keys that already open the administration; a file may keep stating their password */
    private static void requireStrongPassword(Draft<?> account, @Nullable ScramKeys inUse) throws ConsoleException {
        for (String password : account.given("password")) {
            String weakness = SecretStrength.refusal(account.name(), password);
            if (weakness != null && !matches(inUse, password)) {
                throw new ConsoleException(weakness);
            }
        }
    }
}
