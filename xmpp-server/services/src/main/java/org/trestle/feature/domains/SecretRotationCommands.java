package org.trestle.feature.domains;

import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.capability.NodeContext;
import org.trestle.admin.capability.SettingType;
import org.trestle.admin.capability.SettingsSection;
import org.trestle.auth.callbridge.ComponentSecrets;
import org.trestle.auth.callbridge.Secret;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Cluster;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.DataLossGuard;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.xmpp.component.OldSecretExpiry;
import org.trestle.xmpp.component.OldSecretUsers;

/** The commands {@code rotate-secret} and {@code retire-secret}, which call bridges and gateways have alike. */
public final class SecretRotationCommands {
    private static final String SECRET_FILE = "--secret-file";
    private static final String KEEP_OLD_SECRET = "keep-old-secret";
    private static final String ROTATES = "rotates";

    public enum Kind {
        CALL_BRIDGE("xmpp callbridge", "call bridge"),
        GATEWAY("xmpp component", "component");

        private final String group;
        private final String noun;

        Kind(String group, String noun) {
            this.group = group;
            this.noun = noun;
        }
    }

    /** @param generated the new secret, or null if the operator has chosen it */
    private record Rotation(String name, @Nullable String generated, String fingerprint, String oldFingerprint) {}

    private static final OutputFields<Rotation> FIELDS =
            OutputFields.of(fields -> fields.with("Name", "name", OutputSchema.TEXT, Rotation::name)
                    .optional("New secret", "secret", OutputSchema.TEXT, Rotation::generated)
                    .with("Fingerprint", "fingerprint", OutputSchema.TEXT, Rotation::fingerprint)
                    .with("Old fingerprint", "oldFingerprint", OutputSchema.TEXT, Rotation::oldFingerprint));

    private final Kind kind;
    private final NodeContext node;
    private final Cluster cluster;

    public SecretRotationCommands(Kind kind, NodeContext node) {
        this.kind = kind;
        this.node = node;
        this.cluster = node.cluster();
    }

    public static List<CommandDefinition<SecretRotationCommands, ?>> definitions(Kind kind) {
        return List.of(
                CommandDefinition.change(
                        kind.group + " rotate-secret",
                        "<name> [--secret-file FILE]",
                        "gives a " + kind.noun
                                + " a new secret, which is generated if no file is given; the old one stays valid",
                        FIELDS,
                        SecretRotationCommands::rotate),
                CommandDefinition.change(
                        kind.group + " retire-secret",
                        "<name> [--force]",
                        "ends the old secret of a rotation; --force: also if that disconnects programs which still use it",
                        SecretRotationCommands::retire));
    }

    /**
     * Adds the rules that change the secret of a section. An export has the flag during a rotation. Only a file
     * that states it starts one.
     */
    public static <T> SettingsSection<T> addRules(
            SettingsSection<T> section, Kind kind, Function<T, ComponentSecrets> secrets) {
        return section.field(
                        KEEP_OLD_SECRET,
                        SettingType.FLAG,
                        entry -> secrets.apply(entry).old() == null ? null : true,
                        (entry, wanted) -> Boolean.parseBoolean(wanted)
                                || secrets.apply(entry).old() == null)
                .check(entry -> {
                    T stored = entry.stored();
                    for (String secret : entry.given("secret")) {
                        ComponentSecretArguments.requireStrong(
                                entry.name(), Secret.of(secret), stored == null ? null : secrets.apply(stored));
                    }
                })
                .change(kind.group + " rotate-secret <>")
                .when(ROTATES, true)
                .fallback(ROTATES, entry -> String.join("", entry.given(KEEP_OLD_SECRET)))
                .change(kind.group + " set-secret <>")
                .change(kind.group + " retire-secret <>")
                .when(KEEP_OLD_SECRET, false)
                .withAccess(access -> access.grant(KEEP_OLD_SECRET, false).prunedIfStated(KEEP_OLD_SECRET, "secret"));
    }

    private String nameOf(ConsoleRequest request) throws ConsoleException {
        ReadBarrier.require(cluster);
        return ComponentArguments.name(cluster.tables(), request.argument(0)).toLowerCase(Locale.ROOT);
    }

    private ComponentSecrets secretsOf(String name) throws ConsoleException {
        ComponentSecrets secrets = node.callBridges().secretsOf(name);
        if (secrets == null || node.callBridges().gateways().exists(name) != (kind == Kind.GATEWAY)) {
            throw new ConsoleException(
                    ErrorCategory.MISSING,
                    "there is no " + kind.noun + " " + name + "; \"" + kind.group + " list\" shows the " + kind.noun
                            + "s");
        }
        return secrets;
    }

    private Rotation rotate(ConsoleRequest request) throws ConsoleException, IOException {
        String name = nameOf(request);
        ComponentSecrets secrets = secretsOf(name);
        Secret given =
                request.option(SECRET_FILE) == null ? null : ComponentSecretArguments.read(request, kind.noun, secrets);
        Secret current = secrets.current();
        ComponentSecrets.Old old = secrets.old();
        if (old != null && given != null && current.equals(given)) {
            return new Rotation(name, null, current.fingerprint(), old.secret().fingerprint());
        }
        if (old != null) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    name + " has had two secrets since " + old.since() + "; finish that rotation with \"" + kind.group
                            + " retire-secret " + name + "\" first. \"" + kind.group
                            + " list --show-secrets\" shows both");
        }
        // The nodes and the operator tell the two secrets apart by their fingerprints.
        Secret next = given;
        while (next == null || (given == null && next.fingerprint().equals(current.fingerprint()))) {
            next = Secret.random(node.random());
        }
        if (next.fingerprint().equals(current.fingerprint())) {
            throw new ConsoleException(
                    "this secret has the same fingerprint as the present one; choose another. Nothing was changed");
        }
        Await.appliedEverywhere(
                cluster,
                node.callBridges()
                        .changeSecrets(
                                name,
                                secrets,
                                new ComponentSecrets(
                                        next,
                                        new ComponentSecrets.Old(
                                                current, node.timers().now()))));
        request.progress("both secrets are valid; give the new one to every instance, and then run \"" + kind.group
                + " retire-secret " + name + "\". The old one also ends after " + OldSecretExpiry.MAX_UNUSED.toDays()
                + " days without use");
        return new Rotation(name, given == null ? next.reveal() : null, next.fingerprint(), current.fingerprint());
    }

    private Confirmation retire(ConsoleRequest request) throws ConsoleException {
        String name = nameOf(request);
        ComponentSecrets secrets = secretsOf(name);
        ComponentSecrets.Old old = secrets.old();
        String result = name + " has only the secret with the fingerprint "
                + secrets.current().fingerprint();
        if (old == null) {
            return Confirmation.of(result);
        }
        OldSecretUsers found = Await.done(OldSecretUsers.query(cluster, name, old), Await.CHANGE_TIMEOUT);
        String users = found.users().stream().map(OldSecretUsers.User::text).collect(Collectors.joining("; "));
        if (!request.has(DataLossGuard.FORCE) && !users.isEmpty()) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "the old secret of " + name + " is still used by " + users
                            + ". Give each program the new secret. Then let it connect again, or add --force to disconnect it. Nothing was changed");
        }
        if (!request.has(DataLossGuard.FORCE) && !found.silentNodes().isEmpty()) {
            throw new ConsoleException(
                    ErrorCategory.BUSY,
                    String.join(", ", found.silentNodes())
                            + " did not answer, and may have connections with the old secret; try again when all nodes are up, or add --force. Nothing was changed");
        }
        Await.appliedEverywhere(
                cluster, node.callBridges().changeSecrets(name, secrets, ComponentSecrets.of(secrets.current())));
        return users.isEmpty() ? Confirmation.of(result) : Confirmation.of(result, "disconnected: " + users);
    }
}
