package org.trestle.node.users;

import java.util.List;
import org.trestle.auth.ErrorCategory;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.fast.FastToken;
import org.trestle.auth.fast.FastTokenSlots;
import org.trestle.auth.prep.CredentialNormalizer;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.node.console.Await;
import org.trestle.node.console.CommandDefinition;
import org.trestle.node.console.Confirmation;
import org.trestle.node.console.ConsoleCommand;
import org.trestle.node.console.ConsoleRequest;
import org.trestle.node.console.OutputFields;
import org.trestle.node.console.OutputSchema;
import org.trestle.node.console.ReadBarrier;
import org.trestle.node.shell.ConsoleException;

/** The commands that list and revoke the FAST tokens (XEP-0484) with which a user's clients log in without the password. */
public final class UserTokenCommands {
    private static final OutputFields<FastTokenSlots> CLIENT = OutputFields.<FastTokenSlots>of()
            .with("Client", "client", OutputSchema.TEXT, FastTokenSlots::client)
            .with(
                    "Software",
                    "software",
                    OutputSchema.TEXT,
                    client -> client.description().isEmpty() ? null : client.description())
            .with(
                    "Mechanism",
                    "mechanism",
                    OutputSchema.TEXT,
                    client -> newest(client).mechanism().saslName())
            .with(
                    "Issued",
                    "issued",
                    OutputSchema.TEXT,
                    client -> newest(client).issued())
            .with(
                    "Expires",
                    "expires",
                    OutputSchema.TEXT,
                    client -> newest(client).expiry());

    private final Cluster cluster;
    private final Accounts accounts;

    public UserTokenCommands(Cluster cluster, Accounts accounts) {
        this.cluster = cluster;
        this.accounts = accounts;
    }

    public List<ConsoleCommand<?>> commands() {
        return CommandDefinition.bind(definitions(), this);
    }

    public static List<CommandDefinition<UserTokenCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.readOnly(
                        "xmpp user tokens",
                        "<jid>",
                        "lists the clients of a user that can log in with a FAST token",
                        OutputFields.blocks("clients", CLIENT, "no client of this user has a token"),
                        UserTokenCommands::list),
                CommandDefinition.change(
                        "xmpp user revoke",
                        "<jid> [<client>]",
                        "revokes the FAST tokens of one client or of all clients of a user, and ends those clients' sessions",
                        UserTokenCommands::revoke));
    }

    private List<FastTokenSlots> list(ConsoleRequest request) throws ConsoleException {
        ReadBarrier.await(cluster, request);
        return accounts.tokens().list(account(request));
    }

    private Confirmation revoke(ConsoleRequest request) throws ConsoleException {
        Await.done(cluster.tables().barrier(), Await.CHANGE_TIMEOUT);
        String jid = account(request);
        String client = request.argumentOrNull(1);
        List<String> clients = accounts.tokens().list(jid).stream()
                .map(FastTokenSlots::client)
                .filter(name -> client == null || client.equals(name))
                .toList();
        if (client != null && clients.isEmpty()) {
            throw new ConsoleException(
                    ErrorCategory.MISSING,
                    jid + " has no client " + CredentialNormalizer.shortened(client)
                            + " with a token; \"xmpp user tokens " + jid + "\" lists the clients");
        }
        Await.appliedEverywhere(cluster, accounts.tokens().revoke(jid, client));
        // End the sessions of the clients whose tokens were revoked. They are found by their resource: a resource
        // assigned by Bind 2 (XEP-0386) ends with the client's name.
        for (Binding session : cluster.directory().bindings(jid)) {
            if (clients.stream().anyMatch(session.resource()::endsWith)) {
                Await.appliedEverywhere(
                        cluster, cluster.directory().unbind(jid, session.resource(), session.session()));
            }
        }
        return Confirmation.of("tokens of " + clients.size() + (clients.size() == 1 ? " client" : " clients")
                + " revoked; a client that has stored the password can still log in with it");
    }

    private String account(ConsoleRequest request) throws ConsoleException {
        String jid;
        try {
            jid = CredentialNormalizer.bareJid(request.argument(0));
        } catch (IllegalArgumentException invalid) {
            throw new ConsoleException(String.valueOf(invalid.getMessage()));
        }
        if (!accounts.exists(jid)) {
            throw new ConsoleException(
                    ErrorCategory.MISSING, "there is no account " + jid + "; \"xmpp user list\" shows the accounts");
        }
        return jid;
    }

    private static FastToken newest(FastTokenSlots client) {
        return client.tokens().get(0);
    }
}
