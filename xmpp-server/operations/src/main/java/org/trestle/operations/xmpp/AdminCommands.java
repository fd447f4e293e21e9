package org.trestle.operations.xmpp;

import java.util.List;
import org.trestle.auth.accounts.Account;
import org.trestle.auth.accounts.Accounts;
import org.trestle.base.prep.CredentialNormalizer;
import org.trestle.cluster.api.Cluster;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.shell.ConsoleException;

/** The {@code xmpp admin} commands. Administrators can manage other users from an XMPP client (XEP-0133). */
public final class AdminCommands {
    private static final OutputFields<List<String>> ADMINS = OutputFields.lines(
            "admins", OutputSchema.TEXT, jid -> jid, "no administrators; add one with \"xmpp admin add <jid>\"");

    private final Cluster cluster;
    private final Accounts accounts;

    public AdminCommands(Cluster cluster, Accounts accounts) {
        this.cluster = cluster;
        this.accounts = accounts;
    }

    public static List<CommandDefinition<AdminCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.change(
                        "xmpp admin add",
                        "<jid>",
                        "allows a user to manage other users from an XMPP client (XEP-0133)",
                        AdminCommands::add),
                CommandDefinition.change(
                        "xmpp admin del",
                        "<jid>",
                        "revokes a user's administrator rights; keeps the account",
                        AdminCommands::del),
                CommandDefinition.readOnly(
                        "xmpp admin list", "", "lists the administrators", ADMINS, AdminCommands::list));
    }

    private Confirmation add(ConsoleRequest request) throws ConsoleException {
        Await.appliedEverywhere(cluster, accounts.admin(request.argument(0), true));
        String jid = CredentialNormalizer.bareJid(request.argument(0));
        String result = "user " + request.argument(0) + " is an administrator";
        return accounts.isAdminOnHold(jid)
                ? Confirmation.of(
                        result,
                        "the strength of the password is not confirmed, so the rights begin when the user logs in to the"
                                + " web console with a strong one, or after \"xmpp user passwd " + jid + "\"")
                : Confirmation.of(result);
    }

    private Confirmation del(ConsoleRequest request) throws ConsoleException {
        Await.appliedEverywhere(cluster, accounts.admin(request.argument(0), false));
        return Confirmation.of("user " + request.argument(0) + " is no longer an administrator");
    }

    private List<String> list(ConsoleRequest request) {
        ReadBarrier.await(cluster, request);
        return accounts.list().stream().filter(Account::admin).map(Account::jid).toList();
    }
}
