package org.trestle.feature.turn;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.cluster.api.Cluster;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.ChangeScope;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.EnableDisableArgumentParser;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.console.TimeArgument;
import org.trestle.runtime.console.Usage;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.turn.credentials.IssuedCredentials;
import org.trestle.turn.credentials.Revocation;
import org.trestle.turn.credentials.StaticUser;
import org.trestle.turn.credentials.TimeLimitedUsername;
import org.trestle.turn.credentials.TurnRestSharedSecret;
import org.trestle.turn.relay.RelaySettings;
import org.trestle.turn.stun.LongTermKey;

/**
 * The {@code turn credentials} commands, which control access to the cluster's relays. Each change applies on all
 * nodes.
 */
public final class TurnCredentialCommands {
    private static final String PASSWORD_FILE = "--password-file";
    private static final String SECRET_FILE = "--secret-file";

    /**
     * The maximum length in bytes of the name in time-limited credentials. It leaves room in the TURN username for the
     * expiry time and the revocation generation number.
     */
    private static final int MAX_NAME_BYTES = StaticUser.MAX_NAME_BYTES - 32;

    static final Duration MIN_LIFETIME = Duration.ofMinutes(1);
    static final Duration MAX_LIFETIME = Duration.ofDays(30);

    /** A number that is further from the current time may be a user's name, such as a telephone number. */
    private static final Duration PLAUSIBLE_EXPIRY = Duration.ofDays(366);

    private static final String NAMELESS_ADVICE =
            "cannot be revoked one by one: run \"turn credentials rotate\", give their issuer the new key, and "
                    + "retire the old one with \"turn credentials retire <epoch>\"";

    private record IssuedWithRealm(IssuedCredentials issued, String realm) {}

    private static final OutputFields<IssuedWithRealm> ISSUED = OutputFields.of(fields -> fields.with(
                    "Username",
                    "username",
                    OutputSchema.TEXT,
                    here -> here.issued().username())
            .with(
                    "Password",
                    "password",
                    OutputSchema.TEXT,
                    here -> here.issued().password())
            .with("Realm", "realm", OutputSchema.TEXT, IssuedWithRealm::realm)
            .with("Expires", "expires", OutputSchema.TEXT, here -> here.issued().expires()));

    private final Cluster cluster;
    private final TurnAdminOperations turn;

    public TurnCredentialCommands(Cluster cluster, TurnAdminOperations turn) {
        this.cluster = cluster;
        this.turn = turn;
    }

    public static List<CommandDefinition<TurnCredentialCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.changing(
                        ChangeScope.tables(ReplicatedTurnCredentialStore.USERS, ReplicatedTurnCredentialStore.SETTINGS),
                        CommandDefinition.change(
                                "turn credentials",
                                "<username> <password> <realm>",
                                "adds a user and sets the realm (legacy syntax); the password is visible on the "
                                        + "command line",
                                TurnCredentialCommands::all)),
                CommandDefinition.readOnly(
                        "turn credentials list",
                        "[--show-secrets]",
                        "lists users and the keys of time-limited credentials",
                        TurnCredentialsView.FIELDS,
                        TurnCredentialCommands::list),
                CommandDefinition.needing(
                        PASSWORD_FILE,
                        CommandDefinition.transaction(
                                "turn credentials add",
                                "<username> [--password-file FILE]",
                                "adds a user or changes a user's password; prompts for the password",
                                TurnCredentialCommands::add)),
                CommandDefinition.change(
                        "turn credentials del", "<username>", "removes a user", TurnCredentialCommands::del),
                CommandDefinition.transaction(
                        "turn credentials rotate",
                        "[--secret-file FILE]",
                        "activates a new key, which is random unless a file is given; older keys stay valid",
                        TurnCredentialCommands::rotate),
                CommandDefinition.transaction(
                        "turn credentials retire",
                        "<epoch>",
                        "invalidates all credentials issued with a key, at their next refresh at the latest",
                        TurnCredentialCommands::retire),
                CommandDefinition.transaction(
                        "turn credentials revoke",
                        "<name>",
                        "invalidates all credentials issued for a name so far, also by other programs with "
                                + "the key; new ones are valid",
                        TurnCredentialCommands::revoke),
                CommandDefinition.changing(
                        ChangeScope.Fixed.NOTHING,
                        CommandDefinition.change(
                                "turn credentials issue",
                                "<name>",
                                "issues time-limited credentials like those that clients get",
                                ISSUED,
                                TurnCredentialCommands::issue)),
                CommandDefinition.change(
                        "turn credentials lifetime",
                        "<time>",
                        "sets the lifetime of new credentials (default 12h)",
                        TurnCredentialCommands::lifetime),
                CommandDefinition.changing(
                        ChangeScope.tables(
                                ReplicatedTurnCredentialStore.KEYS,
                                ReplicatedTurnCredentialStore.GENERATED_KEYS,
                                ReplicatedTurnCredentialStore.SETTINGS),
                        CommandDefinition.change(
                                "turn short_term_credentials",
                                "<shared-secret> <realm>",
                                "activates a key and sets the realm (legacy syntax)",
                                TurnCredentialCommands::shortTerm)),
                CommandDefinition.change(
                        "turn short_term_credentials_mode",
                        "<enable|disable>",
                        "enables or disables time-limited credentials on all nodes (default: enabled)",
                        TurnCredentialCommands::mode),
                CommandDefinition.change(
                        "turn realm",
                        "<realm>",
                        "sets the realm of all relays; they restart, which ends all allocations",
                        (commands, request) -> commands.realm(request.argument(0))));
    }

    private ReplicatedTurnCredentialStore shared() {
        return turn.shared();
    }

    private void done(CompletionStage<?> stage) throws ConsoleException {
        Await.appliedEverywhere(cluster, stage);
    }

    private Confirmation all(ConsoleRequest request) throws ConsoleException {
        String realm = checkedRealm(request.argument(2));
        done(shared().user(user(request.argument(0), request.argument(1))));
        return Confirmation.of("user " + request.argument(0) + " may use the relays, realm " + realm + setRealm(realm));
    }

    private Confirmation add(ConsoleRequest request) throws ConsoleException, IOException {
        String password = request.secret(PASSWORD_FILE, "password", true);
        done(shared().user(user(request.argument(0), password)));
        return Confirmation.of("user " + request.argument(0) + " may use the relays");
    }

    static StaticUser user(String name, String password) throws ConsoleException {
        if (name.isBlank() || password.isEmpty()) {
            throw new ConsoleException("a user needs a name and a password; nothing was changed");
        }
        if (!name.equals(TerminalEscaper.of(name))) {
            throw new ConsoleException("the name contains unprintable characters; nothing was changed");
        }
        if (name.getBytes(StandardCharsets.UTF_8).length > StaticUser.MAX_NAME_BYTES) {
            throw new ConsoleException("the name is too long; at most " + StaticUser.MAX_NAME_BYTES + " octets");
        }
        if (StaticUser.isCoturnKey(password)) {
            throw new ConsoleException("the password is " + StaticUser.COTURN_KEY_PROBLEM
                    + "; enter the password itself, or choose a new one; nothing was changed");
        }
        return new StaticUser(name, password);
    }

    private Confirmation del(ConsoleRequest request) throws ConsoleException {
        done(shared().removeUser(request.argument(0)));
        return Confirmation.of("user " + request.argument(0) + " is refused from the next request on");
    }

    private TurnCredentialsView list(ConsoleRequest request) {
        ReadBarrier.await(cluster, request);
        return new TurnCredentialsView(
                shared().credentials(), turn.realm(), shared().lifetime(), request.has(Usage.SHOW_SECRETS));
    }

    private Confirmation rotate(ConsoleRequest request) throws ConsoleException, IOException {
        String secret = request.option(SECRET_FILE) == null ? null : request.secret(SECRET_FILE, "key", false);
        return Confirmation.of(rotated(secret));
    }

    private String rotated(@Nullable String secret) throws ConsoleException {

        TurnRestSharedSecret key = Await.appliedEverywhere(
                cluster, shared().rotate(secret == null ? null : checkedKey(secret), turn.now()));
        List<String> others = shared().credentials().keys().stream()
                .filter(other -> other.valid() && other.epoch() != key.epoch())
                .map(other -> Integer.toString(other.epoch()))
                .toList();
        String olderKeysNote = others.isEmpty()
                ? ""
                : "; still valid until you retire them (\"turn status\" shows their use): epoch "
                        + String.join(", ", others);
        return "new credentials are issued with the key of epoch " + key.epoch() + olderKeysNote;
    }

    private Confirmation retire(ConsoleRequest request) throws ConsoleException {
        int epoch;
        try {
            epoch = Integer.parseInt(request.argument(0));
        } catch (NumberFormatException notANumber) {
            throw new ConsoleException(
                    "\"" + request.argument(0) + "\" is not an epoch; \"turn credentials list\" shows them");
        }
        done(shared().retire(epoch, turn.now()));
        return Confirmation.of(
                "credentials issued with the key of epoch " + epoch + " are refused from the next request on");
    }

    private Confirmation revoke(ConsoleRequest request) throws ConsoleException {
        String name = named(request);
        if (shared().credentials().users().containsKey(LongTermKey.opaque(name))) {
            throw new ConsoleException(name
                    + " has a static password, which cannot be revoked; to remove the user, type \"turn credentials del "
                    + name + "\"");
        }
        Duration remaining = remainingIfNameless(name);
        if (remaining != null && remaining.abs().compareTo(PLAUSIBLE_EXPIRY) < 0) {
            throw new ConsoleException(name + " is the expiry of credentials without a name, which " + NAMELESS_ADVICE
                    + "; nothing was changed");
        }
        if (remaining != null && !remaining.isNegative()) {
            request.progress(name + " is taken as a user's name; credentials without a name " + NAMELESS_ADVICE);
        }
        String client = normalizedJid(name);
        done(shared().revoke(name));
        if (!client.equals(name)) {
            done(shared().revoke(client));
        }
        Revocation revocation = shared().credentials().revoked().get(name);
        String subject = client.equals(name) ? name : name + " (for clients: " + client + ")";
        return Confirmation.of(
                "existing credentials of " + subject + " are refused from the next request on; new ones are valid"
                        + (revocation == null
                                ? ""
                                : ". Programs that issue credentials with a shared key must use the username expiry;"
                                        + revocation.generation() + ":name for this user until they use a newer key"));
    }

    /** Returns the time until the expiry if the text can be the username of credentials without a name, or else null. */
    private @Nullable Duration remainingIfNameless(String text) {
        TimeLimitedUsername parsed = TimeLimitedUsername.parse(text);
        return parsed == null || !parsed.name().isEmpty() ? null : Duration.between(turn.now(), parsed.expiry());
    }

    /**
     * Normalizes a JID to the bare form that appears in issued credentials; other names are returned unchanged. Without
     * this, revoking a JID typed with upper case, a resource or another Unicode form would have no effect.
     */
    private static String normalizedJid(String name) {
        Jid jid = name.indexOf('@') > 0 || name.indexOf('.') > 0 ? Jid.parse(name) : null;
        if (jid == null) {
            return name;
        }
        return jid instanceof FullJid full ? full.bare().toString() : jid.toString();
    }

    /** Returns the validated name for time-limited credentials. */
    private static String named(ConsoleRequest request) throws ConsoleException {
        String name = request.argument(0);
        if (name.isBlank()) {
            throw new ConsoleException("the name is empty; usage: turn credentials issue|revoke <name>");
        }
        if (name.getBytes(StandardCharsets.UTF_8).length > MAX_NAME_BYTES) {
            throw new ConsoleException("the name is too long; at most " + MAX_NAME_BYTES + " octets");
        }
        return name;
    }

    private IssuedWithRealm issue(ConsoleRequest request) throws ConsoleException {
        IssuedCredentials issued = shared().credentials().issue(named(request), shared().lifetime(), turn.now());
        if (issued == null) {
            throw new ConsoleException(
                    shared().credentials().timeLimited()
                            ? "there is no key yet; type \"turn credentials rotate\""
                            : "time-limited credentials are switched off; type"
                                    + " \"turn short_term_credentials_mode enable\"");
        }
        return new IssuedWithRealm(issued, turn.realm());
    }

    private Confirmation lifetime(ConsoleRequest request) throws ConsoleException {
        Duration lifetime = TimeArgument.parseDuration(request.argument(0), MAX_LIFETIME);
        if (lifetime.compareTo(MIN_LIFETIME) < 0) {
            throw new ConsoleException(
                    "the lifetime must be at least 1m. Calls can outlast their credentials, but a new call needs "
                            + "time to start");
        }
        done(shared().lifetime(lifetime));
        return Confirmation.of("new credentials are valid for " + lifetime.toMinutes() + " minutes");
    }

    private Confirmation shortTerm(ConsoleRequest request) throws ConsoleException {
        String realm = checkedRealm(request.argument(1));
        TurnRestSharedSecret existingKey = shared().inUse(request.argument(0));
        // Rotate the key only if the secret is new. Existing scripts run this command on each node in turn with the
        // same secret.
        String done = existingKey == null
                ? rotated(request.argument(0))
                : "new credentials are already issued with this key, which has epoch " + existingKey.epoch();
        return Confirmation.of(done + setRealm(realm));
    }

    private Confirmation mode(ConsoleRequest request) throws ConsoleException {
        boolean on = EnableDisableArgumentParser.read(request);
        done(shared().timeLimited(on));
        return Confirmation.of(
                on
                        ? "clients and call bridges get time-limited credentials, and relays accept them"
                        : "from the next request on, relays accept only users with a password; clients and "
                                + "call bridges that ask for credentials get none. The keys are kept; to undo this, "
                                + "run \"turn short_term_credentials_mode enable\"");
    }

    private Confirmation realm(String realm) throws ConsoleException {
        return Confirmation.of("the realm is " + realm + " on all nodes" + setRealm(checkedRealm(realm)));
    }

    /** Sets the realm and returns a message about the consequences, or an empty string if the realm is unchanged. */
    private String setRealm(String realm) throws ConsoleException {
        if (realm.equals(turn.realm())) {
            return "";
        }
        done(shared().realm(realm));
        return "; the realm has changed, so all relays restart, which ends their allocations";
    }

    static String checkedRealm(String realm) throws ConsoleException {
        int octets = realm.getBytes(StandardCharsets.UTF_8).length;
        if (!realm.equals(TerminalEscaper.of(realm)) || realm.isBlank()) {
            throw new ConsoleException("the realm is empty or contains unprintable characters; nothing was changed");
        }
        if (octets > RelaySettings.MAX_REALM_BYTES) {
            throw new ConsoleException(
                    "the realm \"" + realm + "\" has " + octets + " octets; 1 to " + RelaySettings.MAX_REALM_BYTES
                            + " are allowed, because it is part of a response to unauthenticated requests; nothing "
                            + "was changed");
        }
        return realm;
    }

    static String checkedKey(String secret) throws ConsoleException {
        if (secret.length() < TurnRestSharedSecret.MIN_SECRET_LENGTH) {
            throw new ConsoleException("the key is too short; at least " + TurnRestSharedSecret.MIN_SECRET_LENGTH
                    + " characters; nothing was changed");
        }
        return secret;
    }
}
