package org.trestle.node.acme;

import java.io.DataInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.ByteFormat;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Subscription;
import org.trestle.cluster.api.Tables;
import org.trestle.net.ServerIdentity;
import org.trestle.node.pki.IdentityFiles;
import org.trestle.node.pki.PkiException;
import org.trestle.node.pki.PkiFile;

/** Stores the ACME account, the certificate and the status of the last order in the replicated state. Thread-safe. */
public final class AcmeStore {
    private static final String TABLE = ".acme";
    private static final String ACCOUNT = "account";
    private static final String CERTIFICATE = "certificate";
    private static final String ORDER = "order";
    private static final ByteFormat FORMAT = new ByteFormat(1);

    private final Tables tables;

    /**
     * An account at a CA.
     *
     * @param directory the URL of the CA's directory
     * @param location the URL of the account
     */
    record Account(String directory, String location, KeyPair key) {}

    /**
     * The status of the latest order.
     *
     * @param by the node that performs the order
     * @param until when that node's claim on the order expires
     * @param failures the number of consecutive failures
     * @param next the earliest time of the next attempt
     * @param problem the CA's error message, or empty if there was no failure
     */
    record OrderStatus(
            String by, Instant until, int failures, Instant next, String problem, String remedy, long version) {
        static final OrderStatus NONE = new OrderStatus("", Instant.EPOCH, 0, Instant.EPOCH, "", "", Change.ABSENT);
    }

    public AcmeStore(Tables tables) {
        this.tables = tables;
    }

    /**
     * Calls {@code changed} whenever a new certificate is stored. It runs on the state machine thread and must not
     * block.
     */
    Subscription watch(Runnable changed) {
        BiConsumer<@Nullable Row, @Nullable Row> listener = (before, after) -> {
            if (after != null && after.key().equals(CERTIFICATE)) {
                changed.run();
            }
        };
        return tables.watch(TABLE, listener);
    }

    /** Returns the most recently issued certificate, or null if there is none. */
    public @Nullable ServerIdentity identity(Instant now) throws PkiException {
        Row row = tables.get(TABLE, CERTIFICATE);
        if (row == null) {
            return null;
        }
        List<PkiFile> files = FORMAT.read(
                row.value(),
                in -> List.of(
                        new PkiFile("acme.key", ByteFormat.bytes(in)), new PkiFile("acme.crt", ByteFormat.bytes(in))));
        return IdentityFiles.read(files.get(0), files.get(1), null, now);
    }

    /** Stores a certificate and removes the status of its order. */
    CompletionStage<Tables.Outcome> storeCertificate(byte[] key, byte[] chain) {
        return tables.commit(Change.of()
                .put(TABLE, CERTIFICATE, FORMAT.write(out -> {
                    ByteFormat.bytes(out, key);
                    ByteFormat.bytes(out, chain);
                }))
                .delete(TABLE, ORDER)
                .build());
    }

    /** Removes the order status, which releases the claim on the order. */
    CompletionStage<Tables.Outcome> clearOrder() {
        return tables.commit(Change.of().delete(TABLE, ORDER).build());
    }

    /** Returns the account at this CA, or null if there is none. */
    @Nullable
    Account account(String directory) {
        Row row = tables.get(TABLE, ACCOUNT);
        Account account =
                row == null ? null : FORMAT.read(row.value(), in -> new Account(in.readUTF(), in.readUTF(), key(in)));
        return account == null || !account.directory().equals(directory) ? null : account;
    }

    CompletionStage<Tables.Outcome> account(Account account) {
        return tables.commit(Change.of()
                .put(TABLE, ACCOUNT, FORMAT.write(out -> {
                    out.writeUTF(account.directory());
                    out.writeUTF(account.location());
                    ByteFormat.bytes(out, account.key().getPrivate().getEncoded());
                    ByteFormat.bytes(out, account.key().getPublic().getEncoded());
                }))
                .build());
    }

    private static KeyPair key(DataInputStream in) throws IOException {
        try {
            KeyFactory keys = KeyFactory.getInstance("EC");
            PrivateKey secret = keys.generatePrivate(new PKCS8EncodedKeySpec(ByteFormat.bytes(in)));
            return new KeyPair(keys.generatePublic(new X509EncodedKeySpec(ByteFormat.bytes(in))), secret);
        } catch (GeneralSecurityException damaged) {
            throw new IOException("the stored ACME account key is invalid", damaged);
        }
    }

    /** Deletes the account, so that the next order creates a new one. */
    CompletionStage<Tables.Outcome> deleteAccount() {
        return tables.commit(Change.of().delete(TABLE, ACCOUNT).build());
    }

    OrderStatus progress() {
        Row row = tables.get(TABLE, ORDER);
        return row == null
                ? OrderStatus.NONE
                : FORMAT.read(
                        row.value(),
                        in -> new OrderStatus(
                                in.readUTF(),
                                Instant.ofEpochMilli(in.readLong()),
                                in.readInt(),
                                Instant.ofEpochMilli(in.readLong()),
                                text(ByteFormat.bytes(in)),
                                text(ByteFormat.bytes(in)),
                                row.version()));
    }

    /** Writes the status only if it has not changed since it was read, so that only one node can claim an order. */
    CompletionStage<Tables.Outcome> progress(OrderStatus progress) {
        return tables.commit(Change.of()
                .put(
                        TABLE,
                        ORDER,
                        FORMAT.write(out -> {
                            out.writeUTF(progress.by());
                            out.writeLong(progress.until().toEpochMilli());
                            out.writeInt(progress.failures());
                            out.writeLong(progress.next().toEpochMilli());
                            ByteFormat.bytes(out, progress.problem().getBytes(StandardCharsets.UTF_8));
                            ByteFormat.bytes(out, progress.remedy().getBytes(StandardCharsets.UTF_8));
                        }),
                        progress.version())
                .build());
    }

    private static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.UTF_8);
    }
}
