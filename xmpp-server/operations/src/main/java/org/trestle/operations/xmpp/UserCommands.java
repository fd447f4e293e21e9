package org.trestle.operations.xmpp;

import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.admin.backup.DependentData;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.auth.accounts.Account;
import org.trestle.auth.accounts.AccountException;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.accounts.ImportPreview;
import org.trestle.auth.accounts.ImportReport;
import org.trestle.auth.accounts.OperatorAccountStore;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.prep.CredentialNormalizer;
import org.trestle.cluster.api.Cluster;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.ChangeScope;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.DataLoss;
import org.trestle.runtime.console.DataLossGuard;
import org.trestle.runtime.console.ProgressReporter;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.xmpp.session.Sessions;

/** The {@code xmpp user} commands, which manage the cluster's user accounts. */
public final class UserCommands {
    private static final Logger log = LoggerFactory.getLogger(UserCommands.class);
    private static final String PASSWORD_FILE = "--password-file";
    private static final String ADMIN = "--admin";
    private static final String DRY_RUN = "--dry-run";

    private final Cluster cluster;
    private final Accounts accounts;
    private final ClusterWideSettingsStore settings;
    private final DataLossGuard.OwnerEstimator store;
    private final List<DependentData> dependents;

    public UserCommands(
            Cluster cluster,
            Accounts accounts,
            ClusterWideSettingsStore settings,
            DataLossGuard.OwnerEstimator store,
            List<DependentData> dependents) {
        this.dependents = dependents;
        this.store = store;
        this.cluster = cluster;
        this.accounts = accounts;
        this.settings = settings;
    }

    public static List<CommandDefinition<UserCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.needing(
                        PASSWORD_FILE,
                        CommandDefinition.change(
                                "xmpp user add",
                                "<jid> [--password-file FILE] [--admin]",
                                "adds a user; prompts for the password if no file is given",
                                UserCommands::add)),
                CommandDefinition.needing(
                        PASSWORD_FILE,
                        CommandDefinition.change(
                                "xmpp user passwd",
                                "<jid> [--password-file FILE] [--keep-sessions]",
                                "changes a user's password, and logs out the user's devices unless --keep-sessions is given",
                                UserCommands::passwd)),
                CommandDefinition.change(
                        "xmpp user del", "<jid>", "removes a user and ends the user's sessions", UserCommands::del),
                CommandDefinition.changing(
                        ChangeScope.tables(Sessions.ACCOUNTS),
                        CommandDefinition.change(
                                "xmpp user import",
                                "<csv-file> [--dry-run]",
                                "imports users from CSV lines of the form jid,password; existing users are not changed",
                                UserImportResult.FIELDS,
                                (commands, request) -> commands.importAll(request, false))),
                CommandDefinition.changing(
                        ChangeScope.tables(Sessions.ACCOUNTS),
                        CommandDefinition.change(
                                "xmpp user import-passwords",
                                "<csv-file> [--dry-run]",
                                "like import, but also sets the passwords of existing users",
                                UserImportResult.FIELDS,
                                (commands, request) -> commands.importAll(request, true))));
    }

    private Confirmation add(ConsoleRequest request) throws ConsoleException, IOException {
        String jid = bareJid(request.argument(0));
        if (accounts.exists(jid)) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    jid + " already exists; change its password with \"xmpp user passwd " + jid + "\"");
        }
        String domain = jid.substring(jid.indexOf('@') + 1);
        if (!settings.domainNames().contains(domain)) {
            // Catch up with the Raft log before treating the domain as unknown, because it may have just been added
            // through another node.
            ReadBarrier.await(cluster, request);
        }
        String password = request.secret(PASSWORD_FILE, "password", true);
        Account account = Await.appliedEverywhere(cluster, accounts.add(jid, password, request.has(ADMIN)));
        return Confirmation.of("user " + account.jid() + " added" + (account.admin() ? " as an administrator" : ""));
    }

    /** Validates an account's JID, so that an invalid one is rejected before the password prompt. */
    private static String bareJid(String text) throws ConsoleException {
        try {
            return CredentialNormalizer.bareJid(text);
        } catch (IllegalArgumentException notValid) {
            throw new ConsoleException(String.valueOf(notValid.getMessage()), notValid);
        }
    }

    private Confirmation passwd(ConsoleRequest request) throws ConsoleException, IOException {
        String jid = bareJid(request.argument(0));
        String name = jid.substring(0, jid.indexOf('@'));
        if (!accounts.exists(jid)
                && OperatorAccountStore.list(cluster.tables()).stream()
                        .anyMatch(operator -> operator.name().equals(name))) {
            ReadBarrier.await(cluster, request);
            if (!accounts.exists(jid)) {
                throw new ConsoleException(
                        ErrorCategory.MISSING,
                        "there is no user " + jid + ", but " + name
                                + " is an operator account; change its password with \"user passwd " + name + "\"");
            }
        }
        String password = request.secret(PASSWORD_FILE, "password", true);
        Await.appliedEverywhere(
                cluster,
                request.has("--keep-sessions")
                        ? accounts.passwdKeepingSessions(request.argument(0), password)
                        : accounts.passwd(request.argument(0), password));
        return Confirmation.of("password of user " + request.argument(0) + " changed");
    }

    /** Reports the loss, but requires no {@code --force}, because provisioning scripts of every release run it so. */
    private Confirmation del(ConsoleRequest request) throws ConsoleException {
        DataLoss loss;
        String kept = "";
        try {
            String jid = CredentialNormalizer.bareJid(request.argument(0));
            kept = describeKeptData(jid);
            loss = store.storedDataOf(jid);
        } catch (ConsoleException | IllegalArgumentException unknown) {
            // The deletion reports an invalid JID, and must also work while the store cannot be read.
            loss = DataLoss.NONE;
        }
        Await.appliedEverywhere(cluster, accounts.del(request.argument(0)));
        return Confirmation.of("user " + request.argument(0) + " deleted"
                + (loss.isEmpty() ? "" : ", with " + loss.describe()) + kept);
    }

    private String describeKeptData(String jid) {
        return dependents.stream()
                .flatMap(data -> Stream.ofNullable(data.keptAfterDeletion(cluster.tables(), jid)))
                .map(sentence -> ". " + sentence)
                .collect(Collectors.joining());
    }

    private UserImportResult importAll(ConsoleRequest request, boolean passwords) throws ConsoleException, IOException {
        ReadBarrier.await(cluster, request);
        byte[] file = request.terminal().file(request.argument(0));
        if (request.has(DRY_RUN)) {
            try {
                ImportPreview preview = accounts.previewImport(file, passwords);
                return new UserImportResult(preview.report(), preview);
            } catch (AccountException unusable) {
                throw new ConsoleException(unusable.category(), String.valueOf(unusable.getMessage()));
            }
        }
        ProgressReporter progress = new ProgressReporter(request, "users");
        ImportReport report = Await.withoutTimeout(accounts.importAll(file, passwords, soFar -> {
            int done = soFar.added() + soFar.updated() + soFar.unchanged();
            return progress.report(done, done + soFar.left());
        }));
        if (report.left() > 0) {
            log.warn(
                    "user import stopped because the operator disconnected: {} added, {} not processed",
                    report.added(),
                    report.left());
        }
        Await.appliedEverywhere(cluster);
        return new UserImportResult(report, null);
    }
}
