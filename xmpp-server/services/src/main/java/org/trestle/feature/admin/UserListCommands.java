package org.trestle.feature.admin;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.Account;
import org.trestle.cluster.api.Binding;
import org.trestle.protocol.form.DataForm;
import org.trestle.protocol.form.Field;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.xmpp.feature.AdHocStep;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.session.SessionAvailabilityCodec;

/**
 * The commands that count and list users (XEP-0133 4.13 to 4.22). An online user has a session on any node, an active
 * user has an available session, and an idle user is online but not active. The counting does not run on an event loop.
 */
final class UserListCommands {
    /** The maximum number of JIDs in one response. */
    static final int MAX_RESULTS = 5_000;

    private static final List<String> CHOICES = List.of("25", "50", "75", "100", "150", "200", "none");

    private final FeatureServices services;
    private final Predicate<Jid> managers;

    UserListCommands(FeatureServices services, AdminRights rights) {
        this.services = services;
        this.managers = rights::manager;
    }

    List<AdminCommand> all() {
        List<AdminCommand> commands = new ArrayList<>();
        add(
                commands,
                "registered",
                "get-registered-users-list",
                account -> !account.status().isGuest());
        add(
                commands,
                "disabled",
                "get-disabled-users-list",
                account -> account.status().disabled());
        add(commands, "online", "get-online-users-list", this::online);
        add(commands, "active", "get-active-users", this::active);
        add(commands, "idle", "get-idle-users", account -> online(account) && !active(account));
        return commands;
    }

    private void add(List<AdminCommand> commands, String kind, String list, Predicate<Account> filter) {
        String title = Character.toUpperCase(kind.charAt(0)) + kind.substring(1) + " Users";
        commands.add(new AdminCommand(
                "get-" + kind + "-users-num", "Get Number of " + title, managers, requester -> number(kind, filter)));
        commands.add(new AdminCommand(list, "Get List of " + title, managers, requester -> list(kind, title, filter)));
    }

    private boolean online(Account account) {
        return !bindings(account).isEmpty();
    }

    private boolean active(Account account) {
        return bindings(account).stream().anyMatch(SessionAvailabilityCodec::isAvailable);
    }

    private List<Binding> bindings(Account account) {
        return services.cluster().directory().bindings(account.jid());
    }

    private Stream<Account> matching(Predicate<Account> filter) {
        return services.accounts().listWithGuests().stream().filter(filter);
    }

    private CompletionStage<AdHocStep> number(String kind, Predicate<Account> filter) {
        return AdminScans.run(() -> matching(filter).count())
                .thenCompose(count -> AdHocStep.done(DataForm.result(
                        AdminCommand.ADMIN,
                        List.of(Field.of(
                                Field.Kind.TEXT_SINGLE,
                                kind + "usersnum",
                                "The number of " + kind + " users",
                                Long.toString(count))))));
    }

    private CompletionStage<AdHocStep> list(String kind, String title, Predicate<Account> filter) {
        Field max = Field.of(Field.Kind.LIST_SINGLE, "max_items", "Maximum number of items to show")
                .withOptions(CHOICES.stream()
                        .map(choice -> new Field.Option(choice, choice))
                        .toList());
        return AdminForms.form("List of " + title, "Choose the maximum number of results.", List.of(max), form -> {
            Integer wanted = wanted(form.value("max_items"));
            return wanted == null
                    ? AdHocStep.badPayload("max_items must be none or a positive number")
                    : AdminScans.run(() -> matching(filter)
                                    .map(Account::jid)
                                    .limit(Math.min(wanted, MAX_RESULTS + 1))
                                    .toList())
                            .thenCompose(jids -> listed(kind, jids));
        });
    }

    private static @Nullable Integer wanted(@Nullable String text) {
        if (text == null || text.equals("none")) {
            return Integer.MAX_VALUE;
        }
        try {
            int number = Integer.parseInt(text);
            return number > 0 ? number : null;
        } catch (NumberFormatException failure) {
            return null;
        }
    }

    private static CompletionStage<AdHocStep> listed(String kind, List<String> jids) {
        return jids.size() > MAX_RESULTS
                ? AdHocStep.refused(StanzaError.of(
                        Condition.NOT_ACCEPTABLE,
                        "there are more than " + MAX_RESULTS + "; ask for fewer with max_items"))
                : AdHocStep.done(DataForm.result(
                        AdminCommand.ADMIN,
                        List.of(new Field(
                                kind + "userjids",
                                Field.Kind.JID_MULTI,
                                "The list of " + kind + " users",
                                false,
                                jids,
                                List.of()))));
    }
}
