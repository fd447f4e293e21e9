package org.trestle.feature.admin;

import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.Account;
import org.trestle.auth.accounts.AccountException;
import org.trestle.cluster.api.Binding;
import org.trestle.protocol.form.DataForm;
import org.trestle.protocol.form.Field;
import org.trestle.protocol.form.Field.Kind;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.xmpp.feature.AdHocStep;
import org.trestle.xmpp.feature.CredentialStrength;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.policy.BridgeGuestStore;

/** The commands for accounts and their sessions (XEP-0133 4.1 to 4.7). */
final class AccountAdminCommands {
    /**
     * The field for a guest account's expiry time, as an XEP-0082 timestamp or in seconds from now. Without it, the
     * account is permanent.
     */
    static final String EXPIRY = "x-expiry";

    /** The maximum lifetime of a guest account. */
    static final Duration MAX_GUEST_LIFETIME = Duration.ofDays(366);

    private final FeatureServices services;
    private final Predicate<Jid> managers;

    AccountAdminCommands(FeatureServices services, AdminRights rights) {
        this.services = services;
        this.managers = rights::manager;
    }

    List<AdminCommand> all() {
        return List.of(
                new AdminCommand("add-user", "Add User", managers, this::add),
                new AdminCommand(
                        "delete-user",
                        "Delete User",
                        managers,
                        requester -> changeAccounts(
                                requester,
                                "Deleting Users",
                                "These accounts and all their data will be deleted.",
                                jid -> unlessOwnAccount(requester, jid, services.accounts()::del))),
                new AdminCommand(
                        "disable-user",
                        "Disable User",
                        managers,
                        requester -> changeAccounts(
                                requester,
                                "Disabling Users",
                                "These accounts cannot log in until they are enabled again; their sessions end.",
                                jid -> unlessOwnAccount(requester, jid, this::disable))),
                new AdminCommand(
                        "reenable-user",
                        "Re-Enable User",
                        managers,
                        requester -> changeAccounts(
                                requester,
                                "Re-Enabling Users",
                                "These accounts can log in again.",
                                jid -> services.accounts().enable(jid, true))),
                new AdminCommand(
                        "end-user-session",
                        "End User Session",
                        managers,
                        requester -> AdminForms.accounts(
                                "Ending Sessions",
                                "All sessions of these accounts will end. For a full JID, only that session ends.",
                                jid -> true,
                                this::end)),
                new AdminCommand("change-user-password", "Change User Password", managers, this::password),
                new AdminCommand(
                        "get-user-password",
                        "Get User Password",
                        false,
                        managers,
                        requester -> AdHocStep.refused(StanzaError.of(
                                Condition.NOT_ALLOWED,
                                "passwords cannot be read because this server stores only keys derived from them; "
                                        + "set a new one with change-user-password"))));
    }

    private CompletionStage<AdHocStep> changeAccounts(
            Jid requester, String title, String instructions, Function<String, CompletionStage<Void>> work) {
        return AdminForms.accounts(title, instructions, CredentialStrength.of(services, requester)::mayChange, work);
    }

    /** Refuses to act on the requester's own account, so that the last administrator cannot be locked out. */
    private static CompletionStage<Void> unlessOwnAccount(
            Jid requester, String jid, Function<String, CompletionStage<Void>> work) {
        Jid account = Jid.parse(jid);
        return account != null && account.bare().equals(requester.bare())
                ? CompletableFuture.failedFuture(
                        new AccountException("this is your own account; ask another administrator to do this"))
                : work.apply(jid);
    }

    private CompletionStage<AdHocStep> add(Jid requester) {
        return AdminForms.form(
                "Adding a User",
                "An account with an expiry time is a guest account. It is deleted with all its data " + "at that time.",
                List.of(
                        Field.of(Kind.JID_SINGLE, "accountjid", "The address of the account")
                                .asRequired(),
                        Field.of(Kind.TEXT_PRIVATE, "password", "The password").asRequired(),
                        Field.of(Kind.TEXT_PRIVATE, "password-verify", "The password again"),
                        Field.of(
                                Kind.TEXT_SINGLE,
                                EXPIRY,
                                "For a guest: the expiry time, as 2030-01-31T12:00:00Z or in seconds from now")),
                form -> added(requester, form));
    }

    private CompletionStage<AdHocStep> added(Jid requester, DataForm form) {
        String jid = AdminForms.account(form.value("accountjid"));
        String password = Objects.requireNonNullElse(form.value("password"), "");
        String confirmation = form.value("password-verify");
        String expiry = form.value(EXPIRY);
        Instant until = expiry == null ? null : moment(expiry);
        if (jid == null) {
            return AdHocStep.badPayload("accountjid must be a bare JID, such as user@example.com");
        }
        if (confirmation != null && !confirmation.equals(password)) {
            return AdHocStep.badPayload("the two passwords differ");
        }
        if (expiry != null && until == null) {
            return AdHocStep.badPayload(
                    EXPIRY + " must be a future time, such as 2030-01-31T12:00:00Z, or a number of seconds, at most "
                            + MAX_GUEST_LIFETIME.toDays() + " days from now");
        }
        if (services.accounts().exists(jid)) {
            return AdHocStep.refused(StanzaError.of(Condition.CONFLICT, "the account already exists"));
        }
        CompletionStage<Account> added = until == null
                ? services.accounts().add(jid, password, false)
                : services.accounts()
                        .addGuest(jid, password, until)
                        .thenCompose(guest -> recordSource(guest, requester));
        return AdminForms.reported(added.thenCompose(account -> AdHocStep.done(result(account))));
    }

    private CompletionStage<Account> recordSource(Account guest, Jid requester) {
        return requester instanceof DomainJid
                ? new BridgeGuestStore(services.cluster())
                        .add(guest.jid(), requester.domain())
                        .thenApply(recorded -> guest)
                : CompletableFuture.completedFuture(guest);
    }

    private static @Nullable DataForm result(Account account) {
        Instant expiry = account.status().expiry();
        return expiry == null
                ? null
                : DataForm.result(
                        AdminCommand.ADMIN,
                        List.of(
                                Field.result("accountjid", List.of(account.jid())),
                                Field.result(EXPIRY, List.of(expiry.toString()))));
    }

    private @Nullable Instant moment(String text) {
        Instant now = services.timers().now();
        Instant moment;
        try {
            moment = text.chars().allMatch(c -> c >= '0' && c <= '9') && text.length() < 12
                    ? now.plusSeconds(Long.parseLong(text))
                    : Instant.parse(text);
        } catch (DateTimeException failure) {
            return null;
        }
        return moment.isAfter(now) && !moment.isAfter(now.plus(MAX_GUEST_LIFETIME)) ? moment : null;
    }

    private CompletionStage<Void> disable(String jid) {
        return services.accounts().enable(jid, false).thenCompose(done -> endAll(jid));
    }

    private CompletionStage<Void> end(String text) {
        if (Jid.parse(text) instanceof FullJid full) {
            Binding binding =
                    services.cluster().directory().binding(full.bareJid().toString(), full.resource());
            return binding == null
                    ? CompletableFuture.failedFuture(new AccountException("there is no session " + text))
                    : end(binding);
        }
        return endAll(text);
    }

    private CompletionStage<Void> endAll(String text) {
        String jid = AdminForms.account(text);
        if (jid == null || !services.accounts().exists(jid)) {
            return CompletableFuture.failedFuture(
                    new AccountException("there is no account " + AdminForms.shortened(text)));
        }
        CompletionStage<Void> all = CompletableFuture.completedFuture(null);
        for (Binding binding : services.cluster().directory().bindings(jid)) {
            all = all.thenCompose(done -> end(binding));
        }
        return all;
    }

    private CompletionStage<Void> end(Binding binding) {
        return services.cluster().directory().unbind(binding.account(), binding.resource(), binding.session());
    }

    private CompletionStage<AdHocStep> password(Jid requester) {
        CredentialStrength strength = CredentialStrength.of(services, requester);
        return AdminForms.form(
                "Changing a Password",
                "All devices of the account are logged out, and need the new password.",
                List.of(
                        Field.of(Kind.JID_SINGLE, "accountjid", "The address of the account")
                                .asRequired(),
                        Field.of(Kind.TEXT_PRIVATE, "password", "The new password")
                                .asRequired()),
                form -> {
                    String jid = AdminForms.account(form.value("accountjid"));
                    String password = Objects.requireNonNullElse(form.value("password"), "");
                    if (jid != null && !strength.mayChange(jid)) {
                        return AdHocStep.refused(CredentialStrength.REFUSAL);
                    }
                    return jid == null
                            ? AdHocStep.badPayload("accountjid must be a bare JID")
                            : AdminForms.reported(services.accounts()
                                    .passwd(jid, password)
                                    .thenCompose(done -> AdHocStep.done(null)));
                });
    }
}
