package org.trestle.operations.certificates.acme;

import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;

/**
 * Stores the pending ACME challenges for all nodes, because the CA may contact any node that a name resolves to. Each
 * challenge expires, and the next order removes any that remain.
 */
public final class AcmeChallengeStore {
    private static final String TABLE = ".acme-challenges";
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    private final Tables tables;
    private final Supplier<Instant> clock;

    /**
     * A pending ACME challenge.
     *
     * @param token the token by which an HTTP-01 request identifies the challenge (RFC 8555 8.3)
     * @param name the DNS name by which a TLS-ALPN-01 handshake identifies the challenge (RFC 8737 3)
     * @param authorization the key authorization, which consists of the token and the thumbprint of the account key
     */
    public record Challenge(String token, String name, String authorization, Instant end) {}

    public AcmeChallengeStore(Tables tables, Supplier<Instant> clock) {
        this.tables = tables;
        this.clock = clock;
    }

    /** Returns the key authorization for a token, or null if it is unknown or expired. Thread-safe. */
    public @Nullable String authorization(String token) {
        Row row = tables.get(TABLE, token);
        Challenge found = row == null ? null : read(row);
        return found == null || found.end().isBefore(clock.get()) ? null : found.authorization();
    }

    /** Returns the pending challenge for a name, or null. Thread-safe. */
    @Nullable
    Challenge of(String name) {
        return now().stream()
                .filter(challenge -> challenge.name().equalsIgnoreCase(name))
                .findFirst()
                .orElse(null);
    }

    /** Returns whether any challenge is pending. Thread-safe. */
    boolean anyPending() {
        return !now().isEmpty();
    }

    private List<Challenge> now() {
        Instant now = clock.get();
        return tables.rows(TABLE).stream()
                .map(AcmeChallengeStore::read)
                .filter(challenge -> !challenge.end().isBefore(now))
                .toList();
    }

    /** Replaces all stored challenges. */
    CompletionStage<Tables.Outcome> replace(Collection<Challenge> challenges) {
        Change.Builder change = Change.of();
        tables.rows(TABLE).forEach(row -> change.delete(TABLE, row.key()));
        challenges.forEach(challenge -> change.put(TABLE, challenge.token(), write(challenge)));
        return tables.commit(change.build());
    }

    private static byte[] write(Challenge challenge) {
        return FORMAT.write(out -> {
            out.writeUTF(challenge.name());
            out.writeUTF(challenge.authorization());
            out.writeLong(challenge.end().toEpochMilli());
        });
    }

    private static Challenge read(Row row) {
        return FORMAT.read(
                row.value(),
                in -> new Challenge(row.key(), in.readUTF(), in.readUTF(), Instant.ofEpochMilli(in.readLong())));
    }
}
