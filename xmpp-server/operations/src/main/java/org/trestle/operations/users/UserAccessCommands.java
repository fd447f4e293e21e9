package org.trestle.operations.users;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.trestle.auth.accounts.AccountStatus;
import org.trestle.auth.accounts.Accounts;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.prep.CredentialNormalizer;
import org.trestle.base.text.Plurals;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.ChangeScope;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.UserNameArguments;
import org.trestle.runtime.shell.ConsoleException;

/** The commands that disable and enable a user's account, and that end a user's sessions. */
public final class UserAccessCommands {
    private final Cluster cluster;
    private final Accounts accounts;

    public UserAccessCommands(Cluster cluster, Accounts accounts) {
        this.cluster = cluster;
        this.accounts = accounts;
    }

    public static List<CommandDefinition<UserAccessCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.changing(
                        ChangeScope.tables(AccountStatus.TABLE),
                        CommandDefinition.change(
                                "xmpp user disable",
                                "<jid>",
                                "refuses a user's logins and ends the user's sessions; keeps the account and its data",
                                UserAccessCommands::disable)),
                CommandDefinition.changing(
                        ChangeScope.tables(AccountStatus.TABLE),
                        CommandDefinition.change(
                                "xmpp user enable",
                                "<jid>",
                                "allows a disabled user to log in",
                                UserAccessCommands::enable)),
                CommandDefinition.change(
                        "xmpp user disconnect",
                        "<jid>",
                        "ends all sessions of a user, or the one session that a full JID names",
                        UserAccessCommands::disconnect));
    }

    private Confirmation disable(ConsoleRequest request) throws ConsoleException {
        String jid = UserNameArguments.bareJid(request);
        List<Binding> sessions = cluster.directory().bindings(jid);
        Await.appliedEverywhere(cluster, accounts.enable(jid, false));
        // This also ends the sessions of a node that has failed, and is not declared lost yet.
        end(cluster.directory().bindings(jid));
        return Confirmation.of("user " + jid + " disabled; " + Plurals.count(sessions.size(), "session") + " ended");
    }

    private Confirmation enable(ConsoleRequest request) throws ConsoleException {
        Await.appliedEverywhere(cluster, accounts.enable(request.argument(0), true));
        String jid = CredentialNormalizer.bareJid(request.argument(0));
        return Confirmation.of("user " + jid + " enabled"
                + (accounts.status(jid).suspended()
                        ? ", but the LDAP directory does not allow this user to log in; \"xmpp ldap test " + jid
                                + "\" shows why"
                        : ""));
    }

    private Confirmation disconnect(ConsoleRequest request) throws ConsoleException {
        Jid jid = Jid.parse(request.argument(0));
        if (!(jid instanceof BareJid || jid instanceof FullJid)) {
            throw new ConsoleException("\"" + request.argument(0)
                    + "\" is not the JID of a user or a session, such as alice@example.com or alice@example.com/phone");
        }
        Await.done(cluster.tables().barrier(), Await.CHANGE_TIMEOUT);
        String resource = jid.resource();
        List<Binding> sessions = cluster.directory().bindings(jid.bare().toString()).stream()
                .filter(binding -> resource == null || binding.resource().equals(resource))
                .toList();
        if (sessions.isEmpty()) {
            throw new ConsoleException(
                    ErrorCategory.MISSING, jid + " has no session; \"xmpp sessions\" lists the sessions");
        }
        end(sessions);
        return Confirmation.of(Plurals.count(sessions.size(), "session") + " of " + jid.bare() + " ended");
    }

    /** Removes the sessions from the directory, which makes their nodes close the streams. */
    private void end(List<Binding> sessions) throws ConsoleException {
        CompletableFuture<?>[] removals = sessions.stream()
                .map(binding -> cluster.directory()
                        .unbind(binding.account(), binding.resource(), binding.session())
                        .toCompletableFuture())
                .toArray(CompletableFuture<?>[]::new);
        Await.appliedEverywhere(cluster, CompletableFuture.allOf(removals));
    }
}
