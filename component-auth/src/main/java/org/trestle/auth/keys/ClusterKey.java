package org.trestle.auth.keys;

import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import org.trestle.base.crypto.Hmac;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;

/**
 * A random key that all nodes of a cluster share and that is never displayed. Without it, an attacker can neither
 * compute a fingerprint from a guessed secret nor distinguish a decoy salt from a real one. Thread-safe.
 */
public final class ClusterKey {
    /**
     * The table that stores the cluster key. The leading dot marks a table that a node may discard when it joins a
     * cluster.
     */
    private static final String TABLE = ".auth";

    private static final String ROW = "key";
    private static final int OCTETS = 32;
    private static final String HMAC = "HmacSHA256";
    private static final byte[] SEPARATOR = {0};

    private final Tables tables;
    private final SecureRandom random;
    private final byte[] interim = new byte[OCTETS];
    private final AtomicBoolean creating = new AtomicBoolean();

    public ClusterKey(Tables tables, SecureRandom random) {
        this.tables = tables;
        this.random = random;
        random.nextBytes(interim);
    }

    /**
     * Creates the key if the cluster has none, and completes when it exists. Concurrent calls on two nodes result in
     * the same key.
     */
    public CompletionStage<Void> ensure() {
        if (tables.get(TABLE, ROW) != null) {
            return CompletableFuture.completedFuture(null);
        }
        byte[] fresh = new byte[OCTETS];
        random.nextBytes(fresh);
        Change change = Change.of().put(TABLE, ROW, fresh, Change.ABSENT).build();
        return tables.commit(change).thenAccept(outcome -> {});
    }

    /** Replaces the key. This ends the browser sessions of single sign-on. */
    public CompletionStage<Void> replace() {
        byte[] fresh = new byte[OCTETS];
        random.nextBytes(fresh);
        return tables.commit(Change.of().put(TABLE, ROW, fresh).build()).thenAccept(outcome -> {});
    }

    /**
     * Derives 32 bytes from the cluster key, the purpose and the input. If the cluster has no key yet, this starts
     * creating it and uses a temporary key of this process.
     */
    public byte[] derive(String purpose, String input) {
        Row row = tables.get(TABLE, ROW);
        if (row == null) {
            begin();
            row = tables.get(TABLE, ROW);
        }
        return Hmac.of(
                HMAC,
                row == null ? interim : row.value(),
                purpose.getBytes(StandardCharsets.UTF_8),
                SEPARATOR,
                input.getBytes(StandardCharsets.UTF_8));
    }

    private void begin() {
        if (creating.compareAndSet(false, true)) {
            ensure().whenComplete((done, failure) -> creating.set(false));
        }
    }
}
