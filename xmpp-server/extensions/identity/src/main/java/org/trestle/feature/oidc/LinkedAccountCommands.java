package org.trestle.feature.oidc;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.IdentityLink;
import org.trestle.auth.accounts.IdentityLinkStore;
import org.trestle.auth.accounts.ReplicatedAccountStore;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.prep.CredentialNormalizer;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.oidc.PersonConfirmer.Outcome;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.shell.ConsoleException;

/** The commands for the accounts of the provider and their device passwords. */
final class LinkedAccountCommands {
    private record Details(
            IdentityLink person,
            String access,
            boolean suspended,
            @Nullable Instant confirmed,
            boolean hasToken,
            List<String> passwords) {}

    private static final OutputFields<Details> DETAILS = OutputFields.of(fields -> fields.with(
                    "Issuer",
                    "issuer",
                    OutputSchema.TEXT,
                    details -> details.person().issuer())
            .with(
                    "Subject",
                    "subject",
                    OutputSchema.TEXT,
                    details -> details.person().subject())
            .with("Access", "access", OutputSchema.TEXT, Details::access)
            .with("Suspended", "suspended", OutputSchema.FLAG, Details::suspended)
            .optional("Confirmed", "confirmed", OutputSchema.TEXT, Details::confirmed)
            .with("Refresh token", "refreshToken", OutputSchema.FLAG, Details::hasToken)
            .with("Device passwords", "devicePasswords", OutputSchema.column(OutputSchema.TEXT), Details::passwords));

    private final Cluster cluster;
    private final ReplicatedAccountStore accounts;
    private final OidcSettingsStore settings;
    private final IdentityLinkStore links;
    private final GrantStore grants;
    private final ProviderMonitor providers;
    private final PersonConfirmer confirmer;

    LinkedAccountCommands(
            Cluster cluster,
            ReplicatedAccountStore accounts,
            GrantStore grants,
            ProviderMonitor providers,
            PersonConfirmer confirmer) {
        this.cluster = cluster;
        this.accounts = accounts;
        this.settings = new OidcSettingsStore(cluster.tables());
        this.links = new IdentityLinkStore(cluster.tables());
        this.grants = grants;
        this.providers = providers;
        this.confirmer = confirmer;
    }

    static List<CommandDefinition<LinkedAccountCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.readOnly(
                        "xmpp oidc user",
                        "<jid>",
                        "shows an account's subject, role and device passwords",
                        DETAILS,
                        LinkedAccountCommands::show),
                CommandDefinition.change(
                        "xmpp oidc link",
                        "<jid> <subject>",
                        "gives an existing account to a person at the provider; its password and its logins end",
                        LinkedAccountCommands::link),
                CommandDefinition.change(
                        "xmpp oidc unlink",
                        "<jid>",
                        "makes an account a local one; its device passwords and its logins end",
                        LinkedAccountCommands::unlink),
                CommandDefinition.change(
                        "xmpp oidc revoke",
                        "<jid> [<id>]",
                        "revokes one device password or all, with their sessions, FAST tokens and push notifications",
                        LinkedAccountCommands::revoke),
                CommandDefinition.change(
                        "xmpp oidc sync",
                        "[<jid>] [--suspend-missing]",
                        "asks the provider now whether one person or all still have access, and which roles; the option confirms a mass suspension",
                        LinkedAccountCommands::sync));
    }

    private Details show(ConsoleRequest request) throws ConsoleException {
        ReadBarrier.await(cluster, request);
        String jid = bareJid(request);
        IdentityLink person = person(jid);
        Grant grant = grants.find(jid);
        OidcSettings configured = settings.get();
        return new Details(
                person,
                (grant == null ? Access.NONE : grant.access()).label(),
                accounts.status(jid).suspended(),
                grant == null ? null : grant.confirmed().truncatedTo(ChronoUnit.SECONDS),
                grant != null && configured != null && grant.refresh().isUsable(configured),
                accounts.devicePasswordStore().list(jid).stream()
                        .map(password -> password.id() + " " + password.created() + " " + password.name())
                        .toList());
    }

    private Confirmation link(ConsoleRequest request) throws ConsoleException {
        ReadBarrier.require(cluster);
        String jid = bareJid(request);
        IdentityLink person;
        try {
            person = new IdentityLink(configured().issuer(), request.argument(1));
        } catch (IllegalArgumentException invalid) {
            throw new ConsoleException(String.valueOf(invalid.getMessage()), invalid);
        }
        Await.appliedEverywhere(cluster, accounts.linked().link(jid, person, change -> GrantStore.delete(change, jid)));
        return Confirmation.of(jid
                + " belongs to this subject; its devices are logged out, and need passwords from the page /devices");
    }

    private Confirmation unlink(ConsoleRequest request) throws ConsoleException {
        ReadBarrier.require(cluster);
        String jid = bareJid(request);
        Await.appliedEverywhere(cluster, accounts.linked().unlink(jid, change -> GrantStore.delete(change, jid)));
        return Confirmation.of(jid + " is a local account, and can log in after \"xmpp user passwd " + jid + "\"");
    }

    private Confirmation revoke(ConsoleRequest request) throws ConsoleException {
        ReadBarrier.require(cluster);
        String jid = bareJid(request);
        person(jid);
        String id = request.argumentOrNull(1);
        int count =
                Await.appliedEverywhere(cluster, accounts.devicePasswordStore().revoke(jid, id));
        if (id != null && count == 0) {
            throw new ConsoleException(
                    ErrorCategory.MISSING,
                    jid + " has no device password " + CredentialNormalizer.shortened(id) + "; \"xmpp oidc user " + jid
                            + "\" lists them");
        }
        return Confirmation.of("device passwords revoked: " + count);
    }

    private Confirmation sync(ConsoleRequest request) throws ConsoleException {
        ReadBarrier.require(cluster);
        OidcSettings configured = configured();
        List<String> wanted = links.accounts();
        if (request.argumentOrNull(0) != null) {
            wanted = List.of(bareJid(request));
            person(wanted.get(0));
        }
        confirmer.applyGrants(configured);
        OidcProvider provider;
        try {
            provider = providers.reload();
        } catch (SignInFailure failure) {
            throw new ConsoleException(
                    ErrorCategory.BUSY, "the provider cannot be used: " + failure.description(), failure);
        }
        Map<Outcome, Integer> counts = new EnumMap<>(Outcome.class);
        String problem = "";
        boolean approved = request.has("--suspend-missing") || request.argumentOrNull(0) != null;
        for (PersonConfirmer.Result result : confirmer.confirm(
                provider,
                wanted,
                approved ? PersonConfirmer.Mode.NOW_UNGUARDED : PersonConfirmer.Mode.NOW,
                Runnable::run)) {
            counts.merge(result.outcome(), 1, Integer::sum);
            problem = problem.isEmpty() ? result.problem() : problem;
        }
        String summary = "confirmed: " + counts.getOrDefault(Outcome.CONFIRMED, 0) + ", suspended: "
                + counts.getOrDefault(Outcome.SUSPENDED, 0) + ", without a refresh token: "
                + counts.getOrDefault(Outcome.NO_TOKEN, 0);
        if (counts.containsKey(Outcome.HELD)) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    PersonConfirmer.describeHolds(counts.getOrDefault(Outcome.HELD, 0)) + " (" + summary + "); "
                            + PersonConfirmer.HOLD_REMEDY);
        }
        if (!problem.isEmpty()) {
            throw new ConsoleException(
                    ErrorCategory.BUSY,
                    problem + " (not checked: " + counts.get(Outcome.FAILED) + ", " + summary + ")");
        }
        return Confirmation.of(summary);
    }

    private OidcSettings configured() throws ConsoleException {
        OidcSettings configured = settings.get();
        if (configured == null) {
            throw OidcCommands.notConfigured();
        }
        return configured;
    }

    private IdentityLink person(String jid) throws ConsoleException {
        IdentityLink person = links.find(jid);
        if (person == null) {
            throw new ConsoleException(
                    ErrorCategory.MISSING, IdentityLinkStore.notLinked(jid).operatorMessage());
        }
        return person;
    }

    private static String bareJid(ConsoleRequest request) throws ConsoleException {
        try {
            return CredentialNormalizer.bareJid(request.argument(0));
        } catch (IllegalArgumentException invalid) {
            throw new ConsoleException(String.valueOf(invalid.getMessage()), invalid);
        }
    }
}
