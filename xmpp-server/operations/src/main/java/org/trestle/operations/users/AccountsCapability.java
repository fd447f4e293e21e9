package org.trestle.operations.users;

import static org.trestle.cluster.api.TableKind.CONFIGURATION;
import static org.trestle.cluster.api.TableKind.DURABLE_STATE;

import java.util.List;
import org.trestle.admin.capability.Capability;
import org.trestle.auth.attempts.AttemptLimits;
import org.trestle.operations.xmpp.AccountSections;
import org.trestle.operations.xmpp.AdminCommands;
import org.trestle.operations.xmpp.UserCommands;
import org.trestle.runtime.console.DataLossGuard;

/** Declares the accounts of users and guests, and their logins. */
public final class AccountsCapability {
    public static final Capability<DataLossGuard.OwnerEstimator> DECLARATION = Capability.builder(
                    DataLossGuard.OwnerEstimator.class)
            .commands(
                    "xmpp user",
                    UserCommands::definitions,
                    (node, storedData) -> new UserCommands(
                            node.cluster(),
                            node.accounts(),
                            node.settings(),
                            storedData,
                            Capability.dependentDataOf(node.capabilities())))
            .commands(
                    "xmpp user list",
                    UserSearchCommands::definitions,
                    node -> new UserSearchCommands(node.cluster(), node.accounts()))
            .commands(
                    "xmpp user",
                    UserAccessCommands::definitions,
                    node -> new UserAccessCommands(node.cluster(), node.accounts()))
            .commands(
                    "xmpp user",
                    UserGrantCommands::definitions,
                    node -> new UserGrantCommands(node, node.capabilities()))
            .commands(
                    "xmpp admin",
                    AdminCommands::definitions,
                    node -> new AdminCommands(node.cluster(), node.accounts()))
            .settings(() -> List.of(AccountSections.accounts()))
            .table(".auth", CONFIGURATION)
            .table("users", CONFIGURATION)
            .table(".deleted-names", DURABLE_STATE)
            .table(".dismissals", DURABLE_STATE)
            .table("of-account.other-form", CONFIGURATION)
            .table("of-account.standing", CONFIGURATION)
            .liveTable(
                    "of-account.fast-tokens",
                    "A token that was replaced or revoked after the backup would work again. Clients use their passwords instead.")
            .liveTable(
                    "of-account.replaced-passwords",
                    "The keys of old passwords must not outlast the cluster. Without them, such a login counts as a guess.")
            // Without its row, a restored guest could reach every call.
            .table("of-account.guest-bridge", DURABLE_STATE)
            // Revocations are DURABLE_STATE, like the push registrations and upload slots that they apply to.
            .table("of-account.revocations", DURABLE_STATE)
            .access(
                    AccountAccess::grantsOf,
                    "users",
                    "of-account.standing",
                    "of-account.other-form",
                    "of-account.device-passwords",
                    "of-account.oidc-link",
                    "of-account.ldap-entry",
                    "of-account.uploads",
                    "of-account.guest-bridge",
                    "of-account.guest-request",
                    ".page-sessions")
            .metric("xmpp.guests", "Guest accounts in the cluster.")
            .metric("xmpp.guests.removed", "Guest accounts removed at their expiry time.")
            .metric("xmpp.login.busy", "Logins refused because the queue for password hashing was full.")
            .metric(
                    "xmpp.login.duration",
                    "Time from the start of a successful login or resumption until the client had its session, including the wait for admission.")
            .metric("xmpp.login.forgotten", "Counts of failed logins evicted because their table was full.")
            .metric("xmpp.login.refused", "Logins refused by a rate limit, by `limit`.")
            .limits(() -> List.of(
                    AttemptLimits.FAILED_LOGINS_PER_NETWORK,
                    AttemptLimits.FAILED_LOGINS_PER_PAIR,
                    AttemptLimits.FAILED_LOGINS_PER_ACCOUNT,
                    AttemptLimits.REPEATED_FAILED_LOGINS,
                    AttemptLimits.FAILED_PASSWORD_CHECKS))
            .build();

    private AccountsCapability() {}
}
