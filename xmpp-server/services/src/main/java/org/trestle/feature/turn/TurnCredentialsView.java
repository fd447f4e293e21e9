package org.trestle.feature.turn;

import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.turn.credentials.CredentialSnapshot;
import org.trestle.turn.credentials.Revocation;
import org.trestle.turn.credentials.StaticUser;
import org.trestle.turn.credentials.TurnRestSharedSecret;

/** The output of {@code turn credentials list}. */
record TurnCredentialsView(CredentialSnapshot credentials, String realm, Duration lifetime, boolean secrets) {

    /** A listed user or key, and whether its secret is shown. */
    private record Item<T>(T value, boolean secret) {
        @Nullable
        String secret(Function<T, String> of) {
            return secret ? of.apply(value) : null;
        }
    }

    private static final OutputFields<Item<StaticUser>> USER = OutputFields.of(
            fields -> fields.with("name", OutputSchema.TEXT, one -> one.value().name())
                    .optional("password", OutputSchema.TEXT, one -> one.secret(StaticUser::password)));

    private static final OutputFields<Item<TurnRestSharedSecret>> KEY = OutputFields.of(fields -> fields.with(
                    "epoch", OutputSchema.NUMBER, one -> one.value().epoch())
            .with("valid", OutputSchema.FLAG, one -> one.value().valid())
            .with("made", OutputSchema.TEXT, one -> one.value().created())
            .optional("secret", OutputSchema.TEXT, one -> one.secret(TurnRestSharedSecret::secret)));

    private static final OutputFields<Map.Entry<String, Revocation>> REVOKED =
            OutputFields.of(fields -> fields.with("name", OutputSchema.TEXT, Map.Entry::getKey)
                    .with(
                            "generation",
                            OutputSchema.NUMBER,
                            revoked -> revoked.getValue().generation())
                    .with(
                            "upToEpoch",
                            OutputSchema.NUMBER,
                            revoked -> revoked.getValue().upToEpoch()));

    static final OutputFields<TurnCredentialsView> FIELDS = OutputFields.of(fields -> fields.with(
                    "realm", OutputSchema.TEXT, TurnCredentialsView::realm)
            .with("lifetimeSeconds", OutputSchema.NUMBER, all -> all.lifetime().toSeconds())
            .with("users", OutputSchema.list(USER), all -> all.each(all.users()))
            .with(
                    "keys",
                    OutputSchema.list(KEY),
                    all -> all.each(all.credentials().keys()))
            .with(
                    "revoked",
                    OutputSchema.list(REVOKED),
                    all -> new TreeMap<>(all.credentials().revoked()).entrySet())
            .withText(TurnCredentialsView::text));

    private List<StaticUser> users() {
        return credentials.users().values().stream()
                .sorted(Comparator.comparing(StaticUser::name))
                .toList();
    }

    private <T> List<Item<T>> each(Collection<T> all) {
        return all.stream().map(one -> new Item<>(one, secrets)).toList();
    }

    private String text() {
        StringBuilder text = new StringBuilder();
        text.append("Realm: ").append(realm).append('\n');
        text.append("Users:").append(credentials.users().isEmpty() ? " none\n" : "\n");
        users().forEach(user -> text.append("  ")
                .append(TerminalEscaper.of(user.name()))
                .append(secrets ? "  " + user.password() : "")
                .append('\n'));
        text.append("Keys of time-limited credentials (")
                .append(lifetime.toMinutes())
                .append(" minutes):");
        text.append(credentials.keys().isEmpty() ? " none\n" : "\n");
        credentials
                .keys()
                .forEach(key -> text.append("  epoch ")
                        .append(key.epoch())
                        .append("  ")
                        .append(key.valid() ? "valid" : "retired " + key.retired())
                        .append(", created ")
                        .append(key.created())
                        .append(secrets ? "  " + key.secret() : "")
                        .append('\n'));
        text.append(credentials.revoked().isEmpty() ? "" : "Revoked:\n");
        new TreeMap<>(credentials.revoked())
                .forEach((name, revocation) -> text.append("  ")
                        .append(TerminalEscaper.of(name))
                        .append("  generation ")
                        .append(revocation.generation())
                        .append(", keys up to epoch ")
                        .append(revocation.upToEpoch())
                        .append('\n'));
        return text.toString();
    }
}
