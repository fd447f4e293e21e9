package org.trestle.operations.users;

import java.time.Instant;
import java.util.List;
import org.trestle.auth.accounts.Account;
import org.trestle.auth.accounts.AccountQuery;
import org.trestle.auth.accounts.Accounts;
import org.trestle.base.text.Plurals;
import org.trestle.cluster.api.Cluster;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.PageOptions;
import org.trestle.runtime.console.ReportedConnections;
import org.trestle.runtime.shell.ConsoleException;

/** The command {@code xmpp user list}, which lists all users, or one page of those that match a filter. */
public final class UserSearchCommands {
    private record ListedUser(Account account, int sessions) {}

    private record Listing(List<ListedUser> users, int offset, int total, boolean filtered) {}

    private static final OutputFields<ListedUser> USER = OutputFields.of(fields -> fields.with(
                    "jid", OutputSchema.TEXT, user -> user.account().jid())
            .with("admin", OutputSchema.FLAG, user -> user.account().admin())
            .optional(
                    "disabled",
                    OutputSchema.FLAG,
                    user -> user.account().status().isDisabledOrSuspended() ? true : null)
            .optional(
                    "guestUntil",
                    OutputSchema.TEXT,
                    user -> user.account().status().expiry())
            .optional("sessions", OutputSchema.NUMBER, user -> user.sessions() == 0 ? null : user.sessions()));

    private static final OutputFields<Listing> LISTING =
            OutputFields.of(fields -> fields.with("users", OutputSchema.list(USER), Listing::users)
                    .with("offset", OutputSchema.NUMBER, Listing::offset)
                    .with("total", OutputSchema.NUMBER, Listing::total)
                    .withText(UserSearchCommands::format));

    private final Cluster cluster;
    private final Accounts accounts;

    public UserSearchCommands(Cluster cluster, Accounts accounts) {
        this.cluster = cluster;
        this.accounts = accounts;
    }

    public static List<CommandDefinition<UserSearchCommands, ?>> definitions() {
        return List.of(CommandDefinition.readOnly(
                "xmpp user list",
                "[--search TEXT] [--only KIND] [--limit COUNT] [--offset COUNT]",
                "lists the users; --search: a part of the JID; --only: admin, disabled, guest or permanent",
                LISTING,
                UserSearchCommands::list));
    }

    private Listing list(ConsoleRequest request) throws ConsoleException {
        AccountQuery query = new AccountQuery(
                PageOptions.search(request),
                PageOptions.choice(request, "--only", AccountQuery.Kind.ALL),
                PageOptions.offset(request),
                PageOptions.limit(request, Integer.MAX_VALUE, Integer.MAX_VALUE));
        ReportedConnections connections = ReportedConnections.await(cluster, request);
        AccountQuery.Page page = accounts.find(query);
        List<ListedUser> users = page.accounts().stream()
                .map(account -> new ListedUser(
                        account, connections.bindings(account.jid()).size()))
                .toList();
        boolean filtered = !query.search().isEmpty() || query.kind() != AccountQuery.Kind.ALL;
        return new Listing(users, page.offset(), page.total(), filtered);
    }

    private static String format(Listing listing) {
        if (listing.total() == 0) {
            return listing.filtered() ? "no users match\n" : "no users; add one with \"xmpp user add <jid>\"\n";
        }
        if (listing.users().isEmpty()) {
            return "the list has only " + Plurals.count(listing.total(), "user") + "\n";
        }
        StringBuilder text = new StringBuilder();
        for (ListedUser user : listing.users()) {
            Account account = user.account();
            Instant expiry = account.status().expiry();
            text.append(account.jid())
                    .append(account.admin() ? " (admin)" : "")
                    .append(account.status().isDisabledOrSuspended() ? " (disabled)" : "")
                    .append(expiry == null ? "" : " (guest until " + expiry + ")")
                    .append('\n');
        }
        return text + PageOptions.continuation(listing.offset(), listing.users().size(), listing.total());
    }
}
